"""Which part of a suite runs a test. `pytest --part=NAME tests` and `make NAME` run that part.

A test's mark chooses the suite. There, the part with the longest path that contains the test runs it.
So a new file needs no entry. Give it one if its part would take more than MINUTES.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

from labs.released import COMMITS

MINUTES = 45
LONG = ("release", "nightly")  # the marks of the gate and of the rota, and the first word of their parts


class Part(NamedTuple):
    """`paths`: below tests/. `local`: whether its tests use the cluster `local`; None takes both kinds.

    `case`: it runs only the tests with this id of their parameters.
    """

    paths: tuple[str, ...]
    local: bool | None = None
    case: str = ""


def _e2e(*topics: str, local: bool | None = None) -> Part:
    return Part(tuple(f"e2e/{topic.replace('/', '/test_')}.py" for topic in topics), local)


def _services(*folders: str) -> Part:
    return Part(tuple(f"services/{folder}" for folder in folders))


SUPPLIED = ("nightly-others-supplied", "nightly-others-originals")  # skipped unless you supply their programs
# tests/unit/conftest.py changes the whole process, so unit tests share no part with real services or clusters.
PARTS = {
    "unit-bootstrap": Part(("",)),
    "unit-salt": Part(("unit/bootstrap/salt", "unit/salt_modules", "unit/services/node")),
    "unit-artifacts": Part(("unit/bootstrap/artifacts", "unit/packaging", "unit/services/agent")),
    "unit-services": Part(("unit/services", "unit/utopia_lib/service")),
    "unit-scheduler": Part(("unit/services/scheduler",)),
    "states": Part(("states",)),
    "releases": Part(("releases",)),
    "simulation": Part(("simulation",)),
    "site": Part(("manual_site",)),
    "services-agents": _services("mesos"),
    "services-scheduler": _services("scheduler"),
    "services-console": _services("console"),
    "services-router": _services("router"),
    "services-backup": _services("backup"),
    "services-logs": _services("logs"),
    "services-others": Part(("services",)),
    "e2e-local": Part(("e2e",), local=True),
    "e2e-installed": _e2e("hosts/laptop"),
    "e2e-others": Part(("e2e",), local=False),
    "guest": _e2e("hosts/guests"),
    # make gate. These have a budget of time, so a new long test gets the mark `nightly`.
    "release-upgrade": _e2e("operations/upgrade"),
    "release-restore": _e2e("backup/restore"),
    "release-nodes": _e2e("operations/nodes"),
    # make rota
    "nightly-history": Part(("releases", "simulation")),
    "nightly-services-console": _services("console"),
    "nightly-services-mesos": _services("mesos", "scheduler"),
    "nightly-services-images": _services("drivers", "registry", "utopia"),
    "nightly-services-backup": _services("backup"),
    "nightly-services-rest": Part(("services", "states")),
    "nightly-local-releases": _e2e(
        "applications/applications",
        "applications/autoscaling",
        "applications/canary",
        "applications/dashboard",
        "applications/live",
        "applications/previews",
        local=True,
    ),
    "nightly-local-tasks": _e2e(
        "data/move",
        "applications/jobs",
        "applications/links",
        "applications/real_applications",
        "applications/secrets",
        local=True,
    ),
    "nightly-local-work": _e2e("applications/long_work", local=True),
    "nightly-local-standby": _e2e("data/standby", local=True),
    "nightly-local-compose": _e2e("applications/compose", "applications/compose_reference", local=True),
    "nightly-local-rotation": _e2e("operations/rotation", local=True),
    "nightly-local-damage": _e2e("faults/damage", local=True),
    "nightly-local-faults": _e2e("faults/faults", "logs/logs", "alerts/monitoring", "faults/outages", local=True),
    "nightly-local-machines": _e2e(
        "operations/debian_releases", "logs/elasticsearch", "operations/updates", local=True
    ),
    "nightly-local-rest": Part(("e2e",), local=True),
    "nightly-others-backup": _e2e("backup/backup", "backup/zookeeper_lost", local=False),
    "nightly-others-own": _e2e("backup/own_machines", local=False),
    "nightly-others-mixed": _e2e("data/mixed", local=False),
    "nightly-others-planted": _e2e("cluster/planted_secrets", local=False),
    "nightly-others-rehearsal": _e2e("backup/rehearsal", local=False),
    "nightly-others-data": _e2e("data/backup", "data/databases", local=False),
    "nightly-others-rows": _e2e("data/only_copy", "power/cut", local=False),
    "nightly-others-pair": _e2e("data/standby_lost", local=False),
    "nightly-others-files": _e2e("faults/damaged_files", local=False),
    "nightly-others-stores": _e2e("faults/damaged_stores", local=False),
    "nightly-others-power": _e2e("power/loss", local=False),
    "nightly-others-blackout": _e2e("power/loss_at_work", local=False),
    "nightly-others-loss": _e2e("production/loss", local=False),
    "nightly-others-growth": _e2e("production/growth", local=False),
    "nightly-others-moves": _e2e("production/moves", local=False),
    "nightly-others-three": _e2e("production/three_hosts", local=False),
    "nightly-others-hosts": _e2e("hosts/bare_hosts", "hosts/installed", local=False),
    "nightly-others-network": _e2e("network/edge_address", local=False),
    "nightly-others-company": _e2e("network/certificates", "company/login", "company/services", local=False),
    "nightly-others-site": Part(("e2e/site",), local=False),
    "nightly-others-encryption": _e2e("operations/growth"),
    "nightly-others-host": _e2e("hosts/rented_host"),
    "nightly-others-vagrant": _e2e("vagrant/developer"),
    **{f"nightly-upgrade-{number}": _e2e("operations/upgrade")._replace(case=number) for number in list(COMMITS)[:-1]},
    "nightly-others-rest": Part(("e2e",), local=False),
    "nightly-others-supplied": _e2e("providers/log_providers", "providers/marathon", "providers/new_relic"),
    "nightly-others-originals": _e2e("providers/originals"),
    "nightly-molecule": _e2e("hosts/molecule", "site/molecule"),
    "nightly-box-vagrant": _e2e("vagrant/virtual"),
    "nightly-box-molecule": _e2e("hosts/molecule_virtual"),
}


def named(name: str, among: Collection[str] = PARTS) -> list[str]:
    """Return the part with this name, or the parts whose names start with these words."""
    return [part for part in among if f"{part}-".startswith(f"{name}-")]


def part_of(path: str, marks: Collection[str], case: str = "") -> str | None:
    """Return the part that runs a test with these marks. `path`: its file or folder, below tests/."""
    suite = _suite(marks)
    found = {
        len(own): name
        for name, part in PARTS.items()
        for own in part.paths
        if _contains(own, path) and part.local in (None, "local" in marks) and _suite(name.split("-")) == suite
        if part.case in ("", case)
    }
    return found[max(found)] if found else None


def collects(name: str, path: str) -> bool:
    """Return whether a file or folder can have tests of this part."""
    suite = _suite(name.split("-"))
    leads_there = any(_contains(path, own) for own in PARTS[name].paths)
    return leads_there or name in (part_of(path, [suite]), part_of(path, [suite, "local"]))


def _suite(words: Collection[str]) -> str:
    return next((mark for mark in LONG if mark in words), "")


def _contains(folder: str, path: str) -> bool:
    return not folder or f"{path}/".startswith(f"{folder}/")
