"""A copy of examples/site, from its first run to its removal. The tests are one story.

Its nodes are bare hosts, because `uninstall` is only for those. The jump host counts as the operator.
"""

from __future__ import annotations

import json
import re
import shutil
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
import yaml
from labs.bare_hosts import DEBIAN_13, JUMP, Bare, BareHosts, hosts_of
from labs.lab import Run, bootstrap, say, wait_for
from loads import nats_client

from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus
from bootstrap.drivers.docker_cli import docker, inspect
from bootstrap.state.secrets import Secrets

pytestmark = [pytest.mark.e2e, pytest.mark.nightly, pytest.mark.timeout(1800)]

ENV = "demo"
FILE = Path(ENV, "cluster.yaml")
NODES = {f"node-{number}": f"172.30.186.1{number}" for number in (1, 2, 3)}


def run(command: str, *words: str) -> Run:
    done = bootstrap(command, "--env", ENV, *words)
    say(f"{command} {' '.join(words)}: status {done.status} after {done.seconds:.0f} s")
    return done


@contextmanager
def edited(file: Path = FILE) -> Iterator[dict[str, Any]]:
    content = yaml.safe_load(file.read_text())
    yield content
    file.write_text(yaml.safe_dump(content, sort_keys=False))


@contextmanager
def load(hosts: BareHosts) -> Iterator[dict[str, Any]]:
    """Yield what the client has seen, once the block has ended. No request may fail."""
    ca, token = (paths.state_dir(ENV) / "ca/ca.crt").read_text(), Secrets(ENV).value("nats-token")
    command = ["docker", "exec", "-i", hosts.container(JUMP), "python3", "-c", Path(nats_client.__file__).read_text()]
    seen: dict[str, Any] = {}
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:
        print(json.dumps({"servers": [*NODES.values()], "ca": ca, "token": token}), file=client.stdin, flush=True)
        yield seen
        seen |= json.loads(client.communicate()[0])
    say(f"{seen['sent']} requests, {len(seen['failed'])} failed")
    assert seen["sent"]
    assert not seen["failed"]


def starts(hosts: BareHosts) -> list[int]:
    count = "journalctl -q -u nats-server | grep -c 'Started nats-server'"
    return [int(hosts.run(node, count)) for node in NODES]


def reaches(hosts: BareHosts, host: str, port: int) -> bool:
    program = f"import socket; print(socket.socket().connect_ex(('{NODES['node-2']}', {port})))"
    return hosts.run(host, f'python3 -c "{program}"').strip() == "0"


def traces(hosts: BareHosts, node: str, unit: str) -> list[str]:
    """Return whether a service is active, whether it is enabled, and its files in /etc."""
    states = f"for state in active enabled; do systemctl -q is-$state {unit} && echo $state; done 2>/dev/null"
    return hosts.run(node, f"{states}; find /etc -maxdepth 1 -name '{unit}*'").split()


@pytest.fixture(scope="module")
def hosts(tmp_path_factory: pytest.TempPathFactory) -> Iterator[BareHosts]:
    folder = tmp_path_factory.mktemp("example")
    made = BareHosts(ENV, "172.30.186.0/24", "172.30.186.5", folder / "keys", DEBIAN_13)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("UTOPIA_STATE_DIR", str(folder / "state"))
        patch.chdir(shutil.copytree(paths.CHECKOUT / "examples/site", folder / "site"))
        try:
            made.make(hosts_of(FILE), routed=True)
            for node in NODES:
                made.give_sources(node)
            with edited() as topology:
                topology["driver"] = made.driver() | {"lab": True}
            run("cluster").expect()
            yield made
        finally:
            made.remove()


def test_the_formula_is_applied_and_a_second_run_changes_nothing(hosts):
    assert hosts.run("node-2", "cat /etc/motd").startswith("node-2 belongs to the messaging team")
    assert run("cluster", "--json").expect().document["changes"] == 0


def test_each_port_is_open_only_to_its_callers(hosts):
    ports = (4222, 6222, 8222)
    assert [reaches(hosts, "node-3", port) for port in ports] == [True, True, False]
    assert [reaches(hosts, JUMP, port) for port in ports] == [True, False, True]
    hosts.add(Bare("other", "172.30.186.6"))
    assert [reaches(hosts, "other", port) for port in (22, *ports)] == [True, False, False, False]
    hosts.lose("other")


def test_a_setting_changes_node_by_node_without_a_failed_request(hosts):
    before = starts(hosts)
    with edited() as topology:
        topology["settings"]["nats"]["max_payload"] = 131072
    diff = run("diff", "--json").expect(ExitStatus.DRIFT)
    shown = {
        (node, each["kind"], each["name"])
        for group in diff.document["groups"]
        for node in group["nodes"]
        for each in group["changes"]
    }
    assert shown >= {
        (node, *each) for node in NODES for each in (("file", "/etc/nats-server.conf"), ("restart", "nats-server"))
    }
    has_token = Secrets(ENV).value("nats-token") in diff.out + diff.err
    assert not has_token

    with load(hosts) as seen:
        changed = run("cluster", "--verbose").expect()
    assert list(seen["limits"].values()) == [[65536, 131072]] * 3
    assert starts(hosts) == [count + 1 for count in before]
    assert re.findall(r"restarting nats-server on (.+)", changed.out + changed.err) == list(NODES)


def test_a_setting_that_the_server_rejects_reaches_one_node_and_is_undone(hosts):
    before, good = starts(hosts), FILE.read_text()
    FILE.write_text(good.replace("131072", str(1 << 40)))
    with load(hosts):
        failed = run("cluster")
    FILE.write_text(good)
    assert "nats-server runs again with its previous files: node-1" in failed.expect(ExitStatus.STATE).err
    assert starts(hosts)[1:] == before[1:]
    assert all("131072" in hosts.run(node, "grep max_payload /etc/nats-server.conf") for node in NODES)


def test_stopped_servers_fail_status_and_verify_and_the_last_one_is_kept(hosts):
    run("status").expect()
    for node in ("node-1", "node-2"):
        hosts.run(node, "systemctl stop nats-server")
    found = run("status", "--json").expect(ExitStatus.UNHEALTHY).document["found"]
    assert [row["state"] for row in found if row["role"] == "nats"] == ["failed", "failed", "ok"]
    verified = run("verify", "--role", "nats", "--node", "node-2").expect(ExitStatus.VERIFY)
    assert "nats-server refuses connections" in verified.out + verified.err
    assert "It runs with its settings" in verified.out + verified.err
    assert "nats: 0 of 3 would serve" in run("node", "reboot", "node-3").expect(ExitStatus.REFUSED).err


def test_a_new_role_works_with_a_given_secret_and_leaves_a_node_again(hosts):
    bootstrap("role", "queue").expect()
    with edited(Path("roles/queue/role.yaml")) as row:
        row |= {"secrets": ["given-queue-key"], "callers": {"http": ["queue"]}}
        row["health"] = {"command": "bash -c ': </dev/tcp/$ADDRESS/7100'"}
    with edited() as topology:
        topology["roles"].append("queue")
        for node in ("node-2", "node-3"):
            topology["nodes"][node]["roles"].append("queue")
    assert "given-queue-key" in run("cluster").expect(ExitStatus.PREFLIGHT).err
    secret = Secrets(ENV).path("given-queue-key")
    secret.touch(mode=0o600)
    secret.write_text("only-for-this-test")
    run("cluster").expect()
    assert [reaches(hosts, node, 7100) for node in ("node-1", "node-3")] == [False, True]
    assert traces(hosts, "node-3", "site-queue") == ["active", "enabled", "/etc/site-queue"]

    with edited() as topology:
        topology["nodes"]["node-3"]["roles"].remove("queue")
    run("cluster").expect()
    assert not traces(hosts, "node-3", "site-queue")
    assert not reaches(hosts, "node-3", 7100)
    found = run("status", "--json").expect().document["found"]
    assert [(row["node"], row["state"]) for row in found if row["role"] == "queue"] == [("node-2", "ok")]


def test_the_data_of_a_role_is_saved_missed_and_restored(hosts):
    folder = "/var/lib/queue-data"
    with edited(Path("roles/queue/role.yaml")) as row:
        row["requires"]["data"] = [folder]
    with Path("roles/queue/init.sls").open("a") as states:
        states.write(f"\n{folder}: {{file.directory: [user: daemon, mode: '0750']}}\n")
    with edited() as topology:
        topology["settings"]["utopia-backup"] = {"destination": "/srv/backups", "every": "never"}
    hosts.run("node-1", "mkdir /srv/backups")
    password = Secrets(ENV).path("given-backup-password")
    password.touch(mode=0o600)
    password.write_text("only-for-this-test-of-backups")
    run("cluster").expect()
    assert run("cluster", "--json").expect().document["changes"] == 0
    assert [reaches(hosts, node, 845) for node in ("node-1", "node-3")] == [True, False]
    hosts.run("node-2", f"echo saved >{folder}/rows; chown daemon {folder}/rows")
    run("backup").expect()

    hosts.run("node-2", f"echo later >{folder}/rows")
    run("restore", "--part", "roles", "--only", "queue", "--yes", ENV).expect()
    shown = f"cat {folder}/rows {folder}.set-aside-*/rows; stat -c '%U %a' {folder}; stat -c %U {folder}/rows"
    assert hosts.run("node-2", shown).split() == ["saved", "later", "daemon", "750", "daemon"]
    assert "active" in traces(hosts, "node-2", "site-queue")

    hosts.run("node-2", f"mv {folder} {folder}-moved")
    missed = run("backup").expect(ExitStatus.BACKUP)
    assert f"{folder} is missing" in missed.out + missed.err
    hosts.run("node-2", f"mv {folder}-moved {folder}")
    run("backup").expect()


def test_a_node_reboots_and_is_removed_without_a_failed_request(hosts):
    container = hosts.container("node-3")
    with load(hosts), ThreadPoolExecutor() as pool:
        reboot = pool.submit(run, "node", "reboot", "node-3")
        # A container that reboots itself only stops.
        wait_for(
            "it is off",
            lambda: reboot.done() or not inspect("container", [container])[0]["State"]["Running"],
            within=300,
        )
        docker("start", container)
        reboot.result().expect()
        assert "active" in traces(hosts, "node-3", "nats-server")
        run("node", "remove", "node-3", "--yes", ENV).expect()
    assert not traces(hosts, "node-3", "nats-server")


def test_uninstall_removes_services_secrets_and_packages(hosts):
    run("uninstall", "--yes", ENV).expect()
    for node in ("node-1", "node-2"):
        assert traces(hosts, node, "nats-server") + traces(hosts, node, "site-queue") == []
        assert not hosts.run(node, "find /usr/sbin /etc/systemd -name 'nats-server*' -o -name 'site-queue*'").strip()
        assert not hosts.run(node, "find /etc -name '*role-data*'").strip()
