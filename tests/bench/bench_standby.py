"""Measure how long a PostgreSQL with a standby takes no writes in each fault, and what the standby costs.

    python tests/bench/bench_standby.py [WORD...]

It needs the running cluster `local`, and removes its applications. With words, it causes only the faults that have one
of them. Exit with 1 if a row is lost or a goal is missed.
"""

from __future__ import annotations

import re
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1]))

from labs.standby import FAULTS, Pair

_PGBENCH = "PGDATABASE=app /usr/lib/postgresql/$VERSION/bin/pgbench -h /run/database -U app"
_MEMORY = "cat /proc/[0-9]*/smaps_rollup || true"


def main() -> int:
    """Measure and print."""
    with tempfile.TemporaryDirectory() as folder:
        pair = Pair(Path(folder))
        try:
            pair.deploy(memory=384)
            pair.sql("CREATE TABLE t (n bigint)")
            costs = [cost(pair, "one server", pair.listed()["host"])]
            pair.deploy(memory=384, standby=True)
            costs.append(cost(pair, "with a standby", *pair.whole()))
            found = {each: suffer(pair, each) for each in FAULTS if any(word in each for word in sys.argv[1:] or [""])}
        finally:
            pair.remove()
    print("", *costs, f"\n{'event':36}{'rows lost':>10}{'no writes':>12}{'goal':>7}", sep="\n")
    for fault, (lost, seconds) in found.items():
        print(f"{fault:36}{lost:10}{seconds:10.1f} s{FAULTS[fault].goal:5} s")
    return int(any(lost or seconds > FAULTS[fault].goal for fault, (lost, seconds) in found.items()))


def cost(pair: Pair, title: str, *hosts: str) -> str:
    """Return a line with the idle memory of each member, and the result of pgbench on the first."""
    sizes = [sum(map(int, re.findall(r"^Pss: +(\d+)", pair.in_member(each, _MEMORY), re.MULTILINE))) for each in hosts]
    shown = pair.in_member(hosts[0], f"{_PGBENCH} -iqs4 && {_PGBENCH} -c4 -T10 && {_PGBENCH} -iId")
    latency, rate = re.findall(r"(?:latency average|tps) = ([\d.]+)", shown)
    memory = " + ".join(str(each // 1024) for each in sizes)
    return f"{title:16}{float(rate):6.0f} transactions/s of 4 clients, {latency} ms each; {memory} MiB when idle"


def suffer(pair: Pair, fault: str) -> tuple[int, float]:
    """Return the number of wrong rows, and the seconds without writes."""
    pair.rows.clear()
    with pair.writing():
        seconds = pair.suffer(fault)
    return len(pair.wrong()), seconds


if __name__ == "__main__":
    sys.exit(main())
