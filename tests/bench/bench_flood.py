"""Measure how late a quiet application's lines are beside a flood, against release 0.6.0. Exit with 1 above 5 s.

Each side runs the real rsyslog with its own configuration on loopback. The index is a stand-in that takes as many
lines a second as that of `local`. A line that has not arrived at the end counts with its age then.
"""

from __future__ import annotations

import multiprocessing
import sys
import tempfile
import time
from datetime import UTC, datetime
from multiprocessing.synchronize import Event
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "services/logs"))
from against_release import rounds
from flood_lab import Host
from harness import golden_files
from shipper_lab import Index

LOUD, QUIET = "/shop/loud", "/shop/quiet"
INDEXED, TICK, MOST = 1250, 0.5, 5.0  # lines a second; seconds between two quiet lines; the goal
ROTATED_AT = 10_000_000


class SlowIndex(Index):
    """`arrived`: when each quiet line came, by its number."""

    def __init__(self) -> None:
        super().__init__()
        self.arrived: dict[int, float] = {}

    def take(self, body: bytes) -> dict[str, Any]:
        """Take as long as the real one."""
        time.sleep(body.count(b"\n") / 2 / INDEXED)
        answer = super().take(body)
        for line in self.lines.values():
            if line["app"] == QUIET:
                self.arrived.setdefault(int(line["message"].split()[0]), time.monotonic())
        self.lines.clear()
        return answer


def flood(host: Host, start: Event, seconds: float, rate: int) -> None:
    """Write lines, and rotate their log as Docker does."""
    start.wait()
    host.write(LOUD, 1)
    log, began = host.log(LOUD), time.monotonic()
    record = log.read_text().partition('"time"')[0]
    rows = "".join(f'{record}"time":"NOW{number:05}Z"}}\n' for number in range(rate // 10))
    for step in range(1, int(seconds * 10) + 1):
        with log.open("a") as file:
            file.write(rows.replace("NOW", datetime.now(UTC).isoformat(timespec="microseconds")[:24]))
        if log.stat().st_size > ROTATED_AT:
            if Path(f"{log}.1").exists():
                Path(f"{log}.1").replace(f"{log}.2")
            log.replace(f"{log}.1")
        time.sleep(max(0, began + step / 10 - time.monotonic()))


def latest(side: rounds.Side, seconds: float, rate: int, patience: float) -> float:
    """Return the longest delay of a quiet line."""
    index, written = SlowIndex(), []
    with tempfile.TemporaryDirectory() as name:
        host = Host(Path(name), index, golden_files.of_node(side.root / "tests/states/golden/nodes", "local/agent-1"))
        forking = multiprocessing.get_context("fork")
        writer = forking.Process(target=flood, args=(host, start := forking.Event(), seconds, rate))
        writer.start()  # before any thread
        try:
            index.start()
            host.start()
            while writer.is_alive():
                written.append(time.monotonic())
                host.write(QUIET, 1)
                writer.join(TICK)
                if index.arrived:  # the shipper works
                    start.set()
            while len(index.arrived) < len(written) and time.monotonic() < written[-1] + patience:
                time.sleep(TICK)
        finally:
            writer.kill()
            host.stop()
            index.stop()
    print(f"{side.name}: {len(index.arrived)} of {len(written)} quiet lines arrived; {host.dropped} lines were dropped")
    return max(index.arrived.get(number, time.monotonic()) - at for number, at in enumerate(written))


def main() -> int:
    """Measure and print."""
    parser = rounds.parser(__doc__)
    parser.add_argument("--seconds", type=float, default=30, help="of the flood")
    parser.add_argument("--rate", type=int, default=80_000, help="its lines a second")
    parser.add_argument("--patience", type=float, default=60, help="seconds to wait after it")
    given = parser.parse_args()
    medians = rounds.alternating(
        rounds.sides(), given.rounds, lambda side: latest(side, given.seconds, given.rate, given.patience)
    )
    print(f"medians: {medians['now']:.1f} s late (at most {MOST:g}), against {medians[rounds.RELEASE]:.1f} s or more")
    return int(medians["now"] > MOST)


if __name__ == "__main__":
    sys.exit(main())
