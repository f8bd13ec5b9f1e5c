"""Keep one host at work, and check that it does not grow.

    python tests/bench/bench_endurance.py [--minutes 45] [--env PATH]

Some 20 requests a second pass the edge, and a scheduled job runs every minute. A round starts every 20 s: a deployment
of two instances, a preview with a new name and a release command, a manual run, the end of the preview, and a sample.

Before the clock starts, the application gets the 100 releases that the console keeps; a short run gets fewer.
The first third is the warm-up. In 15 minutes, it fills Mesos' lists of 200 ended tasks and 150 ended executors, and
outlasts the 10 minutes for which stopped containers stay. So a shorter run shows growth. busy_host/growth.py has the
tolerances, and the histories in ZooKeeper and Mesos' agent that may still fill up to their bounds.
Exit with 1 after growth, a restart, a failed request or a failed step. None of them ends the run.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from busy_host import growth
from busy_host.host import Host, add_option, opened
from busy_host.team import Team, working
from loads.steady_client import SteadyClient

from services.console.records import history

ROUND_SECONDS = 20
SETTINGS = {
    "instances": 0,  # until the history is full
    "update": {"watch": "1s"},  # each round waits for two watches
    "jobs": {"tick": {"command": ["date"], "schedule": "* * * * *"}},
    "environments": {"preview": {"instances": 1, "release": ["date"]}},
}


class Endurance:
    """One run, with its samples and problems."""

    def __init__(self, host: Host, team: Team, releases: int) -> None:
        self._host, self._team = host, team
        self._app = team.add("web", **SETTINGS)
        print(f"filling the history with {releases} releases")
        team.add_releases(self._app, releases)
        team.write(self._app, instances=2)
        team.utopia(self._app, "scale", "2")
        team.deploy(self._app, "v0")
        self._began, self._rounds = time.monotonic(), 0
        self._samples: list[growth.Sample] = []
        self._problems: list[str] = []
        self._scheduled: dict[str, str] = {}  # the state of each ended run

    def run(self, minutes: float) -> list[str]:
        """Work, print the results, and return the problems."""
        with SteadyClient(self._host.address, 80, f"{self._app}.localhost", pause=0.2) as client:
            self._step(self._sample, client)
            while self._minute() < minutes:
                due = time.monotonic() + ROUND_SECONDS
                self._round()
                self._step(self._sample, client)
                time.sleep(max(0, due - time.monotonic()))
        self._step(client.expect_no_failure)
        states = Counter(self._scheduled.values())
        if states.keys() - {"succeeded"} or states["succeeded"] < int(minutes) - 1:
            self._problems.append(f"the scheduled job did not succeed every minute: {dict(states)}")
        table, grown = growth.judge(self._samples, minutes / 3)
        print(f"\n{table}\n{self._rounds} rounds, {states.total()} scheduled runs, {client.summary()}")
        self._step(self._check_status)
        return self._problems + grown

    def _minute(self) -> float:
        return (time.monotonic() - self._began) / 60

    def _round(self) -> None:
        self._rounds += 1
        team, app, name = self._team, self._app, f"pr-{self._rounds}"
        self._step(team.deploy, app, f"v{self._rounds}")
        self._step(team.preview, app, name)
        self._step(team.utopia, app, "job", "run", "--", "date")
        self._step(team.end_preview, app, name)
        self._step(self._read_runs)

    def _step(self, action: Callable[..., object], *arguments: object) -> None:
        try:
            action(*arguments)
        except (Exception, pytest.fail.Exception) as error:  # the verdict reports it
            self._problems.append(f"minute {self._minute():.1f}: {type(error).__name__}: {error}")
            print(f"FAILED: {self._problems[-1]}")

    def _read_runs(self) -> None:
        self._scheduled |= {
            run["id"]: run["state"] for run in self._team.runs(self._app) if run["job"] and run["ended"]
        }

    def _check_status(self) -> None:
        if failure := self._host.status():
            raise RuntimeError(f"bootstrap status: {failure}")

    def _sample(self, client: SteadyClient) -> None:
        units, paths = self._host.usage(), self._host.nodes()
        new = growth.Sample(self._minute(), units, growth.count_nodes(paths), self._rounds)
        old = self._samples[-1] if self._samples else growth.Sample(0, units, Counter(), 0)
        self._samples.append(new)
        cpu = sum(each.cpu for each in units.values()) - sum(each.cpu for each in old.units.values())
        services = [
            f"{unit} {each.memory:.1f}/{each.files}" + " RESTARTED" * (old.units.get(unit, each).start != each.start)
            for unit, each in sorted(units.items())
            if each.start
        ]
        changed = [name for name in sorted(old.nodes | new.nodes) if old.nodes[name] != new.nodes[name]]
        print(f"minute {new.minute:.1f}: {client.summary()}; {cpu / 60 / (new.minute - old.minute):.2f} cores")
        print(f"  MiB/files: {', '.join(services)}")
        print(f"  {len(paths)} nodes; changed: {'; '.join(f'{name} {new.nodes[name]}' for name in changed) or 'none'}")


def main() -> int:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=int, default=45, help="with the warm-up (default: 45)")
    add_option(parser)
    args = parser.parse_args()
    if args.minutes < 1:
        parser.error("--minutes must be at least 1")
    sys.stdout.reconfigure(line_buffering=True)
    with opened(args.env) as host, working(host, host_stays=bool(args.env)) as team:
        problems = Endurance(host, team, min(history.KEPT, 3 * args.minutes)).run(args.minutes)
        print("\n".join(f"FAILED: {each}" for each in problems) or "passed")
    return int(bool(problems))


if __name__ == "__main__":
    sys.exit(main())
