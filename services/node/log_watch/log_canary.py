"""Write a test line with the node's counters of log lines, regularly: log-canary CONFIGURATION.

`bootstrap status` reads that line from the index. The exporter reads counters.json, which works without the index.
"""

import json
import select
import subprocess
import sys
import time
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from services.node.log_watch import canary_access, canary_journal, canary_tasks
from services.node.log_watch.canary_excess import Excess
from services.node.log_watch.canary_rescue import Rescue
from services.node.log_watch.canary_watch import Watch
from utopia_lib.base import atomic
from utopia_lib.service import slowness

_REPORT = "/usr/lib/utopia/log-shipper-report"
_COUNTERS = Path("/run/log-canary/counters.json")
_CHECK_SECONDS = 10
_EVENT_SECONDS = 0.1  # events of this time are handled together
_STUCK_SECONDS = 180 * slowness.FACTOR
_EXCESS_SECONDS = 1.0  # between two checks for the excess of a flood. Watching its folder would wake at each line
_MOST_APPS = 50  # in each list of a test line
_BACKLOG = 1000  # lines. With more, each check writes a test line


@dataclass
class Counters:
    """The numbers since the boot. Times are monotonic. `marks`: how far each source has been counted."""

    dropped: dict[str, int] = field(default_factory=lambda: {"access": 0, "containers": 0, "journal": 0})
    dropped_at: float = 0
    marks: dict[str, int] = field(default_factory=dict)
    waiting: int = 0
    sent: int = 0
    unread_bytes: int = 0
    stuck: bool = False
    moved_at: float = field(default_factory=time.monotonic)
    losers: dict[str, float] = field(default_factory=dict)  # application -> when it last lost lines of containers
    behind: list[str] = field(default_factory=list)  # applications with many unread lines

    def drop(self, source: str, lines: int) -> None:
        """Count lost lines."""
        if lines:
            self.dropped[source] += lines
            self.dropped_at = time.monotonic()

    def take_rescue(self, rescue: Rescue, dropped: int) -> None:
        """Add the state of the containers' logs."""
        self.drop("containers", dropped)
        losers = self.losers | dict.fromkeys(rescue.losers, time.monotonic())
        self.losers = dict(sorted(losers.items(), key=lambda each: each[1])[-_MOST_APPS:])
        self.unread_bytes, self.behind = rescue.unread, sorted(rescue.behind - {""})[:_MOST_APPS]
        rescue.losers.clear()

    def take(self, access: canary_access.Access) -> None:
        """Add the state of the access log. Its counters can start again."""
        for name, total in (("dropped", access.dropped), ("overflow", access.overflow)):
            before, self.marks[name] = self.marks.get(name, 0), total
            self.drop("access", total - before if total >= before else total)
        if access.idle or access.sent != self.sent:
            self.moved_at = time.monotonic()
        self.waiting, self.sent = access.waiting, access.sent
        self.stuck = time.monotonic() - self.moved_at > _STUCK_SECONDS

    def has_backlog(self, last: dict[str, Any]) -> bool:
        """Return whether much waits now, or did in the last test line, which has the shipper's buffer too."""
        waiting: int = max(self.waiting, last.get("waiting", 0))
        return waiting > _BACKLOG or self.behind != last.get("behind", [])

    def line(self, shipper: dict[str, Any]) -> dict[str, Any]:
        """Return the test line, from the shipper's own counters."""
        return shipper | {
            "waiting": shipper.get("waiting", 0) + self.waiting,
            "unread_bytes": self.unread_bytes,
            "dropped": self.dropped,
            "dropped_ago": round(time.monotonic() - self.dropped_at),
            "stuck": self.stuck,
            "behind": self.behind,
            "losers": [{"app": app, "ago": round(time.monotonic() - at)} for app, at in self.losers.items()],
        }


def _write_line(counters: Counters, config: dict[str, Any]) -> dict[str, Any]:
    counters.drop("journal", canary_journal.rotated(Path("/var/log/journal"), Path(config["shipper"]), counters.marks))
    try:
        counters.drop("journal", canary_journal.suppressed(canary_journal.notices(), config["units"], counters.marks))
        shipper = json.loads(subprocess.check_output([_REPORT], timeout=20 * slowness.FACTOR))
    except (OSError, ValueError, subprocess.SubprocessError) as error:  # an exit would close the logs
        shipper = {"canary": True, "error": str(error)}
    line = counters.line(shipper)
    print(json.dumps(line, separators=(",", ":")))
    return line


def main() -> None:
    """Run until the process is killed."""
    config = json.loads(Path(sys.argv[1]).read_bytes())
    counters = Counters(marks={"suppressed": time.monotonic_ns() // 1000})  # after an upgrade, old losses are no news
    with suppress(FileNotFoundError, ValueError, TypeError):
        counters = Counters(**json.loads(_COUNTERS.read_bytes()))
    watch = Watch(config["logs"])
    rescue = Rescue(Path("/var/lib/log-canary/runs"), Path(config["shipper"]), config["rescue_megabytes"] << 20)
    excess = Excess(Path(config["shipper"]), Path("/var/lib/log-canary/excess.positions"), rescue)
    check_at = written_at = -float("inf")
    unlinked: set[Path] = set()
    last: dict[str, Any] = {}
    while True:
        now = time.monotonic()
        is_due = now >= written_at + config["seconds"]
        if (changed := watch.changed()) or is_due:
            counters.take_rescue(rescue, rescue.update(changed))
            unlinked = canary_tasks.link(changed | unlinked, Path("/var/lib/log-canary/tasks/runs"))
        counters.take_rescue(rescue, excess.step())
        if is_checked := now >= check_at:
            check_at = now + min(_CHECK_SECONDS, config["seconds"])
            counters.take(canary_access.read() if config["edge"] else canary_access.Access())
            # A line starts two programs. A slow machine writes fewer extra ones, and the regular ones on time.
            is_rested = now >= written_at + _CHECK_SECONDS * (slowness.FACTOR - 1)
            if is_due or (is_rested and (counters.dropped_at > written_at or counters.has_backlog(last))):
                last, written_at = _write_line(counters, config), now
        if is_checked or counters.dropped_at >= now:  # a restart must not forget a loss
            atomic.write(_COUNTERS, json.dumps(asdict(counters)), mode=0o644, durable=False)
        seconds = _EVENT_SECONDS if excess.is_busy else _EXCESS_SECONDS if config["logs"] else _CHECK_SECONDS
        if select.select([watch.descriptor], [], [], max(0, min(seconds, check_at - time.monotonic())))[0]:
            time.sleep(_EVENT_SECONDS)


if __name__ == "__main__":
    main()
