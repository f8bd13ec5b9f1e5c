"""Test that the functions, classes and methods of a release still exist, and accept the same calls."""

from __future__ import annotations

import importlib
from operator import attrgetter

import pytest
from releases import files
from releases.probes import python

import bootstrap
import services

# Callers get these from a function, and cannot construct them: their fields are running parts of a service.
ONLY_RETURNED = {"services.scheduler.core.Core"}


@pytest.mark.parametrize("version", files.versions("python"))
def test_every_call_still_works(version: str) -> None:
    broken = []
    for path, names in files.read(version, "python").items():
        module = importlib.import_module(path)
        for name, old in names.items():
            try:
                value = attrgetter(name)(module)
            except AttributeError:
                broken.append(f"{path}.{name} is gone")
                continue
            if old is None or f"{path}.{name}" in ONLY_RETURNED:
                continue
            if (new := python.parameters(value)) is None or not python.accepts(new, old):
                broken.append(f"{path}.{name}: ({old}) has become ({new})")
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


def test_the_module_paths_of_0_1_0_give_the_modules_of_today() -> None:
    moved = bootstrap.MOVED | services.MOVED
    assert [old for old, new in moved.items() if importlib.import_module(old) is not importlib.import_module(new)] == []
    assert [new for new in moved.values() if importlib.import_module(new).__name__ != new] == []
