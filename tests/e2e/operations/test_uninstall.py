"""A spare machine gets the platform, and loses it again. Then its owner runs Docker there, and both happen once more.

UTOPIA_E2E_UNINSTALL: the third number of the network 172.30.N.0/24.
With UTOPIA_E2E_KEEP, the host stays afterwards, for a look at what has failed.
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from clients.marathon_api import IMAGE, SERVER
from labs import host_snapshot, sleeping_salt
from labs.bare_hosts import JUMP, Bare, BareHosts
from labs.lab import bootstrap, say, start, wait_for

from bootstrap.base import paths
from bootstrap.drivers.docker_cli import attempt, docker
from bootstrap.ssh import known_hosts

pytestmark = [pytest.mark.e2e, pytest.mark.nightly, pytest.mark.timeout(2400)]

NUMBER = os.environ.get("UTOPIA_E2E_UNINSTALL", "152")
NAME, NODE, ADDRESS = "spare", "admin-1", f"172.30.{NUMBER}.10"
HOST = JUMP  # the only name that lets the operator in directly. The setup renames it
DATA, KEPT, BACKUPS = "/var/lib/utopia-data/e2e/shop", "/var/lib/utopia-kept", "/srv/backups"
# Like a database, it needs some seconds to stop.
_RECORD = 'trap "sleep 3; echo stopped >>/data/log; exit" TERM; echo started >>/data/log'
SHOP = {
    **{"name": "shop", "team": "e2e", "image": IMAGE, "port": 8080, "health": "/", "data": "/data"},
    **{"instances": 1, "cpu": 0.1, "memory": 32, "update": {"watch": 0}},
    "command": ["sh", "-c", f"{_RECORD}; ({SERVER}) & wait"],
}
_FIRST_SETTINGS = f"""\
echo '10.1.2.3 printer' >>/etc/hosts
mkdir {BACKUPS}
echo 'table inet mine {{ chain me {{ type filter hook input priority 5; tcp dport 23 drop; }}; }}' >/etc/nftables.conf
systemctl enable --now --quiet nftables
"""
_OWN_DOCKER = """\
mkdir -p /etc/docker /root/image/www
echo '{"max-concurrent-downloads": 2,   "log-opts": {"max-size": "1m"}}' >/etc/docker/daemon.json
systemctl restart docker
cp /bin/busybox /root/image; echo mine >/root/image/www/index.html
tar -C /root/image -c . | docker import - mine:1
docker run --pull never --detach --name mine --restart unless-stopped --publish 127.0.0.1:8099:80 --volume mine:/v \
    mine:1 /busybox httpd -vv -f -h /www
docker run --pull never --name once --init --detach mine:1 /busybox sleep 9999
"""
_DOCKER_HAS = "docker ps --all --format '{{.Names}}'; docker images --format '{{.Repository}}'; docker volume ls -q"


class Spare:
    """The host, and what the tests have seen of it."""

    def __init__(self, folder: Path) -> None:
        self.hosts = BareHosts(NAME, f"172.30.{NUMBER}.0/24", ADDRESS, folder / "keys")
        self.file = folder / NAME / "cluster.yaml"

    def run(self, script: str) -> str:
        return self.hosts.run(HOST, f"set -e\n{script}")

    def snapshot(self) -> host_snapshot.Snapshot:
        return host_snapshot.take(lambda script: self.hosts.run(HOST, script))

    def reboot(self) -> None:
        container = self.hosts.container(HOST)
        docker("restart", "--time=60", container, timeout=180)
        state = ("exec", container, "systemctl", "is-system-running")
        wait_for("the host has booted", lambda: attempt(*state).out.strip() in ("running", "degraded"), within=180)

    def change(self, **more: object) -> None:
        topology = yaml.safe_load(self.file.read_text())
        for key, value in more.items():
            topology[key] = topology.get(key, {}) | value
        self.file.write_text(yaml.safe_dump(topology, sort_keys=False))

    def set_up(self) -> set[str]:
        """Set up the platform, deploy the application, and return the phases of the run."""
        run = bootstrap("cluster", "--env", NAME, "--json").expect()
        say(f"setup: {run.seconds:.0f} s")
        deploy = [Path(sys.executable).with_name("utopia"), "deploy", "-e", NAME, "--no-verdict"]
        subprocess.run(deploy, check=True, stdin=subprocess.DEVNULL, timeout=600)
        return {phase["name"] for phase in run.document["phases"]}

    def uninstall(self, *options: str) -> dict:
        run = bootstrap("uninstall", "--env", NAME, "--yes", NAME, "--json", *options).expect()
        say(f"uninstall: {run.seconds:.0f} s, {json.dumps({key: run.document[key] for key in ('left', 'warnings')})}")
        return run.document


def give(name: str, value: str) -> None:
    secret = paths.state_dir(NAME) / "secrets" / f"given-{name}"
    secret.parent.mkdir(mode=0o700, exist_ok=True)
    secret.touch(mode=0o600)
    secret.write_text(value)


@pytest.fixture(scope="module")
def spare(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Spare]:
    folder = tmp_path_factory.mktemp("uninstall")
    made = Spare(folder)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("UTOPIA_STATE_DIR", str(folder / "state"))
        patch.chdir(folder)
        try:
            made.hosts.make([Bare(HOST, ADDRESS, nested=True, disk="/var/lib")], routed=True)
            made.hosts.install(HOST, "systemd-timesyncd", "nftables", "iproute2", "busybox-static")
            key = known_hosts.fingerprint(made.hosts.host_keys[HOST]).split()[1]
            host = f"--host=ops@{ADDRESS}", f"--key={made.hosts.key}", f"--host-key={ADDRESS}={key}"
            bootstrap("init", NAME, *host, f"--domain={NAME}.internal", "--lab").expect()
            backup = {"utopia-backup": {"destination": BACKUPS, "every": "never"}}
            made.change(settings=backup)
            give("backup-password", os.urandom(24).hex())
            Path("utopia.yaml").write_text(yaml.safe_dump(SHOP))
            made.reboot()  # so that both snapshots are of a host that has just booted
            made.run(_FIRST_SETTINGS)
            yield made
        finally:
            if not os.environ.get("UTOPIA_E2E_KEEP"):
                made.hosts.remove()


@pytest.fixture(scope="module")
def bare(spare: Spare) -> host_snapshot.Snapshot:
    """Return the host before the platform. Then set that up, and take a backup."""
    before = spare.snapshot()
    spare.set_up()
    bootstrap("backup", "--env", NAME).expect()
    return before


@pytest.fixture(scope="module")
def removed(spare: Spare, bare: host_snapshot.Snapshot) -> dict:
    """Break the platform, interrupt its removal, and return the answer of the second one."""
    spare.run(
        "systemctl stop salt-master; : >/etc/systemd/system/utopia-console.service; : >/var/lib/utopia/shared-state"
    )
    process = start("uninstall", "--env", NAME, "--yes", NAME, "--verbose")
    is_halfway = "test ! -e /etc/systemd/system/zookeeper.service && echo yes || true"
    wait_for(
        "files are being deleted", lambda: process.poll() is not None or spare.run(is_halfway), within=600, every=0.5
    )
    process.send_signal(signal.SIGINT)
    output = process.communicate(timeout=60)
    assert process.returncode == 130, output
    return spare.uninstall()


def apart_from_backups(differences: list[str]) -> list[str]:
    return [line for line in differences if not line.startswith(f"files + {BACKUPS}/")]


def test_the_plan_shows_what_the_host_has(spare: Spare, bare: host_snapshot.Snapshot) -> None:
    found = bootstrap("uninstall", "--env", NAME, "--plan", "--json").expect().document["hosts"][NODE]
    assert {"docker.io", "haproxy", "utopia-mesos"} <= set(found["packages"])
    assert not {line.split()[0] for line in bare["packages"]} & set(found["packages"])
    assert spare.run("systemctl is-active zookeeper").strip() == "active"


def test_data_and_backups_stay_and_are_named(spare: Spare, removed: dict) -> None:
    assert {each["path"] for each in removed["kept"][NODE]} == {"/var/lib/utopia-data", KEPT, BACKUPS}
    assert spare.run(f"cat {DATA}/log").split() == ["started", "stopped"]
    assert Path(removed["state_folder"], "secrets/given-backup-password").exists()
    assert removed["left"] == {}


def test_the_host_is_as_before(spare: Spare, bare: host_snapshot.Snapshot, removed: dict) -> None:
    at_once = apart_from_backups(host_snapshot.differences(bare, spare.snapshot()))
    assert [line for line in at_once if not line.startswith("rules")] == []
    assert [line for line in at_once if "utopia" in line] == []
    assert spare.run("hostname").strip() == HOST
    spare.reboot()
    spare.run("echo '10.1.2.3 printer' >>/etc/hosts")  # Docker writes this file at each start of a container
    assert apart_from_backups(host_snapshot.differences(bare, spare.snapshot())) == []


@pytest.mark.usefixtures("removed")
def test_another_run_changes_nothing(spare: Spare) -> None:
    assert spare.uninstall()["changes"] == 0


@pytest.fixture(scope="module")
def with_docker(spare: Spare, removed: dict) -> tuple[host_snapshot.Snapshot, set[str], str]:
    """Let the owner run containers, and set up the platform again."""
    spare.hosts.install(HOST, "docker.io")
    spare.run(_OWN_DOCKER)
    give("heartbeat-url", "http://127.0.0.1:8099/beat")
    spare.change(waivers={"own-docker": "a test"}, settings={"alertmanager": {"heartbeat": True}})
    before, had = spare.snapshot(), spare.run(_DOCKER_HAS)
    phases = spare.set_up()
    spare.run("docker start once")
    return before, phases, had


def test_a_new_setup_passes_and_the_application_finds_its_data(spare: Spare, with_docker) -> None:
    assert {"preflight", "smoke", "verify"} <= with_docker[1]
    assert spare.run(f"cat {DATA}/log").split() == ["started", "stopped", "started"]


@pytest.mark.usefixtures("with_docker")
def test_the_heartbeat_reaches_the_container_of_the_owner(spare: Spare) -> None:
    wait_for("a call", lambda: "/beat" in spare.run("docker logs mine 2>&1"), within=240, every=2)


def test_the_docker_of_the_owner_stays_also_when_all_data_goes(spare: Spare, with_docker) -> None:
    before, _, had = with_docker
    spare.run("rm /var/lib/utopia/originals/.accounts")  # as on a host of 0.4.0
    sleeping_salt.let_sleep(spare.run)  # it was awake for the first removal
    answer = spare.uninstall("--delete-data", "--delete-backups")
    assert (answer["kept"], answer["left"]) == ({}, {})
    assert spare.run(f"ls -A {BACKUPS}; test ! -e /var/lib/utopia-data; test ! -e {KEPT}") == ""
    assert spare.run(_DOCKER_HAS) == had
    assert sorted(spare.run("docker ps --format '{{.Names}}'").split()) == ["mine", "once"]
    assert "169.254.53.53" not in spare.run("docker exec mine /busybox cat /etc/resolv.conf")
    spare.reboot()
    spare.run("echo '10.1.2.3 printer' >>/etc/hosts; docker start once")
    assert spare.run("busybox wget -qO- http://127.0.0.1:8099") == "mine"
    differences = host_snapshot.differences(before, spare.snapshot())
    assert [line for line in differences if not line.startswith(f"files - {BACKUPS}/")] == []
