"""Test numbers of any size: they cannot break more than their own request."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from typing import Any

import orjson
import pytest
from harness.work import assert_linear

from services.scheduler.definitions import output, parse, schema, shapes, update
from services.scheduler.definitions.errors import InvalidDefinition
from services.scheduler.definitions.group import Group

V1, V2 = "2026-01-01T00:00:00.000Z", "2026-01-02T00:00:00.000Z"
MOST = 2**63 - 1


def numbers(shape: Any, path: str = "", seen: frozenset[int] = frozenset()) -> Iterator[tuple[str, Mapping[str, Any]]]:
    """Yield (path, bounds) of every number below a shape, found through the references of the shape's function."""
    if id(shape) in seen or not inspect.isfunction(shape):
        return
    seen |= {id(shape)}
    parts = inspect.getclosurevars(shape)
    made_by = shape.__qualname__.partition(".")[0]
    if made_by in ("number", "integer"):
        yield path, parts.nonlocals
    if made_by == "record":
        for name, field in parts.nonlocals["fields"].items():
            yield from numbers(field, f"{path}/{name}", seen)
        return
    for inner in (*parts.nonlocals.values(), *(each for each in parts.globals.values() if inspect.isfunction(each))):
        if inner not in vars(shapes).values():
            yield from numbers(inner, path, seen)


FOUND = dict(numbers(schema.GROUP))


def test_the_walk_finds_numbers_everywhere() -> None:
    assert {
        "/apps/mem",
        "/apps/resourceLimits/cpus",
        "/apps/container/portMappings/hostPort",
        "/apps/readinessChecks/httpStatusCodesForReady",
        "/apps/unreachableStrategy/expungeAfterSeconds",
        "/apps/upgradeStrategy/maximumOverCapacity",
        "/groups/scaleBy",
    } <= FOUND.keys()


@pytest.mark.parametrize("path", sorted(path for path in FOUND if not path.endswith("/apps/ports")))
def test_every_number_has_bounds(path: str) -> None:
    assert 0 <= FOUND[path]["least"] <= FOUND[path]["most"] <= MOST


def document(path: str, value: Any) -> dict[str, Any]:
    """Return an application with `value` at a path of the schema. Lists have one item."""
    *way, last = path.removeprefix("/apps/").split("/")
    whole: dict[str, Any] = {"id": "/web", "cmd": "serve"}
    node = whole
    for name in way:
        node = node.setdefault(name, {})
    node[last] = value
    return whole


SCALARS = sorted(path for path in FOUND if path.startswith("/apps/") and path.count("/") == 2 and path != "/apps/ports")


@pytest.mark.parametrize("value", [1e20, 1e308, 2**64, 10**400], ids=["1e20", "1e308", "2**64", "10**400"])
@pytest.mark.parametrize("path", [*SCALARS, "/apps/resourceLimits/mem", "/apps/upgradeStrategy/maximumOverCapacity"])
def test_a_huge_number_is_refused_with_its_value_and_the_limit(path: str, value: float) -> None:
    old = parse.app({"id": "/web", "cmd": "serve"}, version=V1)
    whole = document(path, value)
    calls: list[Callable[[], object]] = [
        lambda: parse.app(whole, version=V1),
        lambda: update.app(old, whole, partial=True, version=V2),
        lambda: parse.group({"id": "/team", "apps": [{**whole, "id": "web"}]}, Group(), version=V1),
    ]
    for call in calls:
        with pytest.raises(InvalidDefinition) as refused:
            call()
        errors = {each["path"].removeprefix("/apps(0)"): each["errors"] for each in refused.value.details}
        (error,) = errors[path.removeprefix("/apps")]
        limit = f"error.max: at most {FOUND[path]['most']}, not 1"
        assert error.startswith((limit, "error.expected.int: a whole number of 32 bits"))


@pytest.mark.parametrize("value", [float("nan"), float("inf"), float("-inf")])
def test_no_number(value: float) -> None:
    with pytest.raises(InvalidDefinition, match=r"/mem: error\.expected\.jsnumber"):
        parse.app({"id": "/web", "cmd": "serve", "mem": value}, version=V1)


def test_a_group_does_not_grow_beyond_all_bounds() -> None:
    root = Group().with_app(parse.app({"id": "/team/web", "cmd": "serve", "instances": 1000}, version=V1))
    with pytest.raises(
        InvalidDefinition, match=r"/scaleBy: /team/web would have 1000000000 instances: at most 1000000"
    ):
        parse.group({"id": "/team", "scaleBy": 1_000_000}, root, version=V2)


@pytest.mark.parametrize("field", ["cpus", "mem", "disk", "backoff_factor", "backoff_seconds"])
def test_what_an_older_release_stored_can_still_be_shown(field: str) -> None:
    app = replace(parse.app({"id": "/web", "cmd": "serve"}, version=V1), **{field: 1e20})
    stored = parse.stored(orjson.loads(orjson.dumps(output.stored(app))))
    assert 1e20 in orjson.loads(orjson.dumps(output.app(stored))).values()


def test_a_long_list_takes_no_time() -> None:
    def read(size: int) -> None:
        document = {"id": "/web", "cmd": "serve", "dependencies": [f"/a{number}" for number in range(size)] * 2}
        assert len(parse.app(document, version=V1).dependencies) == size

    assert_linear(lambda size: partial(read, size), 20_000)
