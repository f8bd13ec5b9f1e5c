"""A dead node does not block changes, and a second operator replaces no password."""

from __future__ import annotations

import getpass
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from labs.lab import NAME, SPEC, bootstrap, container, events, in_phase, on_node, say, start, wait_for

from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus
from bootstrap.health.net import Login, UnansweredError, get
from bootstrap.health.tls import ca_of
from bootstrap.ssh.lock import LEASE_SECONDS
from bootstrap.state import shared_files
from bootstrap.state.secrets import Secrets
from bootstrap.topology.model import Cluster

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]
LOGINS = ("--only", "salt,marathon")
LIMIT = "/etc/systemd/journald.conf.d"

Topology = dict[str, Any]


def with_login(topology: Topology) -> None:
    logins = topology["settings"].setdefault("utopia-services", {}).setdefault("logins", {})
    logins["shop-ci"] = {"groups": ["/shop"], "may": "write"}


def with_smaller_journal(topology: Topology) -> None:
    topology["settings"].setdefault("base", {})["journal_max_use"] = "151M"


def has_smaller_journal(node: str) -> bool:
    return bool(on_node(node, f"grep -rl 151M {LIMIT}", check=False))


def as_host(cluster: Cluster, topology: Topology, node: str, **more: str) -> None:
    """Declare a machine as an existing host, which no driver starts."""
    key = str(paths.state_dir(cluster.env) / "ssh" / "id_ed25519")
    topology["driver"].setdefault("hosts", {})[node] = {"key": key, **more}


def answer(cluster: Cluster, password: str) -> int:
    """Return the scheduler's status for the login shop-ci, once it has a leader."""
    address, port = str(cluster.with_role("marathon")[0].address), cluster.port("marathon", "http")

    def status() -> int:
        try:
            login, ca = Login("shop-ci", password), ca_of(cluster, "marathon", "http")
            found = get(address, port, "/v2/apps", login=login, ca=ca, seconds=20).status
        except UnansweredError:
            return 0
        return found if found < 500 else 0

    return int(wait_for("the scheduler answers", status, within=180))


@contextmanager
def switched_off(node: str) -> Iterator[None]:
    subprocess.run(["docker", "kill", container(NAME, node)], check=True, capture_output=True)
    try:
        yield
    finally:
        subprocess.run(["docker", "start", container(NAME, node)], check=True, capture_output=True)


@contextmanager
def holding() -> Iterator[subprocess.Popen[str]]:
    """Yield a run that has the lock."""
    seen = len(events())
    run = start("cluster", "--env", SPEC)
    try:
        wait_for("the run has the lock", lambda: in_phase("artifacts", seen), within=300, every=0.02)
        yield run
    finally:
        run.kill()
        run.communicate()


def is_free(env: dict[str, str]) -> bool:
    return bootstrap("lock", "--env", SPEC, env=env).status == ExitStatus.OK


@pytest.fixture
def second(local: Cluster, tmp_path: Path) -> dict[str, str]:
    """Return the variables of a second operator, who has a copy of the state folder."""
    shutil.copytree(paths.state_dir(local.env), tmp_path / "b" / local.env, ignore=shutil.ignore_patterns("sockets"))
    return {"UTOPIA_STATE_DIR": str(tmp_path / "b")}


def test_a_dead_agent_does_not_block_changes(restored: Cluster, variant: Callable[..., str]) -> None:
    *_, other, dead = (node.name for node in restored.with_role("mesos-agent"))
    bootstrap("cluster", "--env", variant(SPEC, with_login), *LOGINS).expect()
    password = Secrets(restored.env).value("login-shop-ci")
    assert answer(restored, password) == 200

    def without_login(topology: Topology) -> None:
        as_host(restored, topology, dead)
        with_smaller_journal(topology)

    try:
        with switched_off(dead):
            changed = variant(SPEC, without_login)
            quick = bootstrap("cluster", "--env", changed, "--json", *LOGINS).expect(ExitStatus.UNREACHABLE)
            assert list(quick.document["dead"]) == [dead]
            assert answer(restored, password) == 401
            whole = bootstrap("cluster", "--env", changed).expect(ExitStatus.UNREACHABLE)
            assert "done without 1 dead node" in whole.out and "checks passed" in whole.out, whole.out + whole.err
            assert whole.err.count("error:") == 1 and f"replace {dead}" in whole.err
            assert has_smaller_journal(other)
            bootstrap("cluster", "--env", changed, "--node", other, "--only", "salt,base").expect()
            say(f"with a dead agent: login revoked in {quick.seconds:.1f} s, whole run {whole.seconds:.1f} s")
        assert not has_smaller_journal(dead)
        bootstrap("cluster", "--env", variant(SPEC, with_smaller_journal), "--only", "machines,salt,base").expect()
        assert has_smaller_journal(dead)
        bootstrap("cluster", "--env", SPEC, "--node", dead, "--only", "salt,base").expect()
        assert (has_smaller_journal(dead), has_smaller_journal(other)) == (False, True)
    finally:
        bootstrap("cluster", "--env", SPEC, "--skip", "verify").expect()


def test_a_second_operator_replaces_no_password(
    restored: Cluster, second: dict[str, str], variant: Callable[..., str]
) -> None:
    def with_new_login(topology: Topology) -> None:
        with_login(topology)
        topology["settings"]["utopia-services"]["logins"][f"ci-{int(time.time())}"] = {"groups": []}

    changed, folder = variant(SPEC, with_new_login), Path(second["UTOPIA_STATE_DIR"]) / restored.env
    try:
        bootstrap("cluster", "--env", changed, *LOGINS).expect()
        password = Secrets(restored.env).value("login-shop-ci")
        run = bootstrap("cluster", "--env", changed, "--json", *LOGINS, env=second).expect()
        assert (run.document["changes"], "was out of date" in run.err) == (0, True)
        assert (folder / "secrets/login-shop-ci").read_text() == password
        assert answer(restored, password) == 200
        (folder / "secrets/marathon-operator").unlink()
        assert "secrets/marathon-operator" in bootstrap("status", "--env", changed, env=second).err
        assert (folder / "secrets/marathon-operator").read_text() == Secrets(restored.env).value("marathon-operator")
    finally:
        bootstrap("cluster", "--env", SPEC, *LOGINS).expect()


def test_the_lock_names_its_holder_and_ends_with_it(second: dict[str, str]) -> None:
    with holding() as run:
        run.send_signal(signal.SIGSTOP)  # like a closed laptop
        silent = time.monotonic()
        refused = bootstrap("cluster", "--env", SPEC, "--only", "salt", env=second).expect(ExitStatus.BUSY)
        assert f"{getpass.getuser()} on {socket.gethostname()} (process {run.pid})" in refused.err
        wait_for("the lease ends", lambda: is_free(second), within=LEASE_SECONDS + 120, every=2)
        say(f"the lock of a silent run was free after {time.monotonic() - silent:.0f} s")
        bootstrap("cluster", "--env", SPEC, "--only", "machines", env=second).expect()
        run.send_signal(signal.SIGCONT)
        assert ("has lost" in run.communicate(timeout=600)[1], run.returncode) == (True, ExitStatus.BUSY)
    with holding() as run:
        run.kill()
        assert is_free(second)
    with holding() as run:
        run.send_signal(signal.SIGSTOP)
        assert "it was held by" in bootstrap("lock", "--env", SPEC, "--break", env=second).expect().out
        run.send_signal(signal.SIGCONT)
        assert ("--break" in run.communicate(timeout=600)[1], run.returncode) == (True, ExitStatus.BUSY)


def test_a_new_operator_needs_only_the_topology_and_ssh(
    local: Cluster, variant: Callable[..., str], tmp_path: Path
) -> None:
    admin = local.with_role("admin")[0].name
    new = {"UTOPIA_STATE_DIR": str(tmp_path / "new")}

    def hosts(topology: Topology, **of_admin: str) -> None:
        topology["driver"] = {"name": "ssh", "lab": True, "known_hosts": [str(tmp_path / "none")]}
        for node in local.nodes:
            as_host(local, topology, node.name, **(of_admin if node.name == admin else {}))

    bootstrap("state", "fetch", "--env", variant(SPEC, hosts), env=new).expect(ExitStatus.HOST_KEY)
    key = on_node(admin, "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub").split()[1]
    theirs = variant(SPEC, lambda topology: hosts(topology, host_key=key))
    fetched = bootstrap("state", "fetch", "--env", theirs, env=new).expect()
    say(f"state fetch: {fetched.seconds:.1f} s")
    files = shared_files.read(local.env)
    assert [path for path in files if (tmp_path / "new" / local.env / path).read_bytes() != files[path]] == []
    try:  # without `publish`, the pillar has other URLs, so the run has changes
        bootstrap("cluster", "--env", theirs, "--only", "machines,salt", env=new).expect()
        kept = [path for path in files if path.startswith(("secrets/", "ca/", "salt/"))]
        changed = {path for path in kept if (tmp_path / "new" / local.env / path).read_bytes() != files[path]}
        assert changed == {f"ca/{admin}-roles.crt", f"ca/{admin}-roles.key"}  # only a published registry is `localhost`
    finally:
        bootstrap("cluster", "--env", SPEC, "--only", "machines,salt").expect()
