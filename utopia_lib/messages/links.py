"""Define what the scheduler and an agent exchange about calls between applications.

The agent posts a `Report` to PATH. The answer is its `Feed` (200) as soon as that has another revision than the
report, or 204 after WAIT_SECONDS. The next report follows when the feed is in force, and so confirms it.
Applications have their ids, such as /shop/db. Readers ignore keys of later releases.
"""

from __future__ import annotations

import hashlib
import hmac
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv4Network
from typing import Any, TypeVar

import orjson

PATH = "/v2/links"
WAIT_SECONDS = 20.0
LABEL = "utopia.links"  # of a container
NETWORK = IPv4Network("169.254.64.0/19")  # each container has its own meaning for these addresses
_SCHEME = "Agent"
_T = TypeVar("_T")


@dataclass(frozen=True, slots=True)
class Task:
    """An instance or a run on the agent, from its launch until it has ended.

    `uses` never changes, not even its order: the position gives the address in the container's hosts file.
    `denied`: those of `uses` that belong to another team, and do not name this application under `callers`.
    `confined`: it belongs to a preview, so the environment is closed for it.
    """

    app: str
    uses: tuple[str, ...] = ()
    denied: tuple[str, ...] = ()
    confined: bool = False

    def addresses(self) -> dict[str, str]:
        """Return address -> used application."""
        return dict(zip(map(str, NETWORK.hosts()), self.uses, strict=False))


@dataclass(frozen=True, slots=True)
class Instance:
    """An instance that takes new connections. `address`: of its agent. `ports`: (what callers dial, host port)."""

    task: str
    address: str
    ports: tuple[tuple[int, int], ...]


@dataclass(frozen=True, slots=True)
class Pair:
    """The instances of both members of a database with a standby. They need each other before they are healthy."""

    own: tuple[Instance, ...] = ()
    other: tuple[Instance, ...] = ()


@dataclass(frozen=True, slots=True)
class Target:
    """A used application. `edge_ports`: its `tcp` ports, which its callers may also reach at the edges.

    `through_edges`: dialled ports that need the work of an edge. They lead there while the environment is open.
    With `pair`, calls lead to the member that the agent finds to be the primary.
    """

    instances: tuple[Instance, ...] = ()
    edge_ports: tuple[int, ...] = ()
    through_edges: tuple[int, ...] = ()
    pair: Pair | None = None


@dataclass(frozen=True, slots=True)
class Feed:
    """The tasks of one agent by id, and the applications that they use. No two contents have the same `revision`."""

    revision: str = ""
    tasks: Mapping[str, Task] = field(default_factory=dict)
    targets: Mapping[str, Target] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Refusal:
    """Calls of the application `caller` that were refused, or that closing would refuse if not `enforced`.

    `way`: name, edge (a `tcp` port), host (a host port) or container (its address). `target` is empty if only the
    scheduler can find it, by `address` and `port`. `count` is a total, and `last` is in seconds since 1970.
    """

    caller: str
    target: str
    way: str
    address: str
    port: int
    protocol: str
    enforced: bool
    count: int
    last: int


@dataclass(frozen=True, slots=True)
class Report:
    """The state of one agent. It replaces the report before it. `revision`: of the feed in force, or empty."""

    revision: str = ""
    closed: bool = False
    refusals: tuple[Refusal, ...] = ()


def encode(message: Feed | Report) -> bytes:
    """Return the body of a request or an answer."""
    return orjson.dumps(message)


def parse_feed(document: Any) -> Feed:
    """Return the feed in a body. Raise ValueError."""
    try:
        tasks = {
            name: Task(_a(str, each["app"]), _texts(each["uses"]), _texts(each["denied"]), bool(each.get("confined")))
            for name, each in document["tasks"].items()
        }
        targets = {name: _target(each) for name, each in document["targets"].items()}
        return Feed(_a(str, document["revision"]), tasks, targets)
    except (KeyError, TypeError, AttributeError) as error:
        raise ValueError(f"A feed needs revision, tasks and targets ({error!r}).") from error


def parse_report(document: Any) -> Report:
    """Return the report in a body. Raise ValueError."""
    try:
        refusals = tuple(map(_refusal, _a(list, document["refusals"])))
        return Report(_a(str, document["revision"]), _a(bool, document["closed"]), refusals)
    except (KeyError, TypeError) as error:
        raise ValueError(f"A report needs revision, closed and refusals ({error!r}).") from error


def mac_of(task_id: str) -> str:
    """Return the hardware address of a task's container. The rules know it before the container exists."""
    digest = hashlib.sha256(task_id.encode()).digest()
    return bytes([digest[0] & 0xFC | 0x02, *digest[1:6]]).hex(":")  # unicast, locally administered


def parameter(task_id: str, task: Task, names: Mapping[str, str]) -> tuple[str, str]:
    """Return the Docker parameter from which the executor links a container. Older executors ignore it.

    `names`: host name -> used application.
    """
    addresses = {used: address for address, used in task.addresses().items()}
    hosts = {name: addresses[used] for name, used in names.items() if used in addresses}
    link = {"mac": mac_of(task_id), "hosts": hosts, **({"confined": True} if task.confined else {})}
    return "label", f"{LABEL}={orjson.dumps(link).decode()}"


def authorization(agent: str, keys: Iterable[bytes]) -> str:
    """Return the header with which an agent proves its name. `keys`: its own, which the header does not reveal."""
    return " ".join([_SCHEME, agent, *map(_token, keys)])


def claimed_agent(header: str) -> str:
    """Return the unchecked name in an `Authorization` header, or "" if it is not that of an agent."""
    match header.split():
        case [scheme, agent, *_] if scheme == _SCHEME and header.isascii():
            return agent
    return ""


def is_proven(header: str, keys: Iterable[bytes]) -> bool:
    """Return whether the header comes from one of these keys of the claimed agent."""
    given = header.split()[2:] if claimed_agent(header) else []
    return any(hmac.compare_digest(token, each) for token in map(_token, keys) for each in given)


def _token(key: bytes) -> str:
    return hmac.digest(key, b"utopia links", "sha256").hex()


def _target(document: Any) -> Target:
    ports = (tuple(map(_port, document[key])) for key in ("edge_ports", "through_edges"))
    pair = Pair(_instances(both["own"]), _instances(both["other"])) if (both := document.get("pair")) else None
    return Target(_instances(document["instances"]), next(ports), next(ports), pair)


def _instances(documents: Any) -> tuple[Instance, ...]:
    return tuple(
        Instance(
            _a(str, each["task"]),
            str(IPv4Address(_a(str, each["address"]))),
            tuple((_port(dialled), _port(host)) for dialled, host in each["ports"]),
        )
        for each in documents
    )


def _refusal(each: Any) -> Refusal:
    caller, target, way, address = (_a(str, each[key]) for key in ("caller", "target", "way", "address"))
    port, count, last = (_a(int, each[key]) for key in ("port", "count", "last"))
    protocol, enforced = _a(str, each["protocol"]), _a(bool, each["enforced"])
    return Refusal(caller, target, way, address, port, protocol, enforced, count, last)


def _texts(value: Any) -> tuple[str, ...]:
    return tuple(_a(str, each) for each in _a(list, value))


def _port(value: Any) -> int:
    if not 0 <= (port := _a(int, value)) <= 65535:
        raise ValueError(f"{port} is not a port")
    return port


def _a(kind: type[_T], value: Any) -> _T:
    if type(value) is not kind:
        raise TypeError(f"expected {kind.__name__}, found {type(value).__name__}")
    return value
