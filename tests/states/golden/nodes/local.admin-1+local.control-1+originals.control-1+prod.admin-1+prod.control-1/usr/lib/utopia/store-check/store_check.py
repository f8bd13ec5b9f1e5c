# managed by Salt - edit services/node/store_check/store_check.py
"""Find damage in the files of a store, and do the steps of its repair. No step deletes a file.

look      read the files, and print the findings as JSON
starting  the same before the service starts; status 65 forbids the start
stopped   the same after it has stopped, to learn how far its logs go
watch     the same for each store whose service runs, and completely once a day
mend      keep what is intact; `--only` chooses the parts
aside     take the parts of `--only` out, or everything
keep      link everything into a set-aside folder, while the service runs
note      record that the repair `--repair` has begun, or that none is under way
"""

import argparse
import importlib
import json
import math
import os
import signal
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

import store_record
from store_aside import Aside
from store_reading import Reading

FORMATS = {
    "zookeeper": "zookeeper_files",
    "mesos-master": "mesos_files",
    "elasticsearch": "index_files",
    "prometheus": "prometheus_files",
    "utopia-registry": "registry_files",
}
HELD_BACK = 65
_LIMITS = {"starting": 60, "stopped": 10}  # seconds; below those of systemd, which would fail the service
# Seconds before new damage is read again. A service may be replacing a file, or slowly filling or emptying a folder.
_PAUSES = (0.5, 2, 8)
_AGAIN_SECONDS, _DAY = 15, 86400


class Store:
    """The files of one unit."""

    def __init__(self, unit: str, folders: list[Path], records: Path) -> None:
        self.folders, self.record = folders, records / f"{unit}.json"
        self.format = importlib.import_module(FORMATS[unit])

    def look(self, seconds: float, *, runs: bool = True) -> dict[str, Any]:
        """Read the files, and record the findings. Known damage stays until its part is read again."""
        before = store_record.read(self.record)
        reading = self._read(seconds, before, before["damage"])
        damage, is_complete = reading.damage, not reading.unread
        for attempt, pause in enumerate(_PAUSES if runs else ()):
            new = [why for path, why in damage.items() if path not in before["damage"]]
            if not new or (attempt and not any(why.startswith("lacks") for why in new)):
                break
            time.sleep(pause)
            reading = self._read(min(seconds, _AGAIN_SECONDS), before, damage)
            damage = {path: why for path, why in reading.damage.items() if path in damage}
        with store_record.changed(self.record, optional=True) as record:
            if record["turn"] == before["turn"]:  # otherwise, these findings are outdated
                record.update({"folders": list(map(str, self.folders)), "damage": damage})
                record.update({"read_at": time.time()} if is_complete else {})
                record["turn"] += not runs
                if not any(map(self._holds_back, reading.damage)):
                    record.update({"identity": reading.identity, "reached": reading.reached})
        return {"damage": damage, "facts": reading.facts, "repair": record["repair"], "read_at": record["read_at"]}

    def starting(self, seconds: float) -> int:
        """Log the damage, and return the exit status."""
        damage = self.look(seconds, runs=False)["damage"]
        for path in sorted(damage, key=self._holds_back)[-3:]:
            print(f"damaged store: {path} {damage[path]}")  # salt/_modules/log_cause.py looks for this
        return HELD_BACK if any(map(self._holds_back, damage)) else 0

    def change(self, verb: str, only: list[Path]) -> list[str]:
        """Do a step of a repair. Return the folders with the former files."""
        aside, before = Aside(self.folders), store_record.read(self.record)
        if verb == "keep":
            for path in self.format.whole(self.folders):
                aside.link(path)
            return sorted(aside.used)
        if verb == "aside":
            aside.move(*(only or self.format.whole(self.folders)))
        else:
            reading = self._read(0, before, before["damage"])
            reading.damage = {str(path): reading.damage.get(str(path), "") for path in only} or reading.damage
            reading.deadline = math.inf
            self.format.mend(reading, aside)
        with store_record.changed(self.record) as record:
            left = {path: why for path, why in record["damage"].items() if only and Path(path) not in only}
            record.update({"damage": left, "reached": {}, "turn": record["turn"] + 1})
        return sorted(aside.used)

    def _holds_back(self, path: str) -> bool:
        return bool(self.format.holds_back(Path(path)))

    def _read(self, seconds: float, before: dict[str, Any], suspects: dict[str, str]) -> Reading:
        def once() -> Reading:
            self.format.read(reading := Reading(self.folders, seconds, before, suspects))
            return reading

        with suppress(FileNotFoundError):  # the service has deleted a folder while it was listed
            return once()
        return once()


def watch(records: Path, seconds: float) -> None:
    """Read each store that is in use."""
    for unit in FORMATS:
        record = store_record.read(records / f"{unit}.json")
        if record["folders"] and not subprocess.call(["systemctl", "is-active", "--quiet", unit]):
            is_due = abs(time.time() - record["read_at"]) > _DAY
            Store(unit, list(map(Path, record["folders"])), records).look(math.inf if is_due else seconds)


def main() -> int:
    """Return the exit status."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("verb", choices=("look", "starting", "stopped", "watch", "mend", "aside", "keep", "note"))
    parser.add_argument("unit", nargs="?", choices=FORMATS)
    parser.add_argument("folders", nargs="*", type=Path)
    parser.add_argument("--seconds", type=float, default=5, help="time for reading the content of large files")
    parser.add_argument("--only", type=Path, action="append", default=[])
    parser.add_argument("--repair", default="")
    parser.add_argument("--records", type=Path, default=Path("/var/lib/utopia/stores"))
    args = parser.parse_args()
    signal.alarm(_LIMITS.get(args.verb, 0) * int(os.environ.get("UTOPIA_SLOWNESS", "1")))
    args.records.mkdir(parents=True, exist_ok=True)
    if args.verb == "watch":
        watch(args.records, args.seconds)
        return 0
    if not args.folders:
        parser.error(f"{args.verb} needs a unit and its folders")
    store = Store(args.unit, list(dict.fromkeys(args.folders)), args.records)
    if args.verb == "starting":
        return store.starting(args.seconds)
    if args.verb == "stopped":
        store.look(args.seconds, runs=False)
    elif args.verb == "note":
        with store_record.changed(store.record) as record:
            record["repair"] = args.repair
    else:
        print(json.dumps(store.look(args.seconds) if args.verb == "look" else store.change(args.verb, args.only)))
    return 0


if __name__ == "__main__":
    sys.exit(main())
