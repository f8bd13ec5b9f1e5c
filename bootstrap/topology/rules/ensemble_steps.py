"""Limit how far the ZooKeeper ensemble may change at once, because only its old members have the data.

While these are in the topology, `bootstrap cluster` divides every change into such steps.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator

from bootstrap.base import paths
from bootstrap.base.events import amount
from bootstrap.topology.draft import Draft
from bootstrap.topology.finding import FileFinding

ZOOKEEPER = "zookeeper"


def grown(draft: Draft) -> Iterator[FileFinding]:
    """Report more than one new member, and new members that are a majority: they start empty."""
    if not draft.complete or _lists_all_members(draft):
        return
    now = [name for _, name in draft.with_role(ZOOKEEPER)]
    new = [(entry, name) for entry, name in draft.with_role(ZOOKEEPER) if name not in draft.members]
    if _may_join(len(new), len(now)):
        return
    entry, _ = new[0]
    names = ", ".join(name for _, name in new)
    yield draft.finding(
        draft.gives(entry, ZOOKEEPER)[0],
        names,
        f"{len(new)} of {amount(len(now), 'member')} would be new, and start without data: "
        f"{_threat(len(new), len(now))}. At the last run there {_were(draft.members)}",
        _fix(draft),
    )


def shrunk(draft: Draft) -> Iterator[FileFinding]:
    """Report a change that removes the majority."""
    if not draft.complete or _lists_all_members(draft):
        return
    now = {name for _, name in draft.with_role(ZOOKEEPER)}
    gone = [name for name in draft.members if name not in now]
    if not now or len(gone) < _majority(len(draft.members)):
        return
    yield draft.finding(
        ("nodes",),
        ", ".join(gone),
        f"{len(gone)} of {amount(len(draft.members), 'member')} would leave at once: what they alone have agreed on "
        "would be lost, and while they run they are a majority of their own",
        _fix(draft),
    )


def is_a_step(draft: Draft, count: int) -> bool:
    """Return whether `count` members are one more, one less, or as many as after the last run."""
    return bool(draft.members) and abs(count - len(draft.members)) <= 1


def is_one_step(old: Collection[str], new: Collection[str]) -> bool:
    """Return whether the members may change like this at once."""
    joining, gone = set(new) - set(old), set(old) - set(new)
    return not old or not new or (_may_join(len(joining), len(new)) and len(gone) < _majority(len(old)))


def _may_join(joining: int, count: int) -> bool:
    return joining < min(2, _majority(count))


def _lists_all_members(draft: Draft) -> bool:
    return {name for entry in draft.entries for name in entry.names}.issuperset(draft.members)


def _fix(draft: Draft) -> str:
    return (
        "keep the old nodes in the file, without the role, until bootstrap cluster has moved it "
        f"({paths.doc('operate/nodes.md')}); if their data is gone for good, remove {draft.members_in}"
    )


def _majority(count: int) -> int:
    return count // 2 + 1


def _threat(new: int, count: int) -> str:
    if new >= _majority(count):
        return "they are a majority, and would agree on an empty tree"
    return "with one that lags behind they are a majority, and what the others agreed on is lost"


def _were(names: tuple[str, ...]) -> str:
    return f"{'was' if len(names) == 1 else 'were'} {', '.join(names)}"
