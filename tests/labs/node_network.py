"""A network of nodes in network namespaces: an agent with a container, a control node, the operator and a stranger.

The rules are the golden files of environment `local`, so their addresses are those of its nodes.
"""

from __future__ import annotations

import ctypes
import secrets
import socket
import subprocess
import threading
from pathlib import Path

from harness.golden_files import GOLDEN, of_node

from bootstrap.base import paths

HOSTS = {"agent": "172.30.10.21", "control": "172.30.10.11", "operator": "172.30.10.1", "stranger": "172.30.10.99"}
GOLDEN_OF = {"agent": "local/agent-1", "control": "local/control-1"}
UPLINK = {"control": "br-lan"}  # its interface to the others, if it is not eth0. Docker names some of its own like this
CONTAINER, BRIDGE, METADATA, NAMES = "172.17.0.2", "172.17.0.1", "169.254.169.254", "169.254.53.53"
PUBLISHED, INSIDE = 31005, 8000  # a port of the agent that leads to the container, as `docker run -p` does it

# What Docker writes for a container with a published port.
DOCKER = f"""
*nat
:DOCKER - [0:0]
-A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER
-A POSTROUTING -s 172.17.0.0/16 ! -o docker0 -j MASQUERADE
-A DOCKER ! -i docker0 -p tcp --dport {PUBLISHED} -j DNAT --to-destination {CONTAINER}:{INSIDE}
COMMIT
*filter
:FORWARD DROP [0:0]
:DOCKER-USER - [0:0]
-A FORWARD -j DOCKER-USER
-A FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A FORWARD -d {CONTAINER} ! -i docker0 -o docker0 -p tcp --dport {INSIDE} -j ACCEPT
-A FORWARD -i docker0 -j ACCEPT
-A DOCKER-USER -j RETURN
COMMIT
"""
# No systemd runs here. The command waits in a file until `Network.elapse` runs it.
SYSTEMD_RUN = """#!/bin/sh
while [ "${1#--}" != "$1" ]; do shift; done
echo "$@" >"$TIMER"
"""
SYSTEMCTL = """#!/bin/sh
case $1 in
    stop) : >"$TIMER" ;;
    is-active) [ -s "$TIMER" ] ;;
esac
"""


class Network:
    """Hosts by name, each with its own kernel tables."""

    def __init__(self, folder: Path) -> None:
        self._mark = secrets.token_hex(3)
        self._folder = folder
        self._listening: list[socket.socket] = []

    def make(self) -> None:
        """Connect all hosts with a switch, and the container with the agent."""
        lines = [f"netns add {self.name(host)}" for host in ("switch", "container", *HOSTS)]
        lines += [f"-n {self.name('switch')} link add lan type bridge", f"-n {self.name('switch')} link set lan up"]
        for host, address in HOSTS.items():
            lines += self._cable(host, UPLINK.get(host, "eth0"), f"{address}/24", "switch", host, "lan")
        agent = f"-n {self.name('agent')}"
        lines += [f"{agent} link add docker0 type bridge", f"{agent} addr add {BRIDGE}/16 dev docker0"]
        lines += [f"{agent} link set docker0 up", f"{agent} addr add {NAMES}/32 dev lo"]
        lines += self._cable("container", "eth0", f"{CONTAINER}/16", "agent", "veth0", "docker0")
        lines.append(f"-n {self.name('container')} route add default via {BRIDGE}")
        lines.append(f"-n {self.name('stranger')} addr add {METADATA}/32 dev lo")
        lines.append(f"{agent} route add {METADATA} via {HOSTS['stranger']}")
        script = "\n".join(f"ip {line}" for line in lines)
        subprocess.run(["sh", "-ec", script], check=True)
        self.run("agent", "sysctl -qw net.ipv4.ip_forward=1; iptables-restore --wait", stdin=DOCKER)

    def _cable(self, host: str, device: str, address: str, other: str, port: str, bridge: str) -> list[str]:
        here, there = self.name(host), self.name(other)
        return [
            f"-n {here} link set lo up",
            f"link add {device} netns {here} type veth peer name {port} netns {there}",
            f"-n {here} addr add {address} dev {device}",
            f"-n {here} link set {device} up",
            f"-n {there} link set {port} master {bridge} up",
        ]

    def name(self, host: str) -> str:
        return f"utopia-{self._mark}-{host}"

    def run(self, host: str, command: str, stdin: str = "", *, check: bool = True) -> subprocess.CompletedProcess[str]:
        words = ["ip", "netns", "exec", self.name(host), "sh", "-ec", command]
        return subprocess.run(words, input=stdin, capture_output=True, text=True, check=check)

    def listen(self, host: str, *ports: int, address: str = "") -> None:
        """Accept connections: the kernel does it, nobody needs to call accept()."""
        for port in ports:
            made = self._socket(host)
            made.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            made.bind((address, port))
            made.listen(100)
            self._listening.append(made)

    def reaches(self, host: str, address: str, port: int) -> bool:
        """Return whether a connection can be opened."""
        made = self.connect(host, address, port)
        if made is not None:
            made.close()
        return made is not None

    def connect(self, host: str, address: str, port: int) -> socket.socket | None:
        """Return an open connection, or None if it is refused. Silence fails the test."""
        made = self._socket(host)
        made.settimeout(30)
        try:
            made.connect((address, port))
        except OSError as error:
            made.close()
            if isinstance(error, ConnectionRefusedError):
                return None
            raise
        return made

    def _socket(self, host: str, kind: int = socket.SOCK_STREAM) -> socket.socket:
        """Return a socket of the host's namespace. A thread of its own enters it, and ends."""
        found: list[socket.socket] = []

        def make() -> None:
            with Path(f"/run/netns/{self.name(host)}").open() as namespace:
                if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0):
                    raise OSError(ctypes.get_errno(), f"the network of {host} cannot be entered")
            found.append(socket.socket(type=kind))

        thread = threading.Thread(target=make)
        thread.start()
        thread.join()
        return found[0]

    def control(self, host: str, command: str, *, check: bool = True) -> subprocess.CompletedProcess[str]:
        """Run the node's own program, with paths of its own and a timer that waits for `elapse`."""
        home = self._folder / host
        if not home.exists():
            (home / "bin").mkdir(parents=True)
            source = (paths.SALT / "firewall/files/firewall").read_text()
            for path in ("/etc/utopia", "/var/lib/utopia", "/run/utopia", "/etc/ssh"):
                source = source.replace(f"={path}", f"={home}{path}")
                (home / path.lstrip("/")).mkdir(parents=True)
            for name, text in {"firewall": source, "systemd-run": SYSTEMD_RUN, "systemctl": SYSTEMCTL}.items():
                (home / "bin" / name).write_text(text)
                (home / "bin" / name).chmod(0o755)
            self.file(host, "/var/lib/utopia/firewall").mkdir()
            self.file(host, "/var/lib/utopia/firewall/new").touch()
            self.write(host, of_node(GOLDEN / "nodes", GOLDEN_OF[host])["/etc/utopia/firewall.nft"])
        return self.run(host, f"{self._environment(host)}; {home}/bin/firewall {command}", check=check)

    def elapse(self, host: str) -> None:
        """Let the minute pass after which a node takes its old rules back."""
        self.run(host, f'{self._environment(host)}; command=$(cat "$TIMER"); : >"$TIMER"; $command')

    def _environment(self, host: str) -> str:
        home = self._folder / host
        return f"export TIMER={home}/timer PATH={home}/bin:$PATH"

    def file(self, host: str, path: str) -> Path:
        """Return where the node's program finds this file."""
        return self._folder / host / path.lstrip("/")

    def written(self, host: str) -> str:
        return (self._folder / host / "etc/utopia/firewall.nft").read_text()

    def write(self, host: str, rules: str) -> None:
        """Write new rules, as Salt does."""
        (self._folder / host / "etc/utopia/firewall.nft").write_text(rules)

    def remove(self) -> None:
        for made in self._listening:
            made.close()
        for host in ("switch", "container", *HOSTS):
            subprocess.run(["ip", "netns", "del", self.name(host)], check=False)
