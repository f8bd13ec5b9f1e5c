"""Test that the settings and phase names of each release are still accepted."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
from releases import files
from releases.probes import laptop, settings

from bootstrap.phases import execute


def _each(part: str) -> Any:
    found = [(version, name) for version in files.versions() for name in files.read(version, "settings")[part]]
    return pytest.mark.parametrize(("version", "name"), found)


@pytest.fixture(autouse=True)
def _home() -> Iterator[None]:
    with laptop.home():
        yield


@_each("topologies")
def test_a_topology_is_valid_and_has_its_phases(version: str, name: str) -> None:
    record = files.read(version, "settings")
    plan = settings.plan_of(record["topologies"][name])
    for phase in record["phases"][name]:
        assert phase not in [each.name for each in execute.select(plan, skip=[phase])]
        assert len(execute.select(plan, only=[phase])) < len(plan.phases)
        assert len(execute.select(plan, start=phase)) <= len(plan.phases)


@_each("services")
def test_a_service_reads_its_old_file(version: str, name: str) -> None:
    document = files.read(version, "settings")["services"][name]
    read = settings.service(name, document)
    plain = {key: value for key, value in document.items() if isinstance(value, str | int) and hasattr(read, key)}
    assert plain
    assert {key: getattr(read, key) for key in plain} == plain
