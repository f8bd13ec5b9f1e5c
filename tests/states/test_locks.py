"""Test that the lock files have all packages, also those that only other versions of Python need."""

from __future__ import annotations

import re
import sysconfig
from collections.abc import Callable, Iterator
from importlib import metadata
from pathlib import Path

import pytest
from harness import salt_venv
from packaging.requirements import Requirement

from bootstrap.artifacts import tools
from bootstrap.base import paths
from bootstrap.topology import debian

LEFT_OUT = {"timelib"}  # packaging/salt/requirements.in has the reason


def ours() -> Path:
    return Path(sysconfig.get_path("purelib"))


def salts() -> Path:
    (packages,) = (salt_venv.ensure() / "lib").glob("python3*/site-packages")
    return packages


@pytest.mark.parametrize(
    ("lock", "installed", "pythons"),
    [
        ("requirements.lock", ours, tools.PYTHONS),
        ("packaging/controller/requirements.lock", ours, tools.PYTHONS),
        ("packaging/services/requirements.lock", ours, debian.PYTHONS),
        ("packaging/salt/requirements.lock", salts, debian.PYTHONS),
    ],
)
def test_no_python_needs_a_package_that_the_lock_lacks(
    lock: str, installed: Callable[[], Path], pythons: tuple[str, ...]
) -> None:
    text = (paths.CHECKOUT / lock).read_text(encoding="utf-8")
    pinned = {normal(name): version for name, version in re.findall(r"(?m)^([\w.-]+)==(\S+)", text)}
    needed = {
        normal(requirement.name)
        for distribution in metadata.distributions(path=[str(installed())])
        if normal(distribution.metadata["Name"]) in pinned
        for python in pythons
        for requirement in requirements(distribution, python)
    }
    assert needed & set(pinned), "the packages are not installed here"
    assert needed - set(pinned) - LEFT_OUT == set()


def requirements(distribution: metadata.Distribution, python: str) -> Iterator[Requirement]:
    environment = {"python_version": python, "python_full_version": f"{python}.0", "extra": ""}
    for line in distribution.requires or []:
        requirement = Requirement(line)
        if requirement.marker is None or requirement.marker.evaluate(environment):
            yield requirement


def normal(name: str) -> str:
    return re.sub(r"[-_.]+", "-", name).lower()
