"""Salt's API gets and loses its socket, and Salt's commands wake it. tests/services/salt_master has the rest."""

import os
import subprocess
import sys

import pytest

from bootstrap.salt import files, sleep, units
from bootstrap.salt.keys import KeyPair

SERVICES = {"salt-master": "m", "salt-api": "a"}
# A file in `active` stands for a unit that runs. The API's unit requires the socket.
SYSTEMCTL = """#!/bin/sh
echo "$*" >>$ROOT/calls
verb=$1; shift; [ "${1:-}" != -q ] || shift
cd $ROOT/active
case $verb in
is-active) [ -e $1 ] ;;
is-failed) false ;;
stop) rm -f "$@" ;;
restart) touch "$@"; if [ -e $ROOT/etc/systemd/system/salt-api.socket ]; then touch salt-api.socket; fi ;;
esac
"""


class Host:
    def __init__(self, root):
        self.root = root
        (root / "active").mkdir()
        self.write(
            {"/bin/systemctl": (SYSTEMCTL.encode(), 0o755), "/bin/ss": (b"#!/bin/sh\necho $3 | grep :8001", 0o755)}
        )
        subprocess.run([sys.executable, "-m", "venv", "--without-pip", root / "opt/saltstack/salt"], check=True)

    def write(self, tree):
        for name, (content, mode) in tree.items():
            (path := self.root / name[1:]).parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)
            path.chmod(mode)

    def run(self, script):
        """Return what the script has stopped and restarted."""
        for folder in ("/run/", "/etc/", "/opt/", "/usr/lib/"):
            script = script.replace(folder, f"{self.root}{folder}")
        (calls := self.root / "calls").write_text("")
        variables = {**os.environ, "ROOT": str(self.root), "PATH": f"{self.root}/bin:{os.environ['PATH']}"}
        subprocess.run(["sh", "-euc", script], env=variables, check=True)
        return [line for line in calls.read_text().splitlines() if line.startswith(("stop", "restart", "start"))]

    def alone(self, port=8001):
        self.write(tree := sleep.files("10.0.0.1", port))
        return self.run(units.ensure(SERVICES, list(tree)))


@pytest.fixture
def host(tmp_path):
    return Host(tmp_path)


@pytest.mark.parametrize("nodes", [1, 2])
def test_only_one_host_has_the_socket(nodes):
    tree = files.master("admin-1", KeyPair(b"", b""), "x", address="10.0.0.1", port=8001, nodes=nodes)
    needs_it = sleep.SOCKET.encode() in tree["/etc/systemd/system/salt-api.service"][0]
    assert (sleep.SOCKET_FILE in tree, needs_it) == (nodes == 1, nodes == 1)


def test_a_running_api_hands_its_port_over_once(host):
    host.run(units.ensure(SERVICES))
    assert host.alone() == ["stop salt-api", "restart salt-api"]
    assert host.alone() == []
    assert host.alone(8002) == ["stop salt-api.socket", "stop salt-api", "restart salt-api"]


def test_with_a_second_host_it_stays_awake(host):
    host.alone()
    assert host.run(units.ensure(SERVICES | {"salt-api": "b"})) == [
        *("stop salt-awake.service", "stop salt-api.socket", "start --no-block salt-minion", "restart salt-api")
    ]
    assert not any((host.root / path[1:]).exists() for path in sleep.files("10.0.0.1", 8001))
    assert host.run(sleep.END) == []


@pytest.mark.parametrize(("name", "wakes"), [("salt", True), ("salt-call", True), ("salt-minion", False)])
def test_a_command_wakes_it_and_works_without_it(host, name, wakes):
    host.alone()
    command = f"{files.BIN}/{name}"
    host.write({command: (f"#!{host.root}{files.BIN}/python\n".encode(), 0o755)})
    assert set(host.run(command)) == ({"start salt-awake"} if wakes else set())
    host.run(sleep.END)
    assert host.run(command) == []
