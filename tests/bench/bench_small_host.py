"""Find out whether a host with 2 GB and no swap is enough, and what it lacks.

    python tests/bench/bench_small_host.py [--memory 1900] [--first 0.6.0]

A container with bare Debian and that limit gets the platform, and a web application with PostgreSQL. Then it gets the
checkout, and takes a backup. It runs with `--lab`, so preflight does not refuse its memory.
"""

from __future__ import annotations

import argparse
import json
import re
import subprocess
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1]))

import yaml
from bench_host import ADDRESS, NAME, NEW, OLDER, Operator, bare_host, on_host
from clients import host_memory
from clients.marathon_api import IMAGE, SERVER
from labs.older_release import OlderRelease

OFFERED = 512  # MiB for PostgreSQL, the web application and the tasks of `verify`. The default would be 256
SHOP = {"name": "shop", "team": "bench", "image": IMAGE, "command": ["sh", "-c", SERVER], "port": 8080, "health": "/"}
SHOP |= {"instances": 1, "cpu": 0.1, "memory": 32, "config": {"VERSION": "open"}, "databases": {"URL": "postgres"}}


def kills() -> int:
    """Return how many processes this computer's kernel has killed for memory. Cgroups that end forget theirs."""
    return int(re.findall(r"(?m)^oom_kill (\d+)", Path("/proc/vmstat").read_text())[0])


@contextmanager
def step(name: str, container: str) -> Iterator[None]:
    """Print the largest of the readings during a step, and its kills."""

    def largest() -> dict[str, float]:
        readings = [host_memory.by_unit(partial(on_host, container))]
        while not over.wait(3):
            readings.append(host_memory.by_unit(partial(on_host, container)))
        return max(readings, key=lambda units: sum(units.values()))

    over, before = threading.Event(), kills()
    with ThreadPoolExecutor(1) as pool:
        reading = pool.submit(largest)
        try:
            yield
        finally:
            over.set()
            print(f"{name}: {kills() - before} killed")
            units = sorted(reading.result().items(), key=lambda unit: -unit[1])
            listed = ", ".join(f"{unit} {size:.0f}" for unit, size in units[:6])
            print(f"    at most {sum(size for _, size in units):.0f} MiB in use: {listed}")


def prepare(folder: Path) -> None:
    """Let the host offer enough, and write the application."""
    file = folder / NAME / "cluster.yaml"
    topology = yaml.safe_load(file.read_text())
    [node] = topology["nodes"].values()
    node["resources"] = {"cpus": 2, "mem": OFFERED}
    file.write_text(yaml.safe_dump(topology, sort_keys=False))
    (folder / "utopia.yaml").write_text(json.dumps(SHOP))


def query(operator: Operator, statement: str) -> str:
    """Return PostgreSQL's answer."""
    return developer(operator).run("database", "connect", "--", "-Atc", statement).out.strip()


def developer(operator: Operator) -> Operator:
    """Return the same user with the same release's `utopia`."""
    return replace(operator, program=operator.program.with_name("utopia"))


def main() -> int:
    """Return 1 if a process was killed for memory."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--memory", type=int, default=1900, help="the host's MiB")
    parser.add_argument("--first", choices=(OLDER, NEW), default=OLDER, help="the release that sets it up")
    args = parser.parse_args()
    sys.stdout.reconfigure(line_buffering=True)
    newest, before = Path(sys.executable).with_name("bootstrap"), kills()
    first = newest if args.first == NEW else OlderRelease(OLDER).folder / ".venv/bin/bootstrap"
    with bare_host(first, args.memory) as (operator, container):
        prepare(operator.folder)
        with step(f"setup with {args.first}", container):
            operator.run("cluster", "--env", NAME)
        with step("deployment", container):
            developer(operator).run("deploy")
            query(operator, "CREATE TABLE orders AS SELECT generate_series(1, 100000)")
        upgraded = replace(operator, program=newest)
        with step("run of the checkout", container):
            upgraded.run("cluster", "--env", NAME)
        with step("backup", container):
            upgraded.run("backup", "--env", NAME)
        assert query(upgraded, "SELECT count(*) FROM orders") == "100000"
        site = f"shop.{NAME}.internal"
        curl = ["curl", "-fsSL", "--noproxy", "*", "--connect-to", f"::{ADDRESS}:", "--cacert", "/dev/stdin"]
        authority = on_host(container, "cat /etc/utopia/ca.crt")
        assert subprocess.check_output([*curl, f"https://{site}/"], input=authority, text=True).startswith("open ")
    return int(kills() > before)


if __name__ == "__main__":
    sys.exit(main())
