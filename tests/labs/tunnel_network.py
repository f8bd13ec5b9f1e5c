"""Run the phases of WireGuard on the hosts of `node_network`, with their real packet filters, without SSH and systemd.

Each node has its own processes, /run, /etc and /usr/lib.
"""

from __future__ import annotations

import shlex
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import jinja2
import yaml

from bootstrap.base import paths
from bootstrap.base.process import Result
from bootstrap.phases import Context, PhaseResult
from bootstrap.ssh.hosts import Hosts
from bootstrap.topology import config, peers, plan, wireguard
from bootstrap.topology.model import Machine
from labs.node_network import HOSTS, Network

COMMON = "172.30.10.30"
ROLES = {
    "agent": ["admin", "docker", "mesos-agent"],
    "control": ["zookeeper", "mesos-master", "ingress"],
    "stranger": ["ingress"],
}
# It runs the commands of our units. Those with "+" would change /dev.
_SYSTEMCTL = r"""#!/bin/sh
for unit; do :; done
pid=/run/$unit.pid
runs() { [ -e "$pid" ] && kill -0 "$(cat "$pid")" 2>/dev/null; }
stop() { if runs; then kill "$(cat "$pid")"; fi; while runs; do sleep 0.02; done; rm -f "$pid"; }
line() { sed -n "s/%i/${unit#*@}/; s|^$1=/|/|p" "/etc/systemd/system/$(echo "$unit" | sed 's/@.*/@/').service"; }
case " $* " in
    *" is-active "*) runs ;;
    *" stop "* | *" disable "*) stop ;;
    *" restart "*)
        stop
        $(line ExecStartPre) >>/run/journal || exit
        setsid $(line ExecStart) </dev/null >>/run/journal 2>&1 &
        echo $! >"$pid" ;;
esac
"""
_BOOT = """
mount -t tmpfs none /run
for folder in /etc /usr/lib; do
    mkdir -p /run/disk$folder /run/work$folder
    mount -t overlay -o lowerdir=$folder,upperdir=/run/disk$folder,workdir=/run/work$folder none $folder
done
sysctl -qw net.ipv4.conf.all.rp_filter=2
mkdir /run/bin; printf %s "$0" >/run/bin/systemctl; chmod +x /run/bin/systemctl
echo ready; cat; exit
"""


class Site:
    """An environment of three nodes."""

    def __init__(self, folder: Path) -> None:
        self.network, self._file = Network(folder), folder / "tunnels/cluster.yaml"
        self.addresses = {name: HOSTS[name] for name in ROLES}
        self._machines: dict[str, subprocess.Popen[bytes]] = {}

    def make(self) -> None:
        self.network.make()
        self.configure(enabled=True)
        for node in ROLES:
            self.start(node)
            self.on(node, "nft -f -", self.render(node, "firewall/files/firewall.nft"))

    def configure(self, **settings: object) -> None:
        """Write the topology with these settings of wireguard."""
        nodes = {name: {"address": address, "roles": ROLES[name]} for name, address in self.addresses.items()}
        nodes["control"]["zookeeper_id"] = 1
        document = {"driver": {"name": "docker"}, "domain": "tunnels.utopia", "network": "172.30.10.0/24"}
        chosen = {"wireguard": settings, "edge-address": {"address": COMMON}}
        self._file.parent.mkdir(exist_ok=True)
        self._file.write_text(yaml.safe_dump(document | {"production": False, "nodes": nodes, "settings": chosen}))
        self.plan = plan.make(config.load(str(self._file)))

    def render(self, node: str, template: str) -> str:
        pillar = {**self.plan.pillar, **self.plan.node_pillar[node]}
        loaded = jinja2.Template((paths.SALT / template).read_text(), extensions=["jinja2.ext.do"])
        salt = {"peers.read": lambda: peers.of(self.plan)}
        return loaded.render(pillar=pillar, salt=salt, firewall=pillar["settings"]["firewall"]) + "\n"

    def run(self, step: Callable[..., PhaseResult], *dead: str) -> set[str]:
        """Run a function of bootstrap.phases.wireguard. Return the nodes that changed."""
        context = Context(self.plan, lambda *_, **__: None)
        context.machines = tuple(Machine(name, address, 22, "root", ()) for name, address in self.addresses.items())
        context._hosts = Hosts(self.plan.env, context.machines)
        context._hosts._execute = self._execute
        context.lose(dict.fromkeys(dead, "is down"))
        return set(step(context, plan.Phase("wireguard", "role", (), context.present(self.addresses))).changes)

    def start(self, node: str) -> None:
        """Start a machine with an empty disk."""
        words = ["ip", "netns", "exec", self.network.name(node), "unshare", "--pid", "--fork", "sh", "-ec"]
        words += [_BOOT, _SYSTEMCTL]
        process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True)
        assert process.stdout.readline() == b"ready\n"
        self._machines[node] = process

    def stop(self, node: str) -> None:
        """End a machine, and take from the kernel what a loss of power takes."""
        self._machines.pop(node).communicate()
        lost = "ip link del utopia-wg0; ip link del utopia-wg1; ip rule del priority 90"
        self.network.run(node, f"set +e; {lost}; nft delete table ip utopia-wireguard", check=False)

    def reboot(self, node: str) -> None:
        disk = self.on(node, "cd /run/disk; find . -type f | tar -c -T - | base64")
        self.stop(node)
        self.start(node)
        self.on(node, f"base64 -d | tar -xC /; systemctl restart {wireguard.SERVICE}", disk)

    def on(self, node: str, script: str, stdin: str = "") -> str:
        done = self._call(node, f"set -e; {script}", stdin.encode())
        assert done.ok, f"{node}: {script}: {done.err}"
        return done.out

    def problem(self, node: str, *peers: str) -> str:
        """Return why the node's own check fails, or ""."""
        done = self._call(node, shlex.join([wireguard.CONTROL, "check", *peers]), b"")
        assert done.ok != bool(done.err)
        return done.err.strip()

    def remove(self) -> None:
        for node in list(self._machines):
            sys.stdout.write(self.on(node, f"touch /run/journal; sed '/│/d; /─/d; s/^/{node}: /' /run/journal"))
            self.stop(node)
        self.network.remove()

    def _execute(self, machine: Machine, command: str, stdin: Any, *_: object) -> Result:
        return self._call(machine.node, command, stdin.read() if stdin else b"")

    def _call(self, node: str, command: str, stdin: bytes) -> Result:
        pid = self._machines[node].pid
        words = ["nsenter", f"--target={pid}", "--net", "--mount", f"--pid=/proc/{pid}/ns/pid_for_children", "sh", "-c"]
        script = f"PATH=/run/bin:$PATH; {command}"
        done = subprocess.run([*words, script], input=stdin, capture_output=True, check=False)
        return Result(node, done.returncode, done.stdout.decode(), done.stderr.decode())

    @contextmanager
    def connected(self, client: str, address: str, port: int, server: str, inside: int = 0) -> Iterator[Pair]:
        """Yield both ends of a connection. `inside`: the server's port, if it is another one."""
        with self.network._socket(server) as listener:
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            listener.bind(("", inside or port))
            listener.listen()
            near = self.network.connect(client, address, port)
            assert near, f"{client} is refused at {address}:{port}"
            listener.settimeout(30)
            far, _ = listener.accept()
        far.settimeout(30)
        with near, far:
            yield near, far


Pair = tuple[socket.socket, socket.socket]


def exchange(pair: Pair, text: bytes) -> None:
    """Send a text in each direction."""
    for sender, receiver in (pair, pair[::-1]):
        sender.sendall(text)
        with receiver.makefile("rb") as stream:
            assert stream.read(len(text)) == text


@contextmanager
def talking(*pairs: Pair) -> Iterator[list[float]]:
    """Use the connections all the time, and fail if one breaks. Yield the seconds of each exchange."""
    seconds: list[float] = []
    done, ended = threading.Event(), threading.Event()

    def talk() -> None:
        while not done.wait(0.02):
            for pair in pairs:
                began = time.monotonic()
                exchange(pair, b"x" * 3000)
                seconds.append(time.monotonic() - began)
        ended.set()

    thread = threading.Thread(target=talk)
    thread.start()
    try:
        yield seconds
    finally:
        done.set()
        thread.join()
    assert ended.is_set(), "a connection broke"
