"""Probe a member. A standby takes no commits, and the primary also reports how far its standby is."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from ..health.postgres import PostgresProbe
from ..health.postgres_session import opened
from ..health.probe import Sample
from .member import Member
from .patroni import BEHIND, PRIMARY, STANDBY, STARTING
from .server import ROLE

_LAG = f"""SELECT greatest(0, pg_current_wal_flush_lsn() - flush_lsn) FROM pg_stat_replication
WHERE usename = '{ROLE}' AND flush_lsn IS NOT NULL AND application_name <> 'pg_basebackup'"""  # noqa: S608 - a constant


class MemberProbe(PostgresProbe):
    """See Probe."""

    def __init__(self, password: str, member: Member) -> None:
        super().__init__(password)
        self._member, self.due = member, member.changed

    def facts(self) -> dict[str, object]:
        running = self._member.patroni
        return {"role": running.role if running else STARTING, "timeline": running.timeline if running else 0}

    def sample(self) -> Sample:
        found = super().sample()
        if self.facts()["role"] != PRIMARY:
            return found
        with opened() as session:
            return replace(found, lag=next((int(lag) for [lag] in session.rows(_LAG)), None))

    def commit(self) -> None:
        if self.facts()["role"] in (STANDBY, BEHIND):
            self.connect()
        else:
            super().commit()

    def _include_protection(self, _settings: Path, /) -> None:
        """Leave Patroni's file alone. It includes ours, which has the line."""
