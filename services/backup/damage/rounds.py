"""Decide when the next share of the destination is read. restic assigns each pack to a share by its name. Pure."""

from __future__ import annotations

from dataclasses import dataclass, replace

SHARES, SHARE_SECONDS = 32, 20 * 3600  # a round takes under 27 days, so a month has room for an outage
CATCH_UP_SECONDS, RETRY_SECONDS, LATE_SECONDS = 3600, 4 * 3600, 3 * 86400


@dataclass(frozen=True, slots=True)
class Round:
    """`done`: how many shares were ever read. `due`: the time for the next. `tried`: the start of the last attempt."""

    done: int = 0
    due: float = 0
    tried: float = 0
    problem: str = ""

    @property
    def share(self) -> str:
        """Return the next share, as restic names it."""
        return f"{self.done % SHARES + 1}/{SHARES}"

    def is_due(self, now: float) -> bool:
        """Return whether to read now. A record from the future does not stop it."""
        is_rested = abs(now - self.tried) >= (RETRY_SECONDS if self.problem else CATCH_UP_SECONDS)
        return is_rested and not now < self.due <= now + SHARE_SECONDS

    def is_late(self, now: float) -> bool:
        """Return whether some data has been unread for a month."""
        return 0 < self.due < now - LATE_SECONDS

    def started(self, now: float) -> Round:
        """Return the state during an attempt. After a long pause, one round is enough to catch up."""
        due = max(min(self.due or now, now), now - (SHARES - 1) * SHARE_SECONDS)
        return replace(self, due=due, tried=now, problem="the last read has not finished")

    def finished(self) -> Round:
        """Return the state after the share was read."""
        return replace(self, done=self.done + 1, due=self.due + SHARE_SECONDS, problem="")
