"""Existing hosts in a closed network: production's topology in small, over SSH, with no source but a mirror.

The hosts are containers without anything of ours (tests/labs/bare_hosts.py): an account that may use sudo,
one of them with
a password, a host key of each one's own, behind a jump host, no route to anywhere. Their packages, Salt, archives and
images come from one mirror, which is made, checked, imported into an empty cache, and served by the admin node.
It starts with one member of the log index, and an older release of it.
UTOPIA_E2E_BARE: the third number of their network 172.30.N.0/24.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml
from clients.log_index import ROLE, LogIndex, Writer
from labs import prod_in_small
from labs.bare_hosts import PASSWORD, BareHosts, hosts_of
from labs.lab import Run, bootstrap, say, wait_for

from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus
from bootstrap.topology import catalogue, config

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

NUMBER = os.environ.get("UTOPIA_E2E_BARE", "41")
NETWORK = f"172.30.{NUMBER}.0/24"
JUMP = f"172.30.{NUMBER}.5"
ASKS_FOR_PASSWORD = "edge-1"  # its sudo does
NAME = f"bare-{NUMBER}"
ARCHIVE, OLDER = "elasticsearch-small", "8.19.20"
JOINERS = ("agent-01", "edge-1")  # of the log index, when it grows
INDEX = "applogs-grown"
OWN_DOCKER = {"data-root": "/var/lib/docker/own", "max-concurrent-downloads": 2}
NOWHERE = "http://127.0.0.1:9"  # nothing is fetched from there


@dataclass(frozen=True)
class Closed:
    """The hosts, the topology on them, and an environment for commands that can fetch nothing from anywhere."""

    hosts: BareHosts
    spec: str
    mirror: Path
    offline: dict[str, str]

    def run(self, *words: str, **changes: str) -> Run:
        return bootstrap(*words, "--env", self.spec, "--json", env={**self.offline, **changes})

    def change(self, edit: Callable[[dict[str, Any]], None]) -> None:
        """Edit the topology."""
        topology = yaml.safe_load(Path(self.spec).read_text())
        edit(topology)
        Path(self.spec).write_text(yaml.safe_dump(topology, sort_keys=False))

    def log_index(self, patch: pytest.MonkeyPatch) -> LogIndex:
        """Return the log index of this environment. `patch` sets its state folder for the test."""
        patch.setenv("UTOPIA_STATE_DIR", self.offline["UTOPIA_STATE_DIR"])
        return LogIndex(config.load(self.spec))

    def made_a_mirror(self) -> dict[str, Any]:
        """Create a new mirror for the topology, with internet access. Return the command's answer."""
        self.mirror.unlink(missing_ok=True)
        words = ["artifacts", "mirror", "--env", self.spec, "--to", str(self.mirror), "--json"]
        outside = {"UTOPIA_STATE_DIR": str(self.mirror.with_name("outside"))}
        return bootstrap(*words, env=outside).expect().document


@pytest.fixture(scope="module")
def closed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Closed]:
    """Yield hosts on which nothing is set up yet."""
    folder = tmp_path_factory.mktemp("closed")
    spec = folder / NAME / "cluster.yaml"
    spec.parent.mkdir()
    topology = {**prod_in_small.topology(NETWORK), "versions": {ARCHIVE: OLDER}}
    spec.write_text(yaml.safe_dump(topology, sort_keys=False))
    hosts = BareHosts(NAME, NETWORK, JUMP, folder / "hosts")
    password = folder / "password"
    password.write_text(f"{PASSWORD}\n")
    password.chmod(0o600)
    hosts.make(hosts_of(spec, password=[ASKS_FOR_PASSWORD]))
    assert hosts.run("control-1", "apt-get --quiet --quiet update 2>&1; apt-cache policy nginx-light") == ""
    hosts.run("agent-01", f"mkdir -p /etc/docker; echo '{json.dumps(OWN_DOCKER)}' >/etc/docker/daemon.json")
    driver = hosts.driver(password_file=password, password_hosts=[ASKS_FOR_PASSWORD])
    topology["settings"] = {**topology["settings"], "base": {"apt_from_admin": True}}
    spec.write_text(yaml.safe_dump({"driver": {**driver, "lab": True}, **topology}, sort_keys=False))
    offline = {
        "UTOPIA_STATE_DIR": str(folder / "state"),
        "UTOPIA_CACHE_DIR": str(folder / "cache"),
        **dict.fromkeys(("http_proxy", "https_proxy", "PIP_INDEX_URL"), NOWHERE),
        "no_proxy": ",".join(str(node["address"]) for node in topology["nodes"].values()),
    }
    _refusing_client(folder / "no-maven")
    offline["PATH"] = f"{folder / 'no-maven'}:{os.environ['PATH']}"
    yield Closed(hosts, str(spec), folder / "mirror.tar", offline)
    hosts.remove()


def _refusing_client(folder: Path) -> None:
    """Create a Maven client that always fails. No variable keeps the real one off the network."""
    folder.mkdir()
    client = folder / "mvn"
    client.write_text("#!/bin/sh\necho 'there is no network here' >&2\nexit 1\n")
    client.chmod(0o755)


def test_a_plan_connects_to_nothing(closed: Closed, tmp_path: Path) -> None:
    """The hosts are there; no process of the plan ever opens a socket."""
    program = (
        "import socket, sys\n"
        "def refuse(event, args):\n"
        "    if event.startswith('socket.connect') or event == 'subprocess.Popen': raise RuntimeError(event)\n"
        "sys.addaudithook(refuse)\n"
        "from bootstrap.cli import main\n"
        f"sys.exit(main(['plan', '--env', {closed.spec!r}, '--json']))\n"
    )
    own = {**os.environ, "TMPDIR": str(tmp_path)}  # any command starts `rm` for what killed ones have left there
    done = subprocess.run(
        [sys.executable, "-c", program], capture_output=True, text=True, check=False, cwd=paths.CHECKOUT, env=own
    )
    assert done.returncode == 0, done.stderr[-2000:]
    assert len(json.loads(done.stdout)["nodes"]) == len(config.load(closed.spec).nodes)


def test_before_anything_was_imported_the_error_has_the_next_command(closed: Closed, tmp_path: Path) -> None:
    run = closed.run("cluster", "--only", "machines,salt", UTOPIA_CACHE_DIR=str(tmp_path / "cache")).expect(
        ExitStatus.ARTIFACT
    )
    assert "bootstrap artifacts import" in run.out + run.err


@pytest.fixture(scope="module")
def mirror(closed: Closed) -> dict[str, Any]:
    """Create a mirror where everything can be fetched; return the command's answer."""
    return closed.made_a_mirror()


@pytest.fixture(scope="module")
def converged(closed: Closed, mirror: dict[str, Any]) -> dict[str, Any]:
    """Import the mirror into an empty cache and set up the cluster from it; return the run's answer."""
    say(f"mirror: {mirror['packages']} packages, {len(mirror['files'])} files, {mirror['size'] >> 20} MiB")
    imported = closed.run("artifacts", "import", str(closed.mirror), "--key", mirror["key"]).expect()
    assert imported.document["remarks"] == []
    run = closed.run("cluster").expect()
    phases = ", ".join(f"{phase['name']} {phase['seconds']:.0f}" for phase in run.document["phases"])
    say(f"bare hosts: {run.document['changes']} changes in {run.seconds:.0f} s ({phases})")
    return run.document


def test_production_in_small_converges_and_verifies(converged: dict[str, Any]) -> None:
    assert {"smoke", "verify"} <= {phase["name"] for phase in converged["phases"]}


@pytest.mark.usefixtures("converged")
def test_the_settings_of_the_owner_stay(closed: Closed) -> None:
    assert closed.hosts.run("agent-01", "docker info -f '{{.DockerRootDir}}'").strip() == OWN_DOCKER["data-root"]
    assert (
        json.loads(closed.hosts.run("agent-01", "cat /var/lib/utopia/originals/etc/docker/daemon.json")) == OWN_DOCKER
    )


@pytest.mark.usefixtures("converged")
def test_the_edge_listens_on_ipv6(closed: Closed) -> None:
    assert ("[::]:443" in closed.hosts.run("edge-1", "ss -Hltn")) == Path("/proc/net/if_inet6").exists()


@pytest.mark.usefixtures("converged")
def test_an_agent_gets_a_new_address(closed: Closed) -> None:
    address = f"172.30.{NUMBER}.99"
    closed.hosts.move("agent-01", address)
    closed.change(lambda topology: topology["nodes"]["agent-01"].update(address=address))
    closed.offline["no_proxy"] += f",{address}"
    closed.run("cluster").expect()
    assert closed.hosts.run("edge-1", "getent hosts agent-01").split()[0] == address


@pytest.mark.usefixtures("converged")
def test_the_log_index_grows_and_is_upgraded_from_another_mirror(
    closed: Closed, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Two members join with the newer release. Then the first one is upgraded."""
    before = closed.log_index(monkeypatch)
    (known,) = before.ids()
    assert before.versions() == {OLDER}

    def grow(topology: dict[str, Any]) -> None:
        del topology["versions"]
        for node in JOINERS:
            topology["nodes"][node]["roles"].append(ROLE)

    closed.change(grow)
    closed.made_a_mirror()
    closed.run("artifacts", "import", str(closed.mirror)).expect()
    log = closed.log_index(monkeypatch)
    with Writer(log, INDEX) as writer:
        wait_for("lines are written", lambda: len(writer.acknowledged) > 5, within=120)
        run = closed.run("cluster", "--skip", "smoke").expect()
    say(f"{len(writer.acknowledged)} lines while the log index grew and was upgraded in {run.seconds:.0f} s")
    assert log.ids() == {known}, "one cluster, the one there was"
    assert set(JOINERS) < set(log.addresses)
    assert log.versions() == {catalogue.load()[ARCHIVE].version}
    assert log.status() == "green"
    assert writer.lost() == []
    copies = Counter(row["index"] for row in log.must("GET", "/_cat/shards?format=json") if row["index"] == INDEX)
    assert copies == {INDEX: 2}, "there is a copy now"


@pytest.mark.usefixtures("converged")
def test_every_package_came_from_the_admin_node(closed: Closed) -> None:
    """apt knows one source, and the nodes' logs name no other."""
    for node in ("admin-1", "edge-1", "agent-01"):
        sources = closed.hosts.run(node, "apt-get indextargets --format '$(SITE)$(REPO_URI)'").split()
        assert sources, node
        assert all("172.30." in source or source.startswith("file:/srv/utopia/apt") for source in sources), sources


@pytest.mark.usefixtures("converged")
def test_sudos_password_is_nowhere(closed: Closed) -> None:
    """Neither in what the host logged, nor in what we wrote down."""
    logged = closed.hosts.run(ASKS_FOR_PASSWORD, f"journalctl --no-pager | grep -c '{PASSWORD}' || true")
    assert logged.strip() == "0"
    state = Path(closed.offline["UTOPIA_STATE_DIR"])
    assert [path for path in state.rglob("*") if path.is_file() and PASSWORD.encode() in path.read_bytes()] == []


@pytest.mark.usefixtures("converged")
def test_a_shell_on_a_node_goes_through_the_jump_host(closed: Closed) -> None:
    run = bootstrap("ssh", "--env", closed.spec, "control-1", "--", "echo $SSH_CONNECTION", env=closed.offline).expect()
    assert run.out.startswith(JUMP)


@pytest.mark.usefixtures("converged")
def test_another_host_in_its_place_is_noticed(closed: Closed) -> None:
    key = "/etc/ssh/ssh_host_ed25519_key"
    closed.hosts.run("edge-1", f"rm -f {key} {key}.pub; ssh-keygen -q -t ed25519 -N '' -f {key}; systemctl restart ssh")
    run = closed.run("cluster", "--only", "machines").expect(ExitStatus.HOST_KEY)
    assert "edge-1" in run.out + run.err
