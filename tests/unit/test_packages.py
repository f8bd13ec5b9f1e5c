"""The packages of `bootstrap` and of the console are layers: each imports only those below it.

docs/packages.py has the order for `bootstrap`.
"""

from __future__ import annotations

import ast
import runpy
from pathlib import Path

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


CONSOLE = paths.CHECKOUT / "services" / "console"
# Packages and single modules, from the top to the bottom.
CONSOLE_LAYERS = (
    *("__init__", "__main__", "program", "server", "failed_requests", "login"),
    *("older", "pages", "api", "company", "exec", "data", "releases", "config", "explain", "rules", "webhooks", "runs"),
    *("logs", "records", "platform", "state"),
    *("audit", "defects", "errors", "phrases", "settings", "webhook_addresses", "moved"),
)


def _console_imports(file: Path) -> list[str]:
    """Return the full names of what a file imports from the console."""
    names = []
    for node in ast.walk(ast.parse(file.read_text(encoding="utf-8"))):
        if isinstance(node, ast.ImportFrom):
            names += [f"{node.module}.{name.name}" for name in node.names]
        elif isinstance(node, ast.Import):
            names += [name.name for name in node.names]
    return [name for name in names if name.startswith("services.console.")]


def test_the_console_imports_downwards_and_by_the_paths_of_today() -> None:
    layers = {file: file.relative_to(CONSOLE).parts[0].removesuffix(".py") for file in CONSOLE.rglob("*.py")}
    assert set(layers.values()) == set(CONSOLE_LAYERS)
    wrong = [
        f"{file.relative_to(CONSOLE)} imports {name}"
        for file, layer in layers.items()
        for name in _console_imports(file)
        if {name, name.rpartition(".")[0]} & MOVED.keys()
        or CONSOLE_LAYERS.index(name.split(".")[2]) < CONSOLE_LAYERS.index(layer)
    ]
    assert not wrong
