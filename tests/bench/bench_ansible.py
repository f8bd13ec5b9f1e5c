"""Compare a first and a second run with Ansible and Mitogen, each side on seven fresh machines.

    make bench-ansible [ROUNDS=3]

It uses the environment `bench`, and removes it. ansible_peer/README.md has the method, and what favours each side.
"""

from __future__ import annotations

import argparse
import shutil
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median
from typing import Any, TypeVar

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from ansible_peer import ROLES, machines, playbook, tasks
from bench_cluster import Cost, converged, measured, table, topology
from labs.lab import bootstrap

from bootstrap.base import paths
from bootstrap.topology import config, plan

PAUSE = 5  # seconds before each run, so that it does not pay for the end of a boot or of the services' start
# The checks that cannot pass without Salt: role, and the beginning of the text.
NEED_SALT = {
    "base": ("SSH and the Salt minion run",),
    "admin": (
        "Salt's master",
        "Listens on",
        "The API",
        "Clients that trust",
        "Every node's minion",
        "The master knows",
        "Every artifact",  # reads the pillar
    ),
}
GOALS = {"first run": 0.6, "second run": 0.1}
T = TypeVar("T")


def main() -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, choices=range(1, 10), default=3)
    rounds = parser.parse_args().rounds
    if not (playbook.VENV / "ready").exists():
        parser.error("Ansible is not installed; next: make bench-ansible")
    costs = []
    with tempfile.TemporaryDirectory() as folder:
        sides = Sides(Path(folder))
        try:
            for number in range(rounds):
                for side in (sides.ansible, sides.ours) if number % 2 else (sides.ours, sides.ansible):
                    sides.destroy("--state")
                    costs += side()
        except tasks.UntranslatedError as error:
            raise SystemExit(str(error)) from None
        except KeyboardInterrupt:
            raise SystemExit(130) from None
        finally:
            sides.destroy("--state")
    report(costs)
    print(sides.proof)


class Sides:
    """Both ways to the same cluster. Our first one is the model for Ansible's."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.path = topology(folder, {}, roles=ROLES)
        self.plan = plan.make(config.load(self.path))
        self.states: dict[str, list[tasks.State]] = {}
        self.files: dict[str, dict[str, tasks.File]] = {}
        self.proof = ""
        machines.download_python_apt(folder / "debs")

    def ours(self) -> list[Cost]:
        """Measure `bootstrap cluster`, which also creates its keys, certificates and passwords."""
        converged(self.path, "--only", "machines,artifacts")
        costs = twice("Utopia", lambda: converged(self.path, "--skip", "smoke,verify"))
        if not self.states:
            self.states = tasks.with_phase_salt(self._each(machines.states))
            self.files = self._files()
            self.destroy()
            shutil.copytree(paths.state_path(machines.ENV), self.folder / "state")
        return costs

    def ansible(self) -> list[Cost]:
        """Measure the playbook. The smoke test and the checks need the state folder that its files were made with."""
        shutil.copytree(self.folder / "state", paths.state_path(machines.ENV), dirs_exist_ok=True)
        converged(self.path, "--only", "machines,artifacts")
        self._each(lambda node: machines.install(node, self.folder / "debs"))
        nodes = [tasks.Node(name, self.states[name], self.files[name], set(has)) for name, has in self._files().items()]
        playbook.write(self.folder / "playbook", self.plan, nodes)
        costs = twice("Ansible", lambda: playbook.run(self.folder / "playbook"))
        self.proof = self.proof or self._prove()
        return costs

    def destroy(self, *options: str) -> None:
        """Remove the machines."""
        bootstrap("destroy", "--env", self.path, *options).expect()

    def _prove(self) -> str:
        """Fail unless the running cluster has the files of ours, serves an application, and passes the checks."""
        faults = [
            f"{node}: {path} differs in content or access: {found.get(path)}, ours is {wanted}"
            for node, found in self._files().items()
            for path, wanted in self.files[node].items()
            if found.get(path) != wanted
        ]
        converged(self.path, "--only", "smoke")
        verdict = bootstrap("verify", "--env", self.path, "--json").document
        faults += verdict["broken"] + [
            f"{check['node']}: {check['what']}: {check['why']}"
            for check in verdict["checks"]
            if not check["ok"] and not check["what"].startswith(NEED_SALT.get(check["role"], ()))
        ]
        if faults:
            raise SystemExit("\n".join(["Ansible's cluster is not like ours, so the times say nothing:", *faults]))
        return (
            f"Ansible's cluster has the same {sum(map(len, self.files.values()))} paths, and passes the smoke test "
            f"and {verdict['passed']} checks. The other {verdict['failed']} need Salt."
        )

    def _files(self) -> dict[str, dict[str, tasks.File]]:
        return self._each(lambda node: machines.files(node, tasks.paths(self.states[node])))

    def _each(self, action: Callable[[str], T]) -> dict[str, T]:
        names = list(self.plan.node_pillar)
        with ThreadPoolExecutor(3) as pool:
            return dict(zip(names, pool.map(action, names), strict=True))


def twice(side: str, run: Callable[[], dict[str, Any]]) -> list[Cost]:
    """Measure a first run, and a second one that must change nothing."""

    def again() -> dict[str, Any]:
        document = run()
        if document["changes"]:
            raise SystemExit(f"the second run of {side} made {document['changes']} changes, and must make none")
        return document

    costs = []
    for name, action in (("first", run), ("second", again)):
        time.sleep(PAUSE)
        costs.append(measured(f"{name} run, {side}", action))
    return costs


def report(costs: list[Cost]) -> None:
    """Print the medians with our phases, and their ratios."""
    medians = {}
    for name in sorted({cost.name for cost in costs}):
        same = [cost for cost in costs if cost.name == name]
        medians[name] = Cost(
            name,
            median(cost.seconds for cost in same),
            {phase: median(cost.phases[phase] for cost in same) for phase in same[0].phases},
            median(cost.cpu_seconds for cost in same),
            median(cost.machines_mb for cost in same),
        )
    table(list(medians.values()))
    for run, goal in GOALS.items():
        ours, theirs = medians[f"{run}, Utopia"], medians[f"{run}, Ansible"]
        seconds, cpu = ours.seconds / theirs.seconds, ours.cpu_seconds / theirs.cpu_seconds
        print(f"{run}, Utopia / Ansible with Mitogen: {seconds:.2f}x the time, {cpu:.2f}x the CPU seconds")
        print(f"    the goal is {goal}x the time")


if __name__ == "__main__":
    main()
