"""1,000 scheduled jobs that are due in the same second; simulated Mesos, real ZooKeeper.

    python tests/bench/bench_jobs.py [--jobs N] [--agents N] [--rounds N] [--profile FILE]

Each job has its own application and runs every minute, so a round takes a minute. The delay of a job lasts from its
time until the simulated master has its launch. The master offers once a second, as ours do, and has 0.2 s between
launch and start. `running` is the delay until the start. `starved` is the time in which the scheduler waited
for a core before the last launch: a large one means that the machine was busy.

The exit status is 1 if a round misses the aim.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import signal
import sys
import tempfile
import time
import urllib.request
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from bench_scheduler import Scheduler, application, percentile, process, until, zookeeper
from simulated_master import agent, receive
from stand_ins.mesos_simulator import MesosSimulator
from stand_ins.simulated_agent import SimulatedTask

AIM_SECONDS = 5.0  # for 99 % of the jobs
START_SECONDS, RUN_SECONDS = 0.2, 10.0


def simulate(agents: int, pipe: Connection) -> None:
    """Simulate a master whose tasks succeed. Answer each question with the launches since the last `reset`."""
    launches: list[tuple[str, float]] = []

    def behave(mesos: MesosSimulator, task: SimulatedTask) -> None:
        launches.append((task.info["name"], time.time()))
        mesos.update(task, "TASK_STARTING")
        mesos.later(START_SECONDS, lambda: mesos.update(task, "TASK_RUNNING"))
        mesos.later(RUN_SECONDS, lambda: mesos.update(task, "TASK_FINISHED", message="Container exited with status 0"))

    async def main() -> None:
        async with MesosSimulator(map(agent, range(agents)), behaviour=behave, allocation_interval=1.0) as mesos:
            pipe.send(mesos.address)
            while (order := await asyncio.get_running_loop().run_in_executor(None, receive, pipe)) is not None:
                pipe.send((launches, len(mesos.tasks)))
                if order == "reset":
                    launches.clear()
                    mesos.calls.clear()

    asyncio.run(main())


def ask(scheduler: Scheduler, path: str, body: Any = None) -> Any:
    data, method = (None, "GET") if body is None else (json.dumps(body).encode(), "PUT")
    request = urllib.request.Request(scheduler.url + path, data, {"Content-Type": "application/json"}, method=method)
    with urllib.request.urlopen(request, timeout=120) as answer:
        return json.load(answer)


def leads(scheduler: Scheduler) -> bool:
    scheduler.check()
    try:
        return bool(ask(scheduler, "/v2/info")["frameworkId"])
    except OSError:
        return False


def deploy(scheduler: Scheduler, jobs: int) -> None:
    """Create the applications, early enough before the next minute."""
    label = json.dumps({"sync": {"schedule": "* * * * *", "timezone": "Europe/Berlin", "args": ["sync", "--all"]}})
    apps = [application(f"/bench/a-{number}", 0) for number in range(jobs)]
    if time.time() % 60 > 40:
        time.sleep(60 - time.time() % 60)
    ask(scheduler, "/v2/apps", [app | {"labels": app["labels"] | {"UTOPIA_JOBS": label}} for app in apps])


def measure(scheduler: Scheduler, pipe: Connection, jobs: int) -> bool:
    """Print the results of the next minute. Return whether they reach the aim."""

    def master(order: str = "state") -> Any:
        time.sleep(0.2)
        pipe.send(order)
        return pipe.recv()

    due = time.time() // 60 * 60 + 60
    time.sleep(max(0.0, due - 0.5 - time.time()))
    cpu, starved = scheduler.cpu_seconds, scheduler.starved_seconds
    until(lambda: len(master()[0]) >= jobs, 50, "not all jobs were launched")
    launching, starved = scheduler.cpu_seconds - cpu, scheduler.starved_seconds - starved
    until(lambda: master()[1] == 0, 50, "not all tasks have ended")
    whole = scheduler.cpu_seconds - cpu
    launches, runs = master("reset")[0], ask(scheduler, "/v2/runs")["runs"]
    succeeded = [run for run in runs if (run["state"], run["due"]) == ("succeeded", due)]
    if not len(launches) == len(dict(launches)) == len(succeeded) == jobs:
        raise SystemExit(f"{jobs} jobs, {len(launches)} launches, {len(succeeded)} successes\n{scheduler.tail()}")
    delays = [moment - due for _, moment in launches]
    running = percentile([run["started"] - due for run in succeeded], 99)
    results = (percentile(delays, 50), percentile(delays, 99), max(delays), running, starved, launching, whole)
    print("".join(f"{value:13.2f}" for value in results) + f"{scheduler.memory_mb:13.0f}", flush=True)
    return running <= AIM_SECONDS


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name, default in (("jobs", 1000), ("agents", 100), ("rounds", 3)):
        parser.add_argument(f"--{name}", type=int, default=default)
    parser.add_argument("--profile", help="write a cProfile of the scheduler here")
    given = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # what was started is ended
    with tempfile.TemporaryDirectory() as name, zookeeper(Path(name)) as zk, process(simulate, given.agents) as pipe:
        scheduler = Scheduler(Path(name), zk, pipe.recv(), given.profile)
        try:
            scheduler.start()
            until(lambda: leads(scheduler), 120, "the scheduler does not lead")
            deploy(scheduler, given.jobs)
            print(f"{given.jobs} jobs on {given.agents} agents; seconds, and the scheduler's CPU seconds and memory")
            columns = (
                "launch p50",
                "launch p99",
                "launch max",
                "running p99",
                "starved",
                "CPU launch",
                "CPU whole",
                "MB",
            )
            print("".join(f"{column:>13}" for column in columns))
            reached = [measure(scheduler, pipe, given.jobs) for _ in range(given.rounds)]
        finally:
            scheduler.end()
    print(f"99 % start within {AIM_SECONDS:g} s: in {sum(reached)} of {len(reached)} rounds")
    return 0 if all(reached) else 1


if __name__ == "__main__":
    raise SystemExit(main())
