"""The packages of `bootstrap`, the console and the scheduler are layers: each imports only those below it.

docs/packages.py has the order for `bootstrap`.
"""

from __future__ import annotations

import ast
import runpy
from functools import cache
from graphlib import CycleError, TopologicalSorter
from importlib.util import resolve_name
from pathlib import Path

import pytest

import services
from bootstrap.base import paths
from services.console.moved import MOVED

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


# Packages and single modules, from the top to the bottom.
CONSOLE_LAYERS = (
    *("__init__", "__main__", "program", "server", "failed_requests", "login"),
    *(
        "older",
        "pages",
        "api",
        "company",
        "exec",
        "_rollout",
        "data",
        "autoscaling",
        "_sets",
        "releases",
        "config",
        "explain",
        "rules",
        "webhooks",
        "runs",
    ),
    *("logs", "records", "platform", "state"),
    *("audit", "defects", "errors", "phrases", "settings", "webhook_addresses", "moved"),
)
SCHEDULER_LAYERS = (
    *("__init__", "__main__", "api", "core", "measuring", "drains", "launching", "recovery", "deployments", "runs"),
    *("links", "secrets", "storage", "mesos", "placement", "prober", "instances", "settings", "policy", "root"),
    *("definitions", "events", "garbage", "metrics", "pace", "clock", "wall_clock"),
)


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


@pytest.mark.parametrize(("service", "order"), [("console", CONSOLE_LAYERS), ("scheduler", SCHEDULER_LAYERS)])
def test_a_service_imports_downwards_and_by_the_paths_of_today(service: str, order: tuple[str, ...]) -> None:
    folder, old = paths.CHECKOUT / "services" / service, {*MOVED, *services.MOVED}
    layers = {file: file.relative_to(folder).parts[0].removesuffix(".py") for file in folder.rglob("*.py")}
    assert set(layers.values()) == set(order)
    wrong = [
        f"{file.relative_to(folder)} imports {name}"
        for file, layer in layers.items()
        for name in _imports(file)
        if name.startswith(f"services.{service}.")
        if {name, name.rpartition(".")[0]} & old or order.index(name.split(".")[2]) < order.index(layer)
    ]
    assert not wrong


def test_no_modules_import_each_other_in_a_loop() -> None:
    files = {
        f"{_package(file.parent)}.{file.stem}".removesuffix(".__init__"): file
        for package in ("bootstrap", "services", "utopia", "packaging/mesos/python/utopia_mesos")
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
