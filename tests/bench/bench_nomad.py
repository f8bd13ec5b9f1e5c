"""Give Utopia and Nomad the same work, on one Docker engine and with one image.

    python tests/bench/bench_nomad.py [--env small] [--rounds 3] [--idle 30] [--alone] [--journal]

It installs Nomad, and makes the cluster unless that runs. It removes what it has made.
Exit with 1 if a goal is missed, or if a request failed. beside_nomad/README.md has the method.
"""

from __future__ import annotations

import argparse
import os
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from beside_nomad import nomad, work
from beside_nomad.machines import Machines, on_host
from beside_nomad.ours import Utopia
from beside_nomad.results import Results
from labs import lab

from bootstrap.base.errors import OperatorError
from bootstrap.topology import config
from bootstrap.topology.model import Cluster


def main() -> int:
    """Measure and print."""
    args, cluster = arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    program = None if args.alone else nomad.install()
    results, load = Results(), os.getloadavg()[0]
    with ExitStack() as stack:
        stack.callback(lambda: print(results.report()))  # also after a failure
        if not on_host("docker", "ps", "--all", "--quiet", "--filter", f"label=utopia.env={cluster.env}"):
            stack.callback(subprocess.run, [*lab.BOOTSTRAP, "destroy", "--env", args.env], check=True)
            subprocess.run([*lab.BOOTSTRAP, "cluster", "--env", args.env], check=True)
        began = time.monotonic()
        machines = Machines(cluster)
        stack.callback(machines.close)
        tools: list[work.Tool] = [Utopia(machines, Path(stack.enter_context(tempfile.TemporaryDirectory())))]
        if program:
            tools.append(nomad.Nomad(machines.agent, program))
        for tool in tools:
            stack.callback(tool.close)
            tool.warm_up()
        for number in range(args.rounds):
            print(f"round {number + 1} of {args.rounds}", flush=True)
            work.idle(machines, results, args.idle)
            for tool in tools[:: -1 if number % 2 else 1]:
                work.Turn(tool, machines, results, journal=args.journal).run()
    print(f"{cluster.env}, {os.cpu_count()} cores, load {load:.1f} before; {time.monotonic() - began:.0f} s in all")
    return int(not results.passed())


def arguments() -> tuple[argparse.Namespace, Cluster]:
    """Return the options, and their cluster."""
    parser = argparse.ArgumentParser(description="Give Utopia and Nomad the same work.")
    parser.add_argument("--env", default="small", help="an environment of containers (default: small)")
    parser.add_argument("--rounds", type=int, default=3, help="default: 3")
    parser.add_argument("--idle", type=int, default=30, help="seconds without work in each round (default: 30)")
    parser.add_argument("--alone", action="store_true", help="without Nomad")
    parser.add_argument("--journal", action="store_true", help="add our services' log lines to the timelines")
    args = parser.parse_args()
    if min(args.rounds, args.idle) < 1:
        parser.error("--rounds and --idle must be at least 1")
    try:
        cluster = config.load(args.env)
    except OperatorError as error:
        parser.error(str(error))
    if cluster.driver != "docker":
        parser.error(f"the machines of {cluster.env} are no containers; use --env small")
    return args, cluster


if __name__ == "__main__":
    sys.exit(main())
