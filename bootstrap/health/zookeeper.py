"""Check ZooKeeper's members with the command `mntr`."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from bootstrap.health.model import Health, View
from bootstrap.health.net import UnansweredError, ask, gather
from bootstrap.topology.model import Node
from utopia_lib.readers import zookeeper
from utopia_lib.readers.zookeeper import Member

ROLE = "zookeeper"
WAY_OUT = "If a member's disk is full, free space. It then starts by itself"


def ask_member(address: str, port: int, *, seconds: float) -> Member:
    """Query a member that serves. Raise UnansweredError."""
    text = ask(address, port, b"mntr", seconds=seconds)
    if not (member := zookeeper.member(text)).mode:
        raise UnansweredError(_why(text))
    return member


def monitor(address: str, port: int, *, seconds: float) -> dict[str, str]:
    """Return all rows of the answer, for example {"zk_server_state": "leader"}. Raise UnansweredError."""
    return dict(ask_member(address, port, seconds=seconds).values)


def check(view: View) -> list[Health]:
    """Check every member, and the ensemble as a whole."""
    members = view.cluster.with_role(ROLE)
    port = view.cluster.port(ROLE, "client")
    answers = gather({node.name: partial(_member, node, port, view.seconds) for node in members}, view.seconds + 0.2)
    found = [_judge(view, node, answers[node.name] or "does not answer in time", len(members)) for node in members]
    serving = {name: answer for name, answer in answers.items() if isinstance(answer, Member)}
    whole = _ensemble(view, serving, len(members))
    missing = tuple(name for name in answers if name not in serving)
    synced = next((each.synced_followers for each in serving.values() if each.mode == "leader"), None)
    if synced in (len(serving) - 1, len(members) - 1):  # otherwise, it is unknown which followers the leader has
        view.witness("ZooKeeper", missing, has_them=synced == len(members) - 1)
    if whole.state == "degraded" and (synced is None or synced >= len(serving) - 1):
        whole = replace(whole, follows=missing)
    if "refuses connections" in answers.values():
        whole = replace(whole, detail=f"{whole.detail}. {WAY_OUT}")
    return [*found, whole, *(_differing(serving) if len(members) > 1 else [])]


def _differing(serving: dict[str, Member]) -> list[Health]:
    """Warn of members whose checksum did not match a write's. ZooKeeper only counts that, and lets them serve."""
    text = "ZooKeeper's data has differed from the leader's; see docs/operate/incidents.md#zookeepers-members-differ"
    differing = (name for name, member in serving.items() if member.digest_mismatches)
    return [Health(ROLE, name, "firing", text, severity="warning") for name in differing]


def _member(node: Node, port: int, seconds: float) -> Member | str:
    try:
        return ask_member(str(node.address), port, seconds=seconds)
    except UnansweredError as error:
        return str(error)


def _judge(view: View, node: Node, answer: Member | str, members: int) -> Health:
    if isinstance(answer, str):
        return Health(ROLE, node.name, "failed", answer, view.journal(node.name, "zookeeper"))
    if members > 1 and answer.mode == "standalone":
        return Health(ROLE, node.name, "failed", "runs alone, outside the ensemble", view.converge)
    return Health(ROLE, node.name, "ok", answer.mode)


def _ensemble(view: View, serving: dict[str, Member], members: int) -> Health:
    leaders = [name for name, member in serving.items() if member.mode in ("leader", "standalone")]
    if not leaders:
        text = f"no quorum: {len(serving)} of {members} members serve, {members // 2 + 1} are needed"
        if len(serving) > members // 2:
            text = f"no quorum: {len(serving)} of {members} members answer, but none of them leads"
        return Health(ROLE, "", "failed", text, view.converge)
    if len(leaders) > 1:
        return Health(ROLE, "", "failed", f"more than one leader: {', '.join(leaders)}", view.converge)
    text = f"leader {leaders[0]}, {len(serving)} of {members} members serve"
    synced = serving[leaders[0]].synced_followers
    if members > 1 and synced is not None and synced < members - 1:
        return Health(ROLE, "", "degraded", f"{text}, {synced} of {members - 1} followers in step", view.converge)
    return Health(ROLE, "", "ok" if len(serving) == members else "degraded", text, view.converge)


def _why(text: str) -> str:
    if "not currently serving" in text:
        return "runs, but serves nothing: it finds no quorum"
    if "not in the whitelist" in text or "is not executed" in text:
        return "does not allow the word mntr"
    return "does not speak as ZooKeeper does"
