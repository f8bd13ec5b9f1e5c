"""Newer rules reject new definitions, and leave alone what an older release has stored."""

from __future__ import annotations

from typing import Any

import pytest

from services.scheduler.definitions import output, parse, reading, stored, update
from services.scheduler.definitions.errors import InvalidDefinition
from services.scheduler.definitions.group import Group
from services.scheduler.definitions.rules import Policy

OLD, NEW = "2026-01-01T00:00:00.000Z", "2026-02-01T00:00:00.000Z"
LENIENT = Policy(lenient=True)
BRIDGE = {"networks": [{"mode": "container/bridge"}]}
DOCKER = {"type": "DOCKER", "docker": {"image": "web"}}
MAPPINGS = {"portMappings": [], "docker": {"image": "web", "portMappings": [{"containerPort": 80}]}}
CASES: dict[str, tuple[dict[str, Any], str]] = {
    "check on a bridge": ({"container": DOCKER, "check": {"tcp": {}}, **BRIDGE}, "/"),
    "check on the host": ({"container": DOCKER, "check": {"tcp": {}}}, "/"),
    "both mappings": ({"container": MAPPINGS, **BRIDGE}, "/container"),
    "no port": ({"env": {"BAMBOO_TCP_PORT": "1\nbind :2"}}, "/env/BAMBOO_TCP_PORT"),
    "two lines": ({"healthChecks": [{"protocol": "HTTP", "path": "/\nx"}]}, "/healthChecks(0)/path"),
}
each_case = pytest.mark.parametrize(("fields", "path"), CASES.values(), ids=CASES)


def document(fields: dict[str, Any]) -> dict[str, Any]:
    return {"id": "/web", "cmd": "serve", **fields}


@each_case
def test_a_new_definition_is_rejected(fields: dict[str, Any], path: str) -> None:
    plain = parse.app(document({}), version=OLD)
    for attempt in (
        lambda: parse.app(document(fields), version=NEW),
        lambda: update.app(plain, document(fields), partial=False, version=NEW),
        lambda: update.app(plain, fields, partial=True, version=NEW),
    ):
        with pytest.raises(InvalidDefinition) as raised:
            attempt()
        assert [each["path"] for each in raised.value.details] == [path]


@pytest.mark.parametrize("fields", [fields for fields, _ in CASES.values()], ids=CASES)
def test_a_stored_one_opens_scales_and_changes(fields: dict[str, Any]) -> None:
    old = stored.decode(stored.encode(parse.app(document(fields), version=OLD, policy=LENIENT)))
    assert reading.problem_of(old) is None
    assert update.app(old, {"instances": 3}, partial=True, version=NEW).instances == 3
    assert update.app(old, output.app(old) | {"mem": 99}, partial=False, version=NEW).mem == 99
    root = parse.group({"apps": [output.app(old) | {"mem": 99}]}, Group("/", {old.id: old}), version=NEW)
    assert root.apps[old.id].mem == 99


def test_another_wrong_value_is_a_new_mistake() -> None:
    old = parse.app(document({"env": {"BAMBOO_TCP_PORT": "a"}}), version=OLD, policy=LENIENT)
    with pytest.raises(InvalidDefinition):
        update.app(old, {"env": {"BAMBOO_TCP_PORT": "b"}}, partial=True, version=NEW)


@pytest.mark.parametrize(
    "fields",
    [
        {"container": DOCKER | {"type": "MESOS"}, "check": {"tcp": {}}},
        {"container": {"portMappings": [{}], "docker": {"image": "web", "portMappings": []}}, **BRIDGE},
        {"env": {"BAMBOO_TCP_PORT": ""}, "healthChecks": [{"protocol": "HTTP", "path": "/it's"}]},
    ],
)
def test_what_marathon_accepts_too(fields: dict[str, Any]) -> None:
    assert parse.app(document(fields), version=NEW).id == "/web"
