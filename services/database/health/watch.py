"""Probe the server in one thread, and publish the result in another, which a hanging server cannot block."""

from __future__ import annotations

import json
import math
import re
import threading
import time
from pathlib import Path

from ..folders import Folders
from . import disk
from .probe import MEMORY, Cause, Probe, RefusedError, Sample

REPORT = MEMORY / "database-health"  # the agent reads it
SPARED = MEMORY / "database-spared"  # while it exists, the scheduler's check passes
_EVERY, _TICK, _HANGS, _SIZE_EVERY = 5.0, 0.25, 8.0, 60.0  # s
_SLOW_KEPT, _SLOW_SECONDS = 20, 86400
_KILLS = (Path("/sys/fs/cgroup/memory.events"), Path("/sys/fs/cgroup/memory/memory.oom_control"))


class Watch:
    """`full_at`: when the disk was last seen full, by the monotonic clock."""

    def __init__(self, probe: Probe, folders: Folders) -> None:
        self._probe, self._folders = probe, folders
        self.disk = disk.Disk(folders.root, probe.reserve)
        self.full_at = -math.inf
        self._result = (Cause.RECOVERY, "")
        self._begun = math.inf  # of the probe in progress
        self._has_served = False
        self._facts: dict[str, object] = {}
        self._slow: dict[str, tuple[float, float]] = {}
        self._kills, self._measured = 0, -math.inf
        self._due = probe.due
        self._prober = threading.Thread(target=self._keep_probing, daemon=True)

    def start(self) -> None:
        """Watch until the program ends."""
        self._probe.protect(full=(full := self.disk.is_full()))
        self._prober.start()
        threading.Thread(target=self._keep_publishing, args=(full,), daemon=True).start()

    def _keep_publishing(self, was_full: bool) -> None:
        last, spared = None, False
        try:
            while self._prober.is_alive():  # after a defect, the report grows old
                now, (cause, code) = time.monotonic(), self._result
                if (full := self.disk.is_full()) != was_full:
                    self._probe.protect(full=(was_full := full))
                    self._due.set()
                if full:
                    self.full_at, cause, code = now, Cause.DISK_FULL, ""
                elif now - self._begun > _HANGS:
                    cause, code = Cause.HANGS, ""
                # A deployment must not take a server that has never started for a working one.
                spared = cause in (Cause.DISK_FULL, Cause.CONNECTIONS) or (spared and cause == Cause.RECOVERY)
                facts = self._facts | self._probe.facts()
                if (state := (cause, code, facts, self._has_served, now // _EVERY)) != last:
                    _publish({**facts, "cause": cause, "code": code}, spared=spared and self._has_served)
                    if last and last[0] != cause:
                        print(f"Health: {cause.value or 'clients can commit'} {code}".strip(), flush=True)
                    last = state
                time.sleep(_TICK)
        finally:
            SPARED.unlink(missing_ok=True)

    def _keep_probing(self) -> None:
        while True:
            self._due.clear()
            self._begun = time.monotonic()
            result = self._tried()
            sample = Sample() if result[0] == Cause.RECOVERY else self._sample()
            self._result, self._begun = result, math.inf
            try:
                self._facts = self._facts | self._of_server(sample) | self._of_memory()
                self._facts = self._facts | self._of_folders()
                if not result[0]:
                    self.disk.hold()
            except OSError as error:
                print(f"warning: cannot inspect the data folder: {error}", flush=True)
            self._due.wait(2 * _TICK if result[0] == Cause.RECOVERY else _EVERY)

    def _tried(self) -> tuple[Cause, str]:
        of_disk, cause, code = self.disk.trouble(), Cause.NONE, ""
        try:
            (self._probe.connect if of_disk else self._probe.commit)()
        except RefusedError as error:
            cause, code = self._probe.causes.get(str(error), Cause.REFUSED), str(error)
        except TimeoutError:
            cause = Cause.HANGS
        except OSError:
            cause = Cause.RECOVERY
        self._has_served |= cause in (Cause.NONE, Cause.CONNECTIONS, Cause.READ_ONLY, Cause.MEMORY_FULL)
        if of_disk == Cause.DISK_FULL and cause not in (Cause.NONE, Cause.CONNECTIONS, Cause.PASSWORD):
            self.disk.release()
        return (of_disk, "") if of_disk else (cause, code)

    def _sample(self) -> Sample:
        try:
            return self._probe.sample()
        except (RefusedError, OSError):  # the numbers are unknown, and `_tried` has the cause
            return Sample()

    def _of_server(self, sample: Sample) -> dict[str, object]:
        for query, seconds, at in sample.slow:
            self._slow[query] = (max(seconds, self._slow.get(query, (0, 0))[0]), at)
        recent = [each for each in self._slow.items() if time.time() - each[1][1] < _SLOW_SECONDS]
        self._slow = dict(sorted(recent, key=lambda each: each[1], reverse=True)[:_SLOW_KEPT])
        slow = [{"query": query, "seconds": seconds, "at": at} for query, (seconds, at) in self._slow.items()]
        numbers = {"connections": sample.connections, "most_connections": sample.most_connections, "lag": sample.lag}
        return {**numbers, "slow": slow, "blocker": sample.blocker and sample.blocker._asdict()}

    def _of_memory(self) -> dict[str, object]:
        text = "".join(file.read_text(encoding="ascii") for file in _KILLS if file.exists())
        before, self._kills = self._kills, sum(map(int, re.findall(r"^oom_kill (\d+)", text, re.MULTILINE)))
        return {"killed_at": time.time()} if self._kills > before else {}

    def _of_folders(self) -> dict[str, object]:
        used = self._folders.history()[-1:]
        found: dict[str, object] = {"former": [each.name for each in self._folders.kept() if each not in used][:5]}
        if used and time.monotonic() - self._measured > _SIZE_EVERY:
            found["bytes"], self._measured = disk.size(used[0]), time.monotonic()
        return found


def _publish(report: dict[str, object], *, spared: bool) -> None:
    if spared:
        SPARED.touch()
    else:
        SPARED.unlink(missing_ok=True)
    draft = REPORT.with_suffix(".new")
    draft.write_text(json.dumps({**report, "at": time.time()}, ensure_ascii=False), encoding="utf-8")
    draft.replace(REPORT)
