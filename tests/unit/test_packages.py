"""The packages of `bootstrap`, `utopia`, the console and the scheduler are layers: each imports only those below it.

docs/packages.py has the order for `bootstrap`.
"""

from __future__ import annotations

import ast
import pkgutil
import re
import runpy
from fnmatch import fnmatch
from functools import cache
from graphlib import CycleError, TopologicalSorter
from importlib.util import resolve_name
from pathlib import Path

import pytest

from bootstrap.base import paths

DRAWING = runpy.run_path(str(paths.CHECKOUT / "docs" / "packages.py"))
LAYERS, ROOT = DRAWING["LAYERS"], DRAWING["ROOT"]


def test_bootstrap_has_packages_only_and_each_is_a_layer() -> None:
    assert [file.name for file in ROOT.glob("*.py")] == ["__init__.py"]
    assert {file.parent.name for file in ROOT.glob("*/__init__.py")} == set(LAYERS)


def test_no_package_imports_one_above_it() -> None:
    upward = [
        f"{file.relative_to(ROOT)} imports {package}"
        for file in ROOT.rglob("*/*.py")
        for package in DRAWING["imports"](file)
        if LAYERS.index(package) < LAYERS.index(file.relative_to(ROOT).parts[0])
    ]
    assert not upward


def test_every_package_states_its_purpose() -> None:
    assert [package for package in LAYERS if not DRAWING["purpose"](package)] == []


def test_the_picture_shows_the_imports_of_today() -> None:
    assert DRAWING["PICTURE"].read_text() == DRAWING["draw"](), "run: python docs/packages.py"


PACKAGES = ("bootstrap", "services", "utopia", "utopia_lib")
BELOW_ALL = ("utopia.__version__", "utopia_lib.__version__")  # they need nothing else of their package
# Packages and single modules, from the top to the bottom.
UTOPIA_LAYERS = ("__init__", "definition", "cli", "init", "client")
LIBRARY_LAYERS = ("__init__", "console", "routes", "backups", "service", "readers", "messages", "http", "model", "base")
CONSOLE_LAYERS = (
    *("__init__", "__main__", "program", "server", "failed_requests", "login"),
    *(
        "older",
        "pages",
        "api",
        "company",
        "exec",
        "rollout",
        "sets",
        "standby",
        "data",
        "autoscaling",
        "releases",
        "config",
        "explain",
        "rules",
        "webhooks",
        "runs",
    ),
    *("logs", "records", "platform", "state"),
    *("audit", "defects", "errors", "phrases", "settings"),
)
SCHEDULER_LAYERS = (
    *("__init__", "__main__", "older"),
    *("api", "core", "measuring", "drains", "launching", "recovery", "deployments", "runs"),
    *("links", "secrets", "storage", "mesos", "placement", "prober", "instances", "settings", "policy", "root"),
    *("definitions", "events", "garbage", "metrics", "pace", "clock", "wall_clock"),
)
# Code for older releases -> the files of today that may import it. Each is a place where input enters or output leaves.
DOORS = {
    # Command lines, topologies and the keys of `--json`.
    "utopia_lib.base.older.abbreviations": ["*/cli/shared/parser.py"],
    "bootstrap.health.older.without_login": ["bootstrap/cli/backup/*", "bootstrap/*/status.py"],
    "bootstrap.topology.older.names": [
        *("bootstrap/cli/cluster.py", "bootstrap/phases/execute.py", "bootstrap/health/status.py"),
        *("bootstrap/topology/config.py", "bootstrap/topology/plan.py"),
    ],
    "bootstrap.topology.older.defaults": [
        *("bootstrap/topology/config.py", "bootstrap/health/status.py", "bootstrap/health/diagnosis/collect.py"),
    ],
    "bootstrap.topology.older.changes": ["bootstrap/cli/cluster.py", "bootstrap/cli/plan.py"],
    # What an older release has stored or created.
    "bootstrap.topology.older": [
        *("bootstrap/topology/release_record.py", "bootstrap/state/state_folder.py", "bootstrap/phases/upgrade.py"),
    ],
    "bootstrap.topology.older.machines": ["bootstrap/drivers/docker_machine.py"],
    "services.backup.older.gaps": ["services/backup/commands.py"],
    "services.console.older.same_file": ["services/console/releases/from_file.py"],
    "services.console.older.stop_times": ["services/console/releases/from_file.py"],
    "services.console.older.stored_values": ["services/console/releases/requests.py"],
    "services.router.older.default_paths": ["services/router/rules/routes.py", "services/router/state_file.py"],
    "services.router.older.inherited": ["services/router/router.py", "services/router/rules/routes.py"],
    "services.router.older.state_file": ["services/router/state_file.py"],
    "services.scheduler.older.instances": ["services/scheduler/storage/zookeeper.py"],
}


@cache
def _package(folder: Path) -> str:
    return f"{_package(folder.parent)}.{folder.name}" if (folder.parent / "__init__.py").exists() else folder.name


@cache
def _imports(file: Path) -> list[str]:
    """Return the full names of what a file imports, also inside functions."""
    names, nodes = [], ast.parse(file.read_bytes()).body
    for node in nodes:
        if isinstance(node, ast.ImportFrom):
            module = resolve_name("." * node.level + (node.module or ""), _package(file.parent))
            names += [f"{module}.{name.name}" for name in node.names]
        elif isinstance(node, ast.Import):
            names += [name.name for name in node.names]
        for block in ("body", "orelse", "handlers", "finalbody", "cases"):  # expressions import nothing
            nodes.extend(getattr(node, block, ()))
    return names


def _all_imports(*packages: str) -> list[tuple[str, str]]:
    files = (file for package in packages for file in (paths.CHECKOUT / package).rglob("*.py"))
    return [(str(file.relative_to(paths.CHECKOUT)), name) for file in files for name in _imports(file)]


@pytest.mark.parametrize(
    ("package", "order"),
    [
        ("services/console", CONSOLE_LAYERS),
        ("services/scheduler", SCHEDULER_LAYERS),
        ("utopia", UTOPIA_LAYERS),
        ("utopia_lib", LIBRARY_LAYERS),
    ],
)
def test_a_package_imports_downwards(package: str, order: tuple[str, ...]) -> None:
    folder, prefix = paths.CHECKOUT / package, f"{package.replace('/', '.')}."
    layers = {file: file.relative_to(folder).parts[0].removesuffix(".py") for file in folder.rglob("*.py")}
    assert set(layers.values()) == set(order)
    wrong = [
        f"{file.relative_to(folder)} imports {name}"
        for file, layer in layers.items()
        for name in _imports(file)
        if name.startswith(prefix) and name not in BELOW_ALL
        if not name.startswith(f"{prefix}older.")  # DOORS limits these
        if order.index(name.removeprefix(prefix).partition(".")[0]) < order.index(layer)
    ]
    assert not wrong


def test_bootstrap_knows_only_the_settings_of_a_service_and_only_starts_utopia() -> None:
    used = [(file, name) for file, name in _all_imports("bootstrap") if name.startswith(("services.", "utopia."))]
    beyond = [(file, name) for file, name in used if not re.match(r"services\.\w+\.settings\b", name)]
    assert beyond == [("bootstrap/base/developer_cli.py", "utopia.cli.main")]


def test_a_service_imports_no_other_but_for_the_stored_format_of_the_scheduler() -> None:
    pairs = {
        (file.split("/")[1], name.split(".")[1])
        for file, name in _all_imports("services")
        if name.startswith("services.")
    }
    assert {(user, used) for user, used in pairs if user != used} == {("backup", "scheduler")}


@pytest.mark.parametrize(
    ("package", "installed"),
    [
        ("utopia_lib", ("utopia_lib",)),
        ("utopia", ("utopia",)),
        ("services", ("services", "utopia_lib")),
        ("services/agent", ("services.agent.", "utopia_lib.")),  # packaging/test_layout.py checks which files
        ("services/database", ("services.database.",)),
        *((f"services/node/{name}", ()) for name in ("start_limits", "store_check", "wireguard")),
        ("services/node/self_check", ("utopia_lib.http.docker",)),
    ],
)
def test_a_program_imports_only_what_is_installed_with_it(package: str, installed: tuple[str, ...]) -> None:
    ours = [(file, name) for file, name in _all_imports(package) if name.partition(".")[0] in PACKAGES]
    assert [(file, name) for file, name in ours if not name.startswith(installed)] == []


@pytest.mark.parametrize(
    "name",
    [
        "utopia.definition:read",
        "bootstrap.base.paths:CHECKOUT",
        "bootstrap.contracts.own_plugin",
        "bootstrap.contracts.settling:settles",
    ],
)
def test_a_name_that_users_are_shown_imports(name: str) -> None:
    assert pkgutil.resolve_name(name)


def test_the_code_of_today_imports_older_code_only_through_its_doors() -> None:
    doors = [(pattern, older) for older, patterns in DOORS.items() for pattern in patterns]
    taken = {
        (file, name): [door for door in doors if fnmatch(file, door[0]) and f"{name}.".startswith(f"{door[1]}.")]
        for file, name in _all_imports(*PACKAGES)
        if "older" in name.split(".") and "/older/" not in file
    }
    assert [each for each, its in taken.items() if not its] == []
    assert set(doors).difference(*taken.values()) == set(), "remove these from DOORS"


def test_modules_and_packages_have_plain_names() -> None:
    folders = (*PACKAGES, "packaging", "reference", "tests")
    files = (file.relative_to(paths.CHECKOUT) for each in folders for file in (paths.CHECKOUT / each).rglob("*.py"))
    assert [file for file in files if re.search("/_[^_]", str(file))] == []


def test_no_modules_import_each_other_in_a_loop() -> None:
    files = {
        f"{_package(file.parent)}.{file.stem}".removesuffix(".__init__"): file
        for package in PACKAGES
        for file in (paths.CHECKOUT / package).rglob("*.py")
    }
    graph = {
        module: {name if name in files else name.rpartition(".")[0] for name in _imports(file)}
        for module, file in files.items()
    }
    assert "bootstrap.drivers.docker" in graph["bootstrap.drivers"], "imports inside functions must count"
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as error:
        pytest.fail(" imports ".join(reversed(error.args[1])))
