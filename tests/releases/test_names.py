"""Test that no command, option, exit status, JSON key, route or metric of a release is gone."""

from __future__ import annotations

from functools import cache

import pytest
from releases import abbreviations, files
from releases.comparing import Names
from releases.probes import commands, declared, developers, marathon, ongoing, project


@cache
def _today() -> Names:
    return declared.names() | marathon.story()[1] | developers.story()[1] | ongoing.story()[1]


@pytest.mark.parametrize("version", files.versions())
def test_every_name_still_exists(version: str) -> None:
    today = _today() | commands.names(files.read(version, "settings")["topologies"])
    _compare(version, files.read(version, "names"), today)


@pytest.mark.parametrize("version", files.versions("project"))
def test_every_name_of_databases_sets_and_autoscaling_still_exists(version: str) -> None:
    _compare(version, files.read(version, "project")["names"], project.story()[1])


def _compare(version: str, then: dict[str, list[str]], today: Names) -> None:
    gone = []
    for group, recorded in then.items():
        names = [name for name in recorded if name not in abbreviations.DECLARED]  # test_abbreviations.py has those
        gone += [f"{group}: {name}" for name in names if name not in today[group]] if group in today else [group]
    assert not gone, f"Users of {version} rely on these. Keep them next to the new names:\n" + "\n".join(gone)
