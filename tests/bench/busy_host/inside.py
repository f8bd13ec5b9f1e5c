"""Run on the host, and print the usage of each unit as JSON. Containers are in no unit, so they do not count."""

import json
import os
import re
import subprocess
from collections import Counter, defaultdict
from pathlib import Path


def usage() -> dict[str, Counter[str]]:
    """Return the sums by unit. The CPU seconds include ended children, so `init` has those of timers."""
    units: dict[str, Counter[str]] = defaultdict(Counter)
    for folder in Path("/proc").glob("[0-9]*"):
        try:
            unit = re.search(
                r"(?:name=systemd|^0:):.*/([^/\n]+(?=\.service)|init(?=\.scope))", (folder / "cgroup").read_text(), re.M
            )
            if not unit:
                continue
            ticks = sum(map(int, (folder / "stat").read_text().rpartition(")")[2].split()[11:15]))
            memory = sum(map(int, re.findall(r"^Pss_Anon: +(\d+)", (folder / "smaps_rollup").read_text(), re.M)))
            files = len(list((folder / "fd").iterdir()))
        except (FileNotFoundError, ProcessLookupError):
            continue  # it has ended
        units[unit[1]].update(cpu=ticks / os.sysconf("SC_CLK_TCK"), memory=memory / 1024, files=files)
    return units


def starts() -> dict[str, str]:
    """Return an id of the last start of each running service, except those that run only on demand."""
    words = ["systemctl", "show", "--state=running", "--property=Id,InvocationID,Restart", "*.service"]
    blocks = subprocess.run(words, stdout=subprocess.PIPE, text=True, check=True).stdout.strip().split("\n\n")
    shown = [dict(line.split("=", 1) for line in block.splitlines()) for block in blocks]
    return {each["Id"].removesuffix(".service"): each["InvocationID"] for each in shown if each["Restart"] != "no"}


if __name__ == "__main__":
    started = starts()
    print(json.dumps({unit: {**used, "start": started.get(unit, "")} for unit, used in usage().items()}))
