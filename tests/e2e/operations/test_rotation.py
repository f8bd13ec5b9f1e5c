"""Everything is rotated under load, with a pause and an interruption. Afterwards the old values open nothing."""

from __future__ import annotations

import shutil
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from kazoo.client import KazooClient
from kazoo.security import make_digest_acl_credential
from labs.lab import SPEC, bootstrap, events, in_phase, on_node, say, start, wait_for
from loads.steady_load import APP, Load

from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus
from bootstrap.contracts.zookeeper_session import may_write, session
from bootstrap.health import log_index
from bootstrap.health.net import Login, UnansweredError, get, send
from bootstrap.operations.rotation import table
from bootstrap.state.secrets import Secrets, user_of
from bootstrap.topology import trees
from bootstrap.topology.model import Cluster

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

SECONDS = 5400  # for one command, on a busy machine
WRITER = "i=0; while [ ! -e /tmp/stop ]; do echo line $i; i=$((i+1)); sleep 0.5; done; echo $i >/tmp/count; sleep 900"


@pytest.fixture
def writer(local: Cluster) -> Iterator[tuple[str, str]]:
    """Yield the node and the id of a container that writes numbered lines."""
    node = local.with_role("mesos-agent")[0].name
    options = "--network none -e MARATHON_APP_ID=/e2e/writer --entrypoint /bin/sh"
    container = on_node(node, f"docker run -d {options} utopia/task:1 -c '{WRITER}'")[:12]
    yield node, container
    on_node(node, f"docker rm -f {container}", check=False)


def test_everything_is_rotated_under_load(local: Cluster, load: Load, writer: tuple[str, str], tmp_path: Path) -> None:
    folder, old = paths.state_path(local.env), tmp_path / "old"
    for name in ("secrets", "ca", "salt", "ssh"):
        shutil.copytree(folder / name, old / name)
    tasks, (status, token) = load.marathon.running(APP), console_login(local, old)
    assert status == 200

    paused = bootstrap("rotate", "all", "--until", "offer", "--env", SPEC, "--json", timeout=SECONDS).expect()
    assert (paused.document["stage"], (folder / "ca/ca.crt").read_text().count("BEGIN")) == ("offer", 2)
    assert "complete it first" in bootstrap("rotate", "ca", "--env", SPEC).expect(ExitStatus.BUSY).err
    load.confirm()

    seen, started = len(events()), time.monotonic()
    with start("rotate", "all", "--env", SPEC, "--json") as run:
        wait_for("the switch", lambda: in_phase("switch:mesos-master", seen) or run.poll() is not None, within=SECONDS)
        run.send_signal(signal.SIGKILL)
        said = run.communicate()
    assert run.returncode == -signal.SIGKILL, said
    bootstrap("cluster", "--env", SPEC, "--skip", "verify", timeout=SECONDS).expect()
    load.confirm()
    done = bootstrap("rotate", "all", "--env", SPEC, "--json", timeout=SECONDS).expect()
    say(f"rotation: {paused.seconds:.0f} s until the pause, {time.monotonic() - started:.0f} s after it")
    say(load.client.summary())

    assert done.document["stage"] is None
    load.client.expect_no_failure()
    assert load.marathon.running(APP) == tasks, "a task was restarted"
    assert lost_lines(local, *writer) == []
    kept = [path for path in old.rglob("*") if path.is_file() and is_same(path, folder / path.relative_to(old))]
    assert {path.name for path in kept} <= {"config", "known_hosts"}
    assert opened_by(local, old, token) == []
    assert bootstrap("cluster", "--env", SPEC, "--json", timeout=SECONDS).expect().document["changes"] == 0


def test_removed_passwords_are_not_created_again(local: Cluster) -> None:
    secrets, names = Secrets(local.env), ("marathon-operator", "zookeeper-marathon", "salt-api")
    before = secrets.values(names)
    for name in names:
        secrets.path(name).unlink()
    try:
        run = bootstrap("cluster", "--env", SPEC, "--only", "salt", "--json").expect()
        changed = [name for name in names if secrets.value(name) != before[name]]
        assert (changed, run.document["changes"]) == ([], 0)
    finally:
        for name, value in before.items():
            secrets.path(name).touch(0o600)
            secrets.path(name).write_text(value)


def is_same(first: Path, second: Path) -> bool:
    return second.exists() and first.read_bytes() == second.read_bytes()


def console_login(cluster: Cluster, folder: Path) -> tuple[int, str]:
    body = {"name": "operator", "password": (folder / "secrets" / table.CONSOLE).read_text()}
    answer = send("POST", *place(cluster, "console", "https"), "/v1/login", body=body, ca=ca_of(cluster), seconds=60)
    return answer.status, answer.json().get("token", "")


def place(cluster: Cluster, role: str, port: str) -> tuple[str, int]:
    return str(cluster.with_role(role)[0].address), cluster.port(role, port)


def ca_of(cluster: Cluster) -> Path:
    return paths.state_path(cluster.env) / "ca" / "ca.crt"


def lost_lines(cluster: Cluster, node: str, container: str) -> list[int]:
    """Stop the writer, and return the numbers of its lines that do not arrive in the index."""
    on_node(node, f"docker exec {container} touch /tmp/stop")
    count = f"docker exec {container} cat /tmp/count"
    written = int(wait_for("the writer's end", lambda: on_node(node, count, check=False), within=60))
    index = log_index.of(cluster, Login("operator", Secrets(cluster.env).value(log_index.SECRET)))

    def found() -> set[int]:
        numbers: set[int] = set()
        query = {"query": {"term": {"container": container}}, "size": 5000, "sort": [{"@timestamp": "asc"}]}
        while hits := index.search(query, seconds=60)["hits"]["hits"]:
            numbers |= {int(hit["_source"]["message"].split()[-1]) for hit in hits}
            query["search_after"] = hits[-1]["sort"]
        return numbers

    wait_for("the last line", lambda: written - 1 in found(), within=300, every=2)
    say(f"{written} log lines")
    return sorted(set(range(written)) - found())


def opened_by(cluster: Cluster, old: Path, token: str) -> list[str]:
    """Return what the values of an old state folder still open. `token`: of a login with its password."""
    ca, console = ca_of(cluster), place(cluster, "console", "https")
    passwords = {path.name: path.read_text() for path in (old / "secrets").iterdir() if path.name in table.TABLE}
    statuses = {"the console's token": send("GET", *console, "/v1/me", headers=bearer(token), ca=ca, seconds=60).status}
    statuses[table.CONSOLE] = console_login(cluster, old)[0]
    body = {"username": "bootstrap", "password": passwords[table.SALT_API], "eauth": "file"}
    salt = place(cluster, "admin", "salt-api")
    statuses[table.SALT_API] = send("POST", *salt, "/login", body=body, ca=ca, seconds=60).status
    for name, password in passwords.items():
        row = table.password(name)
        for door in (door for door in row.doors if cluster.with_role(door.role)):
            tls = ca if door.tls or door.port in cluster.roles[door.role].tls else None
            login = Login(user_of(row.user, password), password)
            answer = get(*place(cluster, door.role, door.port), door.path, login=login, ca=tls, seconds=60)
            statuses[f"{name} at {door.role}"] = answer.status
    found = [name for name, status in statuses.items() if status != 401]
    return found + list(in_zookeeper(cluster, passwords)) + list(with_keys(cluster, old))


def bearer(token: str) -> dict[str, str]:
    return {"Authorization": f"Bearer {token}"}


def in_zookeeper(cluster: Cluster, passwords: dict[str, str]) -> Iterator[str]:
    """Yield the nodes that list an old password."""
    owners = {owner for owner in trees.of(cluster).values() if owner}
    digests = {make_digest_acl_credential(owner, passwords[f"zookeeper-{owner}"]) for owner in owners}

    def below(client: KazooClient, path: str) -> Iterator[str]:
        if digests & {entry.id.id for entry in client.get_acls(path)[0]}:
            yield path
        for child in client.get_children(path):
            yield from below(client, f"{path.rstrip('/')}/{child}")

    with session(cluster, f"super:{Secrets(cluster.env).value('zookeeper-super')}") as client:
        yield from below(client, "/")
    with session(cluster, f"super:{passwords['zookeeper-super']}") as client:
        if may_write(client, "/"):
            yield "zookeeper-super"


def with_keys(cluster: Cluster, old: Path) -> Iterator[str]:
    """Yield the nodes that still trust the old CA or SSH key, or show a certificate of that CA."""
    known = paths.state_path(cluster.env) / "ssh" / "known_hosts"
    options = ["-F", "none", f"-oUserKnownHostsFile={known}", "-oIdentitiesOnly=yes", "-oBatchMode=yes"]
    for node in cluster.nodes:
        if (old / "ca/ca.crt").read_text().strip() in on_node(node.name, "cat /etc/utopia/ca.crt"):
            yield f"{node.name} trusts the old CA"
        command = ["ssh", *options, "-i", str(old / "ssh/id_ed25519"), f"root@{node.address}", "true"]
        if "Permission denied" not in subprocess.run(command, capture_output=True, text=True, check=False).stderr:
            yield f"{node.name} accepts the old SSH key"
    for role, port in (("admin", "salt-api"), ("marathon", "http"), ("console", "https"), ("ingress", "api")):
        with pytest.raises(UnansweredError, match="certificate"):
            get(*place(cluster, role, port), "/", ca=old / "ca/ca.crt", seconds=60)
