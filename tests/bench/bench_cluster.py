"""Measure runs: the first one, a second one, one changed setting.

    python tests/bench/bench_cluster.py

Prints, per run: seconds per phase, CPU seconds (all machines and the controlling side), peak memory; then a ratio of
one and the same session, since absolute times of shared machines say little. Works on an environment of its own
(`bench`, seven machines) and removes it.
"""

from __future__ import annotations

import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from labs.lab import bootstrap, say

from bootstrap.base import paths

NETWORK = "172.30.40"
CGROUPS = Path("/sys/fs/cgroup")
V2 = (CGROUPS / "cgroup.controllers").exists()


@dataclass(frozen=True)
class Cost:
    """The cost of one run."""

    name: str
    seconds: float
    phases: dict[str, float]
    cpu_seconds: float
    machines_mb: float


def main() -> None:
    """Measure and print."""
    with tempfile.TemporaryDirectory() as folder:
        path = topology(Path(folder), {})
        try:
            costs = runs(path, Path(folder))
        finally:
            bootstrap("destroy", "--env", path, "--state").expect()
    table(costs)
    print(f"second run / cold run: {costs[1].seconds / costs[0].seconds:.2f}x")
    peak = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1e3
    print(f"peak memory of the controlling side, largest process: {peak:.0f} MB")


def topology(folder: Path, settings: dict[str, Any], *, roles: Collection[str] = ()) -> str:
    """Write the environment `local` with another name and network, and return its path. `roles`: only these."""
    text = (paths.PILLAR / "env" / "local" / "cluster.yaml").read_text().replace("172.30.10", NETWORK)
    document = yaml.safe_load(text)
    document["settings"] |= settings
    del document["driver"]["publish"]  # may be taken by `local`
    if roles:
        document["driver"]["image_of"] = "local"
        document.pop("everywhere", None)
        for node in document["nodes"].values():
            node["roles"] = [role for role in node["roles"] if role in roles]
    target = folder / "bench" / "cluster.yaml"
    target.parent.mkdir(exist_ok=True)
    target.write_text(yaml.safe_dump(document))
    return str(target)


def runs(path: str, folder: Path) -> list[Cost]:
    """Measure a first run with a finished image, a second run, and a run with one changed setting."""
    baked(path)
    cold = measured("cold run", lambda: converged(path))
    again = measured("second run", lambda: converged(path))
    changed = topology(folder, {"zookeeper": {"config": {"syncLimit": 6}}})
    rolled = measured("one setting rolled", lambda: converged(changed))
    return [cold, again, rolled]


def converged(path: str, *options: str) -> dict[str, Any]:
    """Run `bootstrap cluster` and return its document."""
    return dict(bootstrap("cluster", "--env", path, "--json", *options).expect().document)


def baked(path: str) -> None:
    """Prepare the image and the artifacts of these roles, and remove everything else."""
    say("bench: baking the image if need be, then starting from nothing")
    bootstrap("destroy", "--env", path, "--state").expect()
    bootstrap("cluster", "--env", path, "--only", "machines,artifacts").expect()
    bootstrap("destroy", "--env", path, "--state").expect()


def measured(name: str, action: Callable[[], dict[str, Any]]) -> Cost:
    """Run it; the machines' and the controlling side's CPU seconds and peak memory with it."""
    before, cpu_before = time.monotonic(), controller_cpu() + machines_cpu()
    document = action()
    seconds = time.monotonic() - before
    cost = Cost(
        name,
        seconds,
        {phase["name"]: phase["seconds"] for phase in document["phases"]},
        controller_cpu() + machines_cpu() - cpu_before,
        sum(cgroup("memory", "memory.max_usage_in_bytes", "memory.peak").values()) / 1e6,
    )
    say(f"bench: {name} {seconds:.1f} s")
    return cost


def controller_cpu() -> float:
    """Return the CPU seconds of all commands that this process has run."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def machines_cpu() -> float:
    """Return the CPU seconds of all machines since their creation."""
    return sum(cgroup("cpuacct", "cpuacct.usage", "cpu.stat").values()) / (1e6 if V2 else 1e9)


def cgroup(controller: str, v1: str, v2: str) -> dict[str, int]:
    """Return a number of every machine's control group, by container id. `v1`, `v2`: its file in each version."""
    listed = subprocess.run(
        ["docker", "ps", "--quiet", "--no-trunc", "--filter", "label=utopia.env=bench"],
        capture_output=True,
        text=True,
        check=True,
    ).stdout.split()
    root, file = (CGROUPS, v2) if V2 else (CGROUPS / controller, v1)
    found = {}
    for machine in listed:
        # Its place depends on the engine's settings: ID, docker/ID or system.slice/docker-ID.scope.
        places = [*root.glob(f"{machine}/{file}"), *root.glob(f"*/*{machine}*/{file}")]
        if not places:
            raise SystemExit(f"cannot measure the container {machine}: it has no {file} below {root}")
        found[machine] = int(places[0].read_text().split()[1 if file == "cpu.stat" else 0])
    return found


def table(costs: list[Cost]) -> None:
    """Print a row per run, with a column per phase."""
    names = list(dict.fromkeys(name for cost in costs for name in cost.phases))
    headers = ["run", "seconds", "cpu s", "machines MB", *names]
    rows = [
        [c.name, f"{c.seconds:.1f}", f"{c.cpu_seconds:.1f}", f"{c.machines_mb:.0f}"]
        + [f"{c.phases[name]:.1f}" if name in c.phases else "-" for name in names]
        for c in costs
    ]
    widths = [max(len(row[i]) for row in [headers, *rows]) for i in range(len(headers))]
    for row in [headers, *rows]:
        print("  ".join(cell.rjust(width) for cell, width in zip(row, widths, strict=True)))


if __name__ == "__main__":
    main()
