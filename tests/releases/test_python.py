"""Test that the functions, classes and methods of a release still exist, and accept the same calls."""

from __future__ import annotations

import argparse
import ast
import importlib
import io
import subprocess
import tarfile
from operator import attrgetter
from typing import NamedTuple

import pytest
from labs.older_release import COMMITS
from releases import files
from releases.probes import python

from bootstrap.base import paths

# A later release gave these other fields, and only one form can stay. The changelog lists them. Add nothing newer.
GROWN = {
    "0.2.0": {"services.console.releases.changes.Change"},
    "0.3.0": {
        "services.console.explain.trends.Past",
        "services.console.pages.charts.Chart",
        "services.console.platform.secrets.Secret",
    },
}
REPLACED = {"0.2.0": {"packaging/mesos/python/utopia_mesos/docker_run.py.RunLine"}}


@pytest.mark.parametrize("record", ["python", "packaging"])
@pytest.mark.parametrize("version", files.versions("python"))
def test_every_call_still_works(version: str, record: str) -> None:
    broken = []
    for path, names in files.read(version, record).items():
        module = python.load(path)
        for name, old in names.items():
            try:
                value = attrgetter(name)(module)
            except AttributeError:
                broken.append(f"{path}.{name} is gone")
                continue
            if old is None or f"{path}.{name}" in REPLACED.get(version, ()):
                continue
            if not python.unpacks(value, old) and f"{path}.{name}" not in GROWN.get(version, ()):
                broken.append(f"{path}.{name} can no longer be unpacked into ({old})")
            if not python.works(value, old):
                broken.append(f"{path}.{name}: ({old}) has become ({python.parameters(value)})")
    assert not broken, f"Programs for {version} rely on these. See CONTRIBUTING.md:\n" + "\n".join(broken)


@pytest.mark.parametrize(
    ("new", "works"),
    [
        ("a b= .c .d=", True),
        ("a= b= c e= .d= *rest", True),
        ("b= a .c .d=", False),
        ("a e= b= .c .d=", False),
        ("a b .c .d=", False),
        ("a .b= .c .d=", False),
        ("a b= .c .d", False),
        ("a b= .c", False),
        ("a b= .c .d= .e", False),
    ],
)
def test_which_changes_of_parameters_are_breaks(new: str, works: bool) -> None:
    assert python.accepts(new, "a b= .c .d=") is works


def test_a_named_tuple_cannot_grow() -> None:
    class Grown(NamedTuple):
        a: int
        b: int = 0

    assert (python.works(Grown, "a"), python.unpacks(Grown, "a"), python.unpacks(Grown, "a b=")) == (True, False, True)


def test_private_packages_are_not_promised() -> None:
    modules = ["utopia.cli", "utopia.cli._parser", "utopia._abbreviations", "utopia._abbreviations.released"]
    assert list(filter(python.is_public, modules)) == ["utopia.cli"]


def test_an_unused_parameter_keeps_its_name_too() -> None:
    assert not python.accepts("parser", "_parser")


@pytest.mark.parametrize("keyword", ["_parser", "parser"])
@pytest.mark.parametrize(("path", "option"), [("utopia.cli.restart", "--process"), ("bootstrap.cli.status", "--all")])
def test_a_renamed_parameter_has_both_names(path: str, option: str, keyword: str) -> None:
    parser = argparse.ArgumentParser()
    importlib.import_module(path).add_arguments(**{keyword: parser})
    assert option in parser.format_help()


@pytest.mark.release
@pytest.mark.parametrize("version", ["0.2.0", "0.3.0"])
def test_every_call_of_a_check_still_works(version: str) -> None:
    """The records of these releases lack the checks, so they come from git's history."""
    command = ["git", "archive", COMMITS[version], "bootstrap/contracts/test_*.py"]
    broken = []
    with tarfile.open(fileobj=io.BytesIO(subprocess.check_output(command, cwd=paths.CHECKOUT))) as archive:
        for file in filter(tarfile.TarInfo.isfile, archive):
            module = importlib.import_module(file.name.removesuffix(".py").replace("/", "."))
            for check in ast.parse(archive.extractfile(file).read()).body:
                if isinstance(check, ast.FunctionDef) and check.name.startswith("test_"):
                    old = [*(each.arg for each in check.args.args), *(f".{each.arg}" for each in check.args.kwonlyargs)]
                    if not python.works(getattr(module, check.name, None), " ".join(old)):
                        broken.append(f"{module.__name__}.{check.name}{old}")
    assert not broken, "keep these calls with contracts/older/calls.py"
