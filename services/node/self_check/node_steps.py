# managed by Salt - edit services/node/self_check/node_steps.py
"""Check what other tools of a host overwrite on any node: its packet filter, its names and its name servers."""

import http.client
import json
import os
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path

ERRORS = (OSError, ValueError, http.client.HTTPException, subprocess.SubprocessError)
SLOWNESS = int(os.environ.get("UTOPIA_SLOWNESS", "1"))  # see services/node/start_limits/generator.py
_LONGEST = 400  # characters of a reason
_DNS_PORT, _REFUSED = 53, 5


@dataclass(frozen=True)
class Settings:
    """The names are those of the JSON file. Only agents have `image` and `archive`. `registry`: HOST:PORT."""

    name: str
    address: str
    domain: str
    port: int
    container_port: int
    edges: list[str]
    filtered: bool
    registry: str = ""
    image: str = ""
    archive: str = ""
    root: str = "/"
    encrypted: bool = False
    registries: list[str] = field(default_factory=list)  # their addresses, if there are two

    @classmethod
    def read(cls, path: str) -> "Settings":
        """Return the settings in a file."""
        return cls(**json.loads(Path(path).read_bytes()))

    def path(self, name: str) -> Path:
        """Return a file of the node."""
        return Path(self.root, name.lstrip("/"))


class UnprovenError(Exception):
    """A step cannot be done, and the cause is not on this node."""


@dataclass
class Findings:
    """Reasons by the name of their step."""

    problems: dict[str, str] = field(default_factory=dict)
    unproven: dict[str, str] = field(default_factory=dict)
    encrypted: bool = False

    @contextmanager
    def step(self, name: str, failure: str) -> Iterator[None]:
        """Record an error inside the context as the result of a step. `failure` comes before its text."""
        try:
            yield
        except UnprovenError as error:
            self.unproven[name] = str(error)
        except ERRORS as error:
            self.problems[name] = " ".join(f"{failure}: {error}".split())[:_LONGEST]


def run(settings: Settings, found: Findings) -> None:
    """Do the steps of every node."""
    if settings.filtered:
        with found.step("filter", "its packet filter is off"):
            call(settings.path("/usr/lib/utopia/firewall"), "present")
    if settings.encrypted:
        with found.step("encryption", "its encryption does not work"):
            call(settings.path("/usr/lib/utopia/wireguard/control.py"), "check")
            found.encrypted = True
    with found.step("hosts", "its names are wrong"):
        _hosts(settings)
    with found.step("resolver", "/etc/resolv.conf has changed"):
        _resolver(settings)


def stores(settings: Settings) -> dict[str, object]:
    """Return the findings in the records of services/node/store_check."""
    found: dict[str, object] = {}
    for file in settings.path("/var/lib/utopia/stores").glob("*.json"):
        with suppress(ValueError, LookupError, TypeError):  # the next reading writes it again
            record = json.loads(file.read_bytes())
            found[file.stem] = {"damage": record["damage"], "repair": record["repair"]}
    return found


def node_count(settings: Settings) -> int:
    """Return about how many nodes the environment has."""
    return len(_rows(settings.path("/etc/utopia/hosts")))


def call(program: Path, *words: str) -> None:
    """Run a program. Raise OSError with its output if it fails."""
    done = subprocess.run([program, *words], capture_output=True, text=True, timeout=20 * SLOWNESS, check=False)
    if done.returncode:
        raise OSError("; ".join((done.stdout + done.stderr).splitlines()))


def _hosts(settings: Settings) -> None:
    if (name := socket.gethostname()) != settings.name:
        raise ValueError(f"the machine is now called {name}; run `hostnamectl set-hostname {settings.name}` there")
    wanted, found = (_addresses(settings.path(file)) for file in ("/etc/utopia/hosts", "/etc/hosts"))
    if wrong := [name for name in wanted if found.get(name) != wanted[name]]:
        more = f" and {len(wrong) - 1} more names" if wrong[1:] else ""
        raise ValueError(f"/etc/hosts has lost the address of {wrong[0]}{more}")


def _addresses(file: Path) -> dict[str, set[str]]:
    """Return the IPv4 addresses of each name in a hosts file."""
    found: dict[str, set[str]] = {}
    for address, *names in _rows(file):
        for name in names if ":" not in address else ():
            found.setdefault(name.lower(), set()).add(address)
    found.pop("localhost", None)
    return found


def _rows(file: Path) -> list[list[str]]:
    lines = file.read_text(encoding="utf-8", errors="replace").splitlines() if file.exists() else []
    return [words for line in lines if (words := line.partition("#")[0].split())]


def _resolver(settings: Settings) -> None:
    """Fail if silent name servers have replaced working ones. A closed network may have none at all."""
    rows = _rows(settings.path("/etc/resolv.conf"))
    servers = [row[1] for row in rows if row[0] == "nameserver" and row[1:]][:3]  # the C library uses three
    memory = settings.path("/var/lib/node-proof/name-servers")
    before = [row[0] for row in _rows(memory)]
    if servers == before:
        return
    if any(_answers(server, f"{settings.name}.{settings.domain}") for server in servers):
        memory.write_text("\n".join(servers), encoding="utf-8")
    elif before:
        raise OSError(
            f"no name server answers ({', '.join(servers) or 'it has none'}). "
            f"Put `nameserver {before[0]}` back, or remove {memory} if the node needs none"
        )


def _answers(server: str, name: str) -> bool:
    labels = b"".join(bytes([len(label)]) + label for label in name.encode().split(b"."))
    family = socket.AF_INET6 if ":" in server else socket.AF_INET
    with suppress(OSError), socket.socket(family, socket.SOCK_DGRAM) as connection:
        connection.settimeout(1)
        connection.connect((server, _DNS_PORT))
        connection.send(b"up\1\0\0\1" + bytes(6) + labels + b"\0\0\1\0\1")  # one question, for an address
        reply = connection.recv(512)
        return len(reply) > 3 and reply[3] & 0x0F != _REFUSED
    return False
