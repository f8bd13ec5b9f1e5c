"""Check that a container with the whole platform leaves 2 GB to applications, as a machine with 4 GB would."""

from __future__ import annotations

import re
from collections.abc import Callable

LIMIT = 3890  # MiB for the container: what a machine with 4 GB shows as MemTotal
KERNEL = 150  # MiB, an allowance for the kernel's tables and reserves, which a container does not have
WANTED = 2048
# Per process, its unit and the memory that the kernel cannot take back. A process may end in between.
_PROCESSES = r"""
for process in /proc/[0-9]*; do
    size=$(grep -s ^Pss_Anon: $process/smaps_rollup) || continue
    echo $size $(grep -so '[^/]*\.service' $process/cgroup | tail -n 1)
done
echo Files: $(du -skxc /run /tmp /dev/shm | tail -n 1 | cut -f 1) kB tmpfs
"""


def by_unit(run: Callable[[str], str]) -> dict[str, float]:
    """Return the MiB in use. `run`: a shell command as root on the host."""
    units: dict[str, float] = {}
    for size, unit in re.findall(r"(\d+) kB ?(\S*)", run(_PROCESSES)):
        name = unit.removesuffix(".service") or "others"
        units[name] = units.get(name, 0) + int(size) / 1024
    return units


def check(run: Callable[[str], str]) -> str:
    """Assert that 2 GB are offered and free, and return the figures.

    Applications count as used, so call it while only the sample application runs, and Salt sleeps.
    """
    units = by_unit(run)
    offered = int(re.findall(r"mem:(\d+)", run("cat /etc/mesos/agent.env"))[0])
    used = round(sum(units.values()))
    listed = ", ".join(f"{name} {size:.0f}" for name, size in sorted(units.items(), key=lambda unit: -unit[1]))
    figures = f"of {LIMIT} MiB, {offered} are offered and {used} used: {listed}"
    assert {"elasticsearch", "zookeeper", "prometheus"} <= units.keys(), figures
    assert not any(name.startswith("salt-") for name in units), figures
    assert WANTED <= offered <= LIMIT - used, figures
    assert LIMIT - KERNEL - used >= WANTED, figures
    return figures
