"""Define the facts that probe.py reads on a node. The defaults are those of a healthy machine."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from operator import itemgetter
from typing import Any

from bootstrap.preflight.cgroups import Cgroups

GIB, MIB = 1 << 30, 1 << 20


@dataclass(frozen=True, slots=True)
class Place:
    """A path and its file system. `entries`: the content of the folder. Sizes in bytes."""

    exists: bool = False
    mount: str = "/"
    device: str = "8:1"
    type: str = "ext4"
    options: tuple[str, ...] = ("rw", "relatime")
    free: int = 1 << 42
    total: int = 1 << 43
    entries: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Listener:
    """A listening socket, and its process ("" = unknown)."""

    port: int
    protocol: str = "tcp"
    process: str = ""
    pid: int = 0
    loopback: bool = False

    @property
    def holder(self) -> str:
        """Return the process as messages name it."""
        return f"{self.process} (process {self.pid})" if self.process else "a process of the kernel or of another user"


@dataclass(frozen=True, slots=True)
class Owner:
    """What the host's owner has set up (owner_probe.py). `settings`: kind, file, key and value of each.

    `daemon`: Docker's settings, which may have passwords; None if they cannot be read. `engine`: {} unless it runs.
    """

    files: Sequence[str] = ()
    units: Sequence[str] = ()
    settings: Sequence[Sequence[str]] = ()
    routed: Sequence[str] = ()
    updates: str = ""
    daemon: Mapping[str, Any] | None = field(default_factory=dict, repr=False)
    engine: Mapping[str, Any] = field(default_factory=dict)
    packaged_syslog: bool = False  # whether all files of rsyslog are as their packages have them


@dataclass(frozen=True, slots=True)
class NodeFacts:
    """The facts of one node. `clock`: earliest and latest possible offset to the operator's machine, in seconds.

    It listened on the ports `bound` since the time `since`, and tried to reach others until `tried_until`.
    `heard`: UDP port that it listened on -> the addresses that reached it.
    """

    distribution: str = "debian"
    version: str = "12"
    system_name: str = "Debian GNU/Linux 12 (bookworm)"
    machine: str = "x86_64"
    init: str = "systemd"
    python: str = "3.11.2"
    machine_id: str = ""
    boot_id: str = ""
    cgroups: Cgroups = field(default_factory=Cgroups)
    memory: int = 1 << 42
    swap: int = 0
    open_files: int = -1  # -1: no limit
    map_count: int = 262144
    places: Mapping[str, Place] = field(default_factory=dict)
    listening: tuple[Listener, ...] = ()
    noteworthy: frozenset[str] = frozenset()
    addresses: frozenset[str] = frozenset()
    hostname: str = ""
    forward: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    reverse: tuple[str, ...] = ()
    modules: Mapping[str, bool] = field(default_factory=dict)
    packages: Mapping[str, str] = field(default_factory=dict)
    docker: str = ""
    runc: str = ""
    trusted_master: str = ""
    bound: frozenset[int] = frozenset()
    since: float = 0.0
    tried_until: float = 1.0
    reached: Mapping[str, str] = field(default_factory=dict)
    heard: Mapping[str, Sequence[str]] = field(default_factory=dict)
    failed: Mapping[str, str] = field(default_factory=dict)
    clock: tuple[float, float] = (0.0, 0.0)
    owner: Owner = field(default_factory=Owner)
    container: str = ""  # systemd's name of the engine, such as docker or lxc


def read(document: Mapping[str, Any], clock: tuple[float, float]) -> NodeFacts:
    """Read the probe's JSON. Facts that could not be read keep their default; a rule reports them."""
    found: dict[str, Any] = {"failed": document.get("failed", {}), "clock": clock}
    for part, fields in _PARTS.items():
        values = document.get(part)
        if values is not None:
            found |= {name: make(values) for name, make in fields.items()}
    return NodeFacts(**found)


def _places(values: Mapping[str, Any]) -> dict[str, Place]:
    return {
        path: Place(**{**row, "options": tuple(row["options"]), "entries": tuple(row["entries"])})
        for path, row in values.items()
    }


def _listeners(rows: Any) -> tuple[Listener, ...]:
    return tuple(
        Listener(row["port"], row["protocol"], row["process"], row["pid"], bool(row["loopback"])) for row in rows
    )


_PARTS: Mapping[str, Mapping[str, Any]] = {
    "system": {
        "distribution": itemgetter("id"),
        "version": itemgetter("version"),
        "system_name": itemgetter("name"),
        "machine": itemgetter("machine"),
        "init": itemgetter("init"),
        "container": lambda values: values.get("container", ""),
        "python": itemgetter("python"),
        "machine_id": itemgetter("machine_id"),
        "boot_id": itemgetter("boot_id"),
    },
    "cgroups": {"cgroups": Cgroups.of},
    "memory": {"memory": itemgetter("total"), "swap": itemgetter("swap")},
    "limits": {"open_files": itemgetter("open_files"), "map_count": itemgetter("map_count")},
    "paths": {"places": _places},
    "listening": {"listening": _listeners},
    "noteworthy": {"noteworthy": frozenset},
    "addresses": {"addresses": frozenset},
    "names": {
        "hostname": itemgetter("hostname"),
        "forward": lambda values: {name: tuple(found) for name, found in values["forward"].items()},
        "reverse": lambda values: tuple(values["reverse"]),
    },
    "modules": {"modules": dict},
    "packages": {"packages": dict},
    "docker": {"docker": str},
    "runc": {"runc": str},
    "trusted_master": {"trusted_master": str},
    "own": {
        "bound": lambda values: frozenset(values["bound"]),
        "since": itemgetter("since"),
        "tried_until": itemgetter("tried_until"),
    },
    "owner": {"owner": lambda values: Owner(**values)},
    "reached": {"reached": dict},
    "heard": {"heard": dict},
}
