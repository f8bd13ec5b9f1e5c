"""Several applications on one host: their logs, the real shipper with its limit, and the log canary's part."""

from __future__ import annotations

import hashlib
import json
import re
import threading
import time
from collections import Counter
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path

from shipper_lab import RENDERED, Index, Shipper

from services.node.log_watch import canary_rescue
from services.node.log_watch.canary_excess import Excess
from services.node.log_watch.canary_watch import Watch

USUAL = "{} " + "x" * 52 + "\n"


class Host:
    """`limit`: of the canary's folder, from the next start. `dropped`: the lines that it has counted."""

    def __init__(self, folder: Path, index: Index, files: dict[str, str] = RENDERED) -> None:
        self._folder, self._index = folder, index
        self.shipper = Shipper(folder, index, 512, files=files, has_canary=True)
        self.limit, self.dropped = 256 << 20, 0
        self._written: Counter[str] = Counter()
        self._ending = threading.Event()
        self._canary: threading.Thread | None = None

    def start(self) -> None:
        self.shipper.start()
        self.start_canary()

    def start_canary(self) -> None:
        self.rescue = canary_rescue.Rescue(self._folder / "runs", self.shipper.buffer, self.limit)
        self._ending.clear()
        self._canary = threading.Thread(target=self._watch)
        self._canary.start()

    def _watch(self) -> None:
        watch = Watch([f"{self._folder}/containers/*"])
        excess = Excess(self.shipper.buffer, self._folder / "excess.positions", self.rescue)
        while not self._ending.wait(0.1):
            if changed := watch.changed():
                self.dropped += self.rescue.update(changed)
            self.dropped += excess.step()

    def stop(self) -> None:
        self.shipper.stop()
        self.stop_canary()

    def stop_canary(self) -> None:
        self._ending.set()
        if self._canary:
            self._canary.join()

    def rotate_excess_at(self, size: int) -> None:
        conf = self._folder / "rsyslog.conf"
        conf.write_text(conf.read_text().replace('sizeLimit="33554432"', f'sizeLimit="{size}"'))

    def log(self, app: str) -> Path:
        container = hashlib.sha256(app.encode()).hexdigest()
        return self._folder / f"containers/{container}/{container}-json.log"

    def write(
        self, app: str, count: int, *, at: float | None = None, per_second: int = 10**6, texts: Sequence[str] = (USUAL,)
    ) -> None:
        """Write numbered lines in Docker's format. `at`: the time of the application's first line; default: now."""
        first, rows = self._written[app], []
        begin = time.time() - first / per_second if at is None else at + 1_767_225_600
        forms = [[json.dumps(line)[1:-1] for line in text.splitlines(keepends=True)] for text in texts]
        for number in range(first, first + count):
            moment = datetime.fromtimestamp(begin + number / per_second, UTC).isoformat(timespec="microseconds")[:26]
            rest = f'"stream":"stdout","attrs":{{"MARATHON_APP_ID":"{app}"}},"time":"{moment}{number % 1000:03}Z"}}\n'
            rows += [f'{{"log":"{text.format(number)}",{rest}' for text in forms[number % len(forms)]]
        self.log(app).parent.mkdir(exist_ok=True)
        with self.log(app).open("a") as log:
            log.write("".join(rows))
        self._written[app] += count

    def has_read(self, app: str) -> bool:
        """Return whether the shipper is at the end of the application's log."""
        found = self.log(app).stat()
        return found.st_size in canary_rescue.positions(self.shipper.buffer)[found.st_ino]

    def found(self, app: str) -> list[int]:
        """Return the numbers of the application's lines in the index."""
        lines = list(self._index.lines.values())
        return sorted(int(re.findall(r"\d+", line["message"])[0]) for line in lines if line["app"] == app)
