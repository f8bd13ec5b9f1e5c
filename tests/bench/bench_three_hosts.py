"""Lose each of three hosts in turn, and measure how soon the platform works again.

    python tests/bench/bench_three_hosts.py [HOST...]

The hosts are containers with bare Debian 13, and the lost one has the database. Exit with 1 if a goal is missed.
"""

from __future__ import annotations

import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1]))

from harness.story import Story
from labs import three_hosts
from labs.three_hosts import ALERT, DEPLOYED, FAILOVER, HOSTS, INSTANCES, REPLACE, RESTORE, SAVED, Incident

GOALS = {ALERT: 90, INSTANCES: 60, DEPLOYED: 60, SAVED: 300, RESTORE: 60, FAILOVER: 30, REPLACE: None}


def main() -> int:
    """Measure and print."""
    found = {}
    with tempfile.TemporaryDirectory(prefix="utopia-three.", dir="/var/tmp") as scratch:
        story = Story(Path(scratch))
        try:
            with story.variables(), three_hosts.written(story) as shop:
                shop.site.run("cluster").expect()
                shop.open()
                for host in sys.argv[1:] or HOSTS:
                    incident = Incident(shop, host, shop.site.hosts.lose)
                    incident.replace_host()
                    shop.wait_until_whole()
                    found[host] = incident.seconds
        finally:
            story.end()
    print(f"{'seconds without':32}" + "".join(f"{host:>11}" for host in found) + f"{'goal':>7}")
    for row, goal in GOALS.items():
        print(f"{row:32}" + "".join(f"{each[row]:11.0f}" for each in found.values()) + f"{goal or '':>7}")
    return int(any(each[row] > goal for each in found.values() for row, goal in GOALS.items() if goal))


if __name__ == "__main__":
    sys.exit(main())
