"""Keep the rules that ZooKeeper has lost, or that a restore has taken back. Pure.

A rule that someone removes disappears from a tree that stays the same. After a loss or a restore it is another tree.
"""

from __future__ import annotations

import logging
import math
import time
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

from services.router.rules.codec import Rule

log = logging.getLogger(__name__)


@dataclass(frozen=True, slots=True)
class Tree:
    """`id` changes when the rules' node is created again, and with each restore. `unused`: it never had a rule."""

    id: str
    unused: bool = False
    restored: bool = False
    loading: bool = False


@dataclass
class Memory:
    """What the state file has: the id of the last tree, and the applications whose rules come from an earlier one."""

    tree: str = ""
    apps: list[str] = field(default_factory=list)


class Kept:
    """`rules` are the rules to serve: those of ZooKeeper, and the kept ones."""

    def __init__(self, rules: Mapping[str, Rule], memory: Memory) -> None:
        self.rules = dict(rules)
        self._id = memory.tree
        self._kept = {app: rules[app] for app in memory.apps if app in rules}
        self._stored: Mapping[str, Rule] | None = None  # as last read from this tree, while it was complete
        self._restored = False
        self._since = math.inf  # monotonic: this tree is known to be complete

    @property
    def memory(self) -> Memory:
        """Return what a restart needs."""
        return Memory(self._id, sorted(self._kept))

    def follow(self, tree: Tree, stored: Mapping[str, Rule]) -> None:
        """Take over what was read from a tree."""
        is_another = tree.id != self._id if self._id else tree.unused  # older releases have saved no id
        if is_another or tree.loading:
            if tree.id != self._id and self.rules:
                log.warning("ZooKeeper has lost its data, or is restored: keeping %d rules", len(self.rules))
            self._kept, self._stored, self._since = dict(self.rules), None, math.inf
        self._id, self._restored = tree.id, tree.restored
        if tree.loading:
            return
        # People have written all rules of an empty tree, and those that change in a restored one.
        before = (stored if self._stored is None else self._stored) if tree.restored else {}
        self._kept = {app: rule for app, rule in self._kept.items() if stored.get(app) == before.get(app)}
        self._stored, self._since = stored, min(self._since, time.monotonic())
        self._merge()

    def review(self, asked_at: float, apps: Collection[str], newer: Collection[str]) -> None:
        """Drop the rules that are no longer needed, by an answer of the scheduler. `asked_at` is monotonic.

        `newer`: the applications with tasks that the store does not know. They keep their rules until those tasks end.
        Without a restore, every application does.
        """
        if asked_at > self._since and self._kept:
            needed = newer if self._restored else apps
            self._kept = {app: rule for app, rule in self._kept.items() if app in needed}
            self._merge()

    def forget(self, app: str) -> bool:
        """Drop the kept rule of an application. Return whether it had one."""
        had = self._kept.pop(app, None) is not None
        self._merge()
        return had

    def _merge(self) -> None:
        if self._stored is not None:
            self.rules = dict(sorted({**self._stored, **self._kept}.items()))
