"""The folder of tools. tests/e2e/hosts/test_installed.py fills one, and installs from it."""

from __future__ import annotations

import hashlib
import re
import tomllib
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.specifiers import SpecifierSet

from bootstrap.artifacts import tools, wheelhouse
from bootstrap.base import paths
from bootstrap.base.errors import ArtifactError, UsageError

PROJECT = tomllib.loads((paths.CHECKOUT / "pyproject.toml").read_text())


def quiet(_node: str, _text: str) -> None:
    pass


def pins(lock: Path) -> dict[str, str]:
    return dict(re.findall(r"(?m)^([\w.-]+)==(\S+)", lock.read_text()))


def test_operators_get_the_versions_that_are_tested() -> None:
    locked, tested = pins(tools.LOCK), pins(paths.CHECKOUT / "requirements.lock")
    assert locked.items() < tested.items()
    assert "utopia" not in locked, "in a package index, that name is a third party's"
    for needed in map(Requirement, PROJECT["project"]["dependencies"]):
        assert locked[needed.name] in needed.specifier
    assert PROJECT["build-system"]["requires"] == [f"hatchling=={tested['hatchling']}"]


def test_pip_accepts_every_python_from_the_oldest_with_wheels() -> None:
    supported = SpecifierSet(PROJECT["project"]["requires-python"])
    accepted = tuple(supported.filter(f"3.{minor}" for minor in range(30)))
    assert accepted[: len(tools.PYTHONS)] == tools.PYTHONS
    assert accepted[-1] == "3.29", "with an upper limit, pip rejects the Python of a new laptop"


def test_a_project_has_one_line_with_the_hashes_of_all_its_wheels(tmp_path: Path) -> None:
    for python in ("cp311", "cp313"):
        (tmp_path / f"a_b-1.0-{python}-{python}-linux_x86_64.whl").write_text(python)
    first, second = (hashlib.sha256(content).hexdigest() for content in (b"cp311", b"cp313"))
    assert tools.requirements(tmp_path) == f"a_b==1.0 --hash=sha256:{first} --hash=sha256:{second}\n"


@pytest.mark.parametrize("place", [".", "file", "file/tools", "file/more/tools"])
def test_existing_files_stay(tmp_path: Path, place: str) -> None:
    (tmp_path / "file").write_text("precious")
    with pytest.raises(UsageError):
        tools.write(tmp_path / place, quiet)
    assert (tmp_path / "file").read_text() == "precious"


def test_a_failed_build_leaves_nothing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(wheelhouse, "ensure", lambda *_, **__: tmp_path)
    monkeypatch.setattr(paths, "CHECKOUT", tmp_path)  # no project
    with pytest.raises(ArtifactError):
        tools.write(tmp_path / "tools", quiet)
    assert list(tmp_path.iterdir()) == []
