"""Compare one host with 10 and with 100 small applications, and reboot it.

    python tests/bench/bench_applications.py [--few 10] [--many 100] [--idle 60] [--env PATH]

Each application is one instance of busybox's web server, with 32 MiB and the default `cpu`, checks and watch.
The platform is every unit of systemd, so it includes the executor and the shim beside each container. Memory is
anonymous PSS. A deployment replaces one instance, without a build; its time is the median of five commands.

Exit with 1 if the idle cost grows faster than the number of applications, if a deployment takes more than 1.5 times
as long, or if one fails. After the reboot, each application must serve its own page, and `bootstrap status` must pass.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from statistics import median

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from busy_host.host import Host, add_option, opened
from busy_host.team import AT_ONCE, Team, working

from bootstrap.drivers.docker_cli import docker

DEPLOYMENTS = 5
MOST_SLOWDOWN = 1.5
BOOT_SECONDS = 480


@dataclass(frozen=True)
class Cost:
    """`cpu`: idle seconds a minute, and `memory`: MiB, both by unit. `deployment`: seconds."""

    cpu: Counter[str]
    memory: Counter[str]
    deployment: float


class Crowd:
    """The applications on the host. A failed deployment joins `problems`, and the run continues."""

    def __init__(self, host: Host, team: Team) -> None:
        self._host, self._team = host, team
        self._apps: list[str] = []
        self._pages: dict[str, str] = {}
        self.problems: list[str] = []

    def grow(self, count: int) -> None:
        """Deploy applications until there are so many, and until all their watches are over."""
        began = time.monotonic()
        new = [self._team.add(str(number)) for number in range(len(self._apps), count)]
        self._apps += new
        with ThreadPoolExecutor(AT_ONCE) as pool:
            list(pool.map(self._deploy, new[:-1]))
        self._deploy(new[-1], "--verdict")
        print(f"{len(self._pages)} applications run after {time.monotonic() - began:.0f} s")

    def measure(self, idle: int) -> Cost:
        """Leave the host alone for `idle` seconds, and then deploy."""
        before, began = self._host.usage(), time.monotonic()
        time.sleep(idle)
        after, minutes = self._host.usage(), (time.monotonic() - began) / 60
        cpu = Counter({unit: each.cpu / minutes for unit, each in after.items()})
        cpu.subtract({unit: each.cpu / minutes for unit, each in before.items()})
        if silent := self._silent():
            self.problems.append(silent)
        seconds = [self._deploy(self._apps[0]) for _ in range(DEPLOYMENTS)]
        print(f"idle: {cpu.total():.2f} CPU seconds a minute; deployments: {', '.join(f'{s:.2f}' for s in seconds)} s")
        return Cost(cpu, Counter({unit: each.memory for unit, each in after.items()}), median(seconds))

    def reboot(self) -> None:
        """Restart the host, and wait until it has recovered without help."""
        self._deploy(self._apps[0], "--verdict")  # no watch is open during the reboot
        began = time.monotonic()
        docker("restart", "--time=120", self._host.container, timeout=300)
        booted = time.monotonic()
        print(f"the shutdown took {booted - began:.0f} s")
        self._wait(f"{len(self._pages)} applications answer", self._silent, booted)
        self._wait("`bootstrap status` passes", self._host.status, booted)
        if silent := self._silent():
            self.problems.append(f"at the end, {silent}")

    def _wait(self, goal: str, obstacle: Callable[[], str], booted: float) -> None:
        last = ""
        while (found := obstacle()) and time.monotonic() < booted + BOOT_SECONDS:
            if found != last:
                print(f"  {time.monotonic() - booted:.0f} s: {found}")
            last = found
            time.sleep(5)
        if found:
            self.problems.append(f"not within {BOOT_SECONDS} s of the boot: {goal}: {found}")
        else:
            print(f"{goal} {time.monotonic() - booted:.0f} s after the boot")

    def _silent(self) -> str:
        with ThreadPoolExecutor(20) as pool:  # the edge holds a request while an application has no instance
            pages = zip(self._pages, pool.map(self._host.page, self._pages), strict=True)
            wrong = [f"{app}: {page}" for app, page in pages if page != self._pages[app]]
        return f"{len(wrong)} applications do not answer, such as {wrong[0]}" if wrong else ""

    def _deploy(self, app: str, option: str = "--no-verdict") -> float:
        page = f"{app}-{time.monotonic_ns()}"
        try:
            seconds = self._team.deploy(app, page, option)
        except RuntimeError as error:
            print(f"FAILED: {error}")
            self.problems.append(str(error).partition("\n")[0])
            return float("inf")
        self._pages[app] = page
        return seconds


def compare(few: Cost, many: Cost, counts: tuple[int, int]) -> list[str]:
    """Print both costs, and return the missed goals."""
    print(f"\n{'':28}{'CPU s a minute':>18}{'MiB':>18}\n{'applications':28}" + "{:9}{:9}".format(*counts) * 2)
    for unit in sorted({*few.cpu, *many.cpu}, key=lambda unit: -many.cpu[unit]):
        print(f"{unit:28}{few.cpu[unit]:9.2f}{many.cpu[unit]:9.2f}{few.memory[unit]:9.1f}{many.memory[unit]:9.1f}")
    missed = []
    for name, before, after, most in (
        ("idle CPU seconds a minute", few.cpu.total(), many.cpu.total(), counts[1] / counts[0]),
        ("idle MiB", few.memory.total(), many.memory.total(), counts[1] / counts[0]),
        ("seconds of a deployment", few.deployment, many.deployment, MOST_SLOWDOWN),
    ):
        print(line := f"{name}: {before:.2f}, then {after:.2f}: {after / before:.2f} times (at most {most:g})")
        if after > most * before:
            missed.append(line)
    return missed


def main() -> int:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--few", type=int, default=10, help="default: 10")
    parser.add_argument("--many", type=int, default=100, help="default: 100")
    parser.add_argument("--idle", type=int, default=60, help="seconds of each idle measurement (default: 60)")
    add_option(parser)
    args = parser.parse_args()
    if not 0 < args.few < args.many or args.idle < 1:
        parser.error("--few and --idle must be at least 1, and --many must be more than --few")
    sys.stdout.reconfigure(line_buffering=True)
    with opened(args.env) as host, working(host, host_stays=bool(args.env)) as team:
        crowd, costs = Crowd(host, team), []
        for count in (args.few, args.many):
            crowd.grow(count)
            costs.append(crowd.measure(args.idle))
        crowd.problems += compare(*costs, (args.few, args.many))
        crowd.reboot()
        print("\n".join(f"FAILED: {each}" for each in crowd.problems) or "passed")
    return int(bool(crowd.problems))


if __name__ == "__main__":
    sys.exit(main())
