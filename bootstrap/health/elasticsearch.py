"""Check Elasticsearch: query every member about its cluster, over verified TLS."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from functools import partial
from pathlib import Path

from bootstrap.health.mesos import read
from bootstrap.health.model import Health, State, View
from bootstrap.health.net import Login, UnansweredError, gather, get
from bootstrap.topology.config import env_option
from bootstrap.topology.model import Node
from utopia_lib.readers import index
from utopia_lib.readers.index import Disks

ROLE = "elasticsearch"
SECRET = "elasticsearch-operator"  # noqa: S105 - its name
_STATES: Mapping[str, State] = {"green": "ok", "yellow": "degraded", "red": "failed"}


@dataclass(frozen=True, slots=True)
class Member(index.Health):
    """The answer of one member about its cluster. `why`: the reason if there is no answer."""

    why: str = ""


def ask(address: str, port: int, login: Login, ca: Path, *, seconds: float) -> Member:
    """Query one member."""
    try:
        answer = get(address, port, f"{index.HEALTH}?timeout=1s", login=login, ca=ca, seconds=seconds)
        if answer.status != 200:
            return Member(why=f"answers {answer.status}: it is in no cluster that has a master")
        return Member(**asdict(index.health(answer.json())))
    except UnansweredError as error:
        return Member(why=str(error))


def ask_disks(address: str, port: int, login: Login, ca: Path, *, seconds: float) -> Disks | None:
    """Query one member about all disks. Return None if it does not answer: its own row has the reason."""
    try:
        return index.disks(*(read(address, port, path, login, ca=ca, seconds=seconds) for path in index.DISKS))
    except UnansweredError:
        return None


def check(view: View) -> list[Health]:
    """Check every member, and the cluster as a whole."""
    login = view.logins.get(SECRET)
    if login is None or not view.ca.exists():
        return [Health(ROLE, "", "failed", "no operator's login yet: this environment is not set up", view.converge)]
    nodes = view.cluster.with_role(ROLE)
    port = view.cluster.port(ROLE, "http")
    jobs: dict[tuple[str, str], Callable[[], Member | Disks | None]] = {}
    for node in nodes:
        jobs["member", node.name] = partial(ask, str(node.address), port, login, view.ca, seconds=view.seconds)
        jobs["disks", node.name] = partial(ask_disks, str(node.address), port, login, view.ca, seconds=view.seconds)
    answers = gather(jobs, view.seconds + 0.3)
    by_name = {node.name: _member(answers["member", node.name]) for node in nodes}
    disks = next((answer for answer in answers.values() if isinstance(answer, Disks)), None)
    members = [_judge(view, node, by_name[node.name], len(nodes)) for node in nodes]
    found = [*members, _whole(view, by_name, disks)]
    missing = tuple(name for name, member in by_name.items() if member.why)
    sizes = {member.nodes for member in by_name.values() if not member.why}
    if sizes in ({len(nodes)}, {len(nodes) - len(missing)}):  # otherwise, it is unknown which members they have
        view.witness("Elasticsearch", missing, has_them=sizes == {len(nodes)})
        found = [replace(each, follows=missing) if each.state == "degraded" else each for each in found]
    return [*found, *_room(view, disks, nodes)]


def _member(answer: Member | Disks | None) -> Member:
    return answer if isinstance(answer, Member) else Member(why="does not answer in time")


def _judge(view: View, node: Node, member: Member, members: int) -> Health:
    if member.why:
        return Health(ROLE, node.name, "failed", member.why, view.journal(node.name, view.unit(ROLE)))
    if member.nodes < members:
        text = f"sees {member.nodes} of {members} members"
        return Health(ROLE, node.name, "degraded", text, view.journal(node.name, view.unit(ROLE)))
    return Health(ROLE, node.name, "ok", f"one of {member.nodes} members")


def _whole(view: View, by_name: Mapping[str, Member], disks: Disks | None) -> Health:
    answering = [member for member in by_name.values() if not member.why]
    if not answering:
        return Health(ROLE, "", "failed", "no member answers for a cluster", view.converge)
    worst = min(answering, key=lambda member: ("red", "yellow", "green").index(member.status))
    state = _STATES[worst.status] if len(answering) == len(by_name) else "degraded"
    colour = "only" if worst.status == "green" and state != "ok" else f"{worst.status},"  # it is about shards alone
    text = f"{colour} {len(answering)} of {len(by_name)} members answer"
    if worst.unassigned:
        text += f", {worst.unassigned} copies of shards have no place"
    if disks and disks.used:
        node, percent = max(disks.used.items(), key=lambda each: each[1])
        text += f"; fullest disk {percent}% ({node}), watermarks {', '.join(disks.marks)}"
    return Health(ROLE, "", state, text, "" if state == "ok" else view.converge)


def _room(view: View, disks: Disks | None, nodes: Sequence[Node]) -> list[Health]:
    """Return the disk problems: disks above a watermark, and indices that are closed to writers."""
    if disks is None or disks.status not in ("yellow", "red"):
        return []
    text = disks.symptom
    if disks.closed:
        text = f"{disks.closed} indices are read-only; {text}"
    next_step = f"bootstrap ssh --env {env_option(view.cluster)} {nodes[0].name} -- elasticsearch-retention --dry-run"
    return [Health(ROLE, "", "failed" if disks.closed else "degraded", text, next_step)]
