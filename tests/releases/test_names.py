"""Test that no command, option, exit status, JSON key, route or metric of the latest release is gone."""

from __future__ import annotations

from releases import files
from releases.comparing import Names
from releases.probes import commands, declared, developers, marathon, ongoing, project

RELEASE = files.latest()


def test_every_name_still_exists() -> None:
    today = declared.names() | marathon.story()[1] | developers.story()[1] | ongoing.story()[1]
    _compare(files.read(RELEASE, "names"), today | commands.names(files.read(RELEASE, "settings")["topologies"]))


def test_every_name_of_databases_sets_and_autoscaling_still_exists() -> None:
    _compare(files.read(RELEASE, "project")["names"], project.story()[1])


def _compare(then: dict[str, list[str]], today: Names) -> None:
    gone = []
    for group, names in then.items():
        gone += [f"{group}: {name}" for name in names if name not in today[group]] if group in today else [group]
    assert not gone, f"Users of {RELEASE} rely on these. Keep them next to the new names:\n" + "\n".join(gone)
