"""Describe the two members of a database with a standby. Pure."""

from __future__ import annotations

from dataclasses import dataclass

from services.console.explain.problem import Problem
from services.console.records.documents import Json
from utopia_lib.base.sizes import byte_size
from utopia_lib.model.databases import pair

PRIMARY, STANDBY, BEHIND = "primary", "standby", "behind"  # as in services/database/pair/patroni.py


@dataclass(frozen=True, slots=True)
class Member:
    """`trouble`: in words, why it has no role. `is_lost`: its host or its folder is gone."""

    app: str
    host: str = ""
    role: str = ""
    trouble: str = "it is not deployed yet"
    is_lost: bool = False


@dataclass(frozen=True, slots=True)
class Pair:
    """`primary` has that role, unless no member has. `lag`: the bytes that a connected standby lacks."""

    primary: Member
    standby: Member
    lag: float | None = None

    @property
    def is_whole(self) -> bool:
        """Return whether the standby could take over now."""
        return (self.primary.role, self.standby.role) == (PRIMARY, STANDBY) and self.lag is not None

    @property
    def lack(self) -> str:
        """Return why a primary has no standby, or an empty text."""
        if self.is_whole or self.primary.role != PRIMARY:
            return ""
        if self.standby.role == BEHIND and self.lag is not None:
            return f"no standby: the copy on {self.standby.host} catches up, {byte_size(int(self.lag))} behind"
        return f"no standby: {self.standby.trouble}"

    @property
    def text(self) -> str:
        """Return both members in one line."""
        if self.primary.role != PRIMARY:
            return "no primary is known"
        whole = f"standby on {self.standby.host}, {byte_size(int(self.lag or 0))} behind"
        return f"primary on {self.primary.host}, {self.lack or whole}"

    def document(self) -> Json:
        """Return it for the API."""
        has_primary = self.primary.role == PRIMARY
        return {
            "primary": {"app": self.primary.app, "host": self.primary.host} if has_primary else None,
            "standby": {"app": self.standby.app, "host": self.standby.host, "lag": self.lag} if has_primary else None,
            "synchronous": self.is_whole,
            "text": self.text,
        }


def without_standby(found: Pair) -> Problem:
    """Explain a primary that serves alone."""
    name, standby = pair.first(found.primary.app), found.standby
    logs = f"utopia logs -a {standby.app}    shows what the standby does"
    return Problem(
        f"The database {name} serves on {found.primary.host}, but has {found.lack}.",
        lines=["A standby rejoins by itself. If its host stays away for 10 minutes, another host gets a new one."],
        next=[f"ask an operator about {standby.host}; the database needs no restore" if standby.is_lost else logs],
    )


def without_primary(found: Pair) -> Problem:
    """Explain a pair that takes no writes."""
    name, members = pair.first(found.primary.app), (found.primary, found.standby)
    return Problem(
        f"The database {name} has no primary.",
        facts=[(each.host or each.app, each.trouble) for each in members],
        lines=["A synchronous standby takes over within 30 s. A copy that may lack rows waits for the other member."],
        next=[
            "wait, or ask an operator about the hosts and the failover store",
            *(f"utopia logs -a {each.app}" for each in members if each.host),
            f"utopia database switch {name} --force HOST    only if the other member is lost for good",
            f"utopia database restore {name} --at latest --to HOST    only if both are",
        ],
    )
