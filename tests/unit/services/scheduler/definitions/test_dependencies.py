from __future__ import annotations

import pytest
from harness.work import Lines
from hypothesis import given
from hypothesis import strategies as st

from services.scheduler.definitions import dependencies
from services.scheduler.definitions.app import App
from services.scheduler.definitions.errors import InvalidDefinition
from services.scheduler.definitions.group import Group

V = "2026-01-01T00:00:00.000Z"


def tree(apps: dict[str, list[str]], groups: dict[str, list[str]] | None = None) -> Group:
    root = Group()
    for app_id, needs in apps.items():
        app = App(id=app_id, version=V, last_scaling_at=V, last_config_change_at=V, dependencies=tuple(needs))
        root = root.with_app(app)
    for group_id, needs in (groups or {}).items():
        old = root.group(group_id) or Group(group_id)
        root = root.with_group(Group(group_id, old.apps, old.groups, tuple(needs)))
    return root


@pytest.mark.parametrize(
    ("apps", "groups", "expected"),
    [
        ({}, {}, []),
        ({"/b": [], "/a": []}, {}, [["/a", "/b"]]),
        ({"/web": ["/db"], "/db": []}, {}, [["/db"], ["/web"]]),
        ({"/web": ["/gone"]}, {}, [["/web"]]),
        ({"/c": ["/b"], "/b": ["/a"], "/a": [], "/d": ["/a"]}, {}, [["/a"], ["/b", "/d"], ["/c"]]),
        ({"/web": ["/data"], "/data/x": [], "/data/y/z": ["/data/x"]}, {}, [["/data/x"], ["/data/y/z"], ["/web"]]),
        ({"/a/x": [], "/b/y": [], "/b/c/z": []}, {"/b": ["/a"]}, [["/a/x"], ["/b/c/z", "/b/y"]]),
        ({"/a/x": [], "/b/y": []}, {"/b": ["/a/x"]}, [["/a/x"], ["/b/y"]]),
        ({"/a/x": [], "/b/y": [], "/c/z": []}, {"/b": ["/a"], "/c": ["/b"]}, [["/a/x"], ["/b/y"], ["/c/z"]]),
        ({"/a/x": [], "/c/z": []}, {"/c": ["/b"], "/b": ["/a"]}, [["/a/x", "/c/z"]]),
    ],
)
def test_what_is_needed_comes_first(
    apps: dict[str, list[str]], groups: dict[str, list[str]], expected: list[list[str]]
) -> None:
    assert dependencies.order(tree(apps, groups)) == expected


@pytest.mark.parametrize(
    ("apps", "groups", "cycle"),
    [
        ({"/a": ["/b"], "/b": ["/a"]}, {}, "/a -> /b -> /a"),
        ({"/a": ["/a"]}, {}, "/a -> /a"),
        ({"/g/a": ["/g"], "/g/b": []}, {}, "/g/a -> /g/a"),
        ({"/x/a": [], "/y/b": []}, {"/x": ["/y"], "/y": ["/x"]}, "/x/a -> /y/b -> /x/a"),
        ({"/a": ["/"], "/b": []}, {}, "/a -> /a"),
        ({"/g/a": ["/b"], "/b": []}, {"/": ["/g"]}, "/g/a -> /g/a"),
        ({"/free": [], "/c": ["/d"], "/d": ["/e"], "/e": ["/d"]}, {}, "/d -> /e -> /d"),
    ],
)
def test_a_cycle_is_named(apps: dict[str, list[str]], groups: dict[str, list[str]], cycle: str) -> None:
    with pytest.raises(InvalidDefinition) as error:
        dependencies.order(tree(apps, groups))
    assert error.value.body == {
        "message": "Object is not valid",
        "details": [{"path": "/", "errors": [f"Dependency graph has cyclic dependencies: {cycle}"]}],
    }


@given(st.lists(st.tuples(st.integers(0, 9), st.integers(0, 9)), max_size=25))
def test_every_application_is_there_once_and_after_what_it_needs(pairs: list[tuple[int, int]]) -> None:
    needs: dict[str, list[str]] = {f"/app-{number}": [] for number in range(10)}
    for one, other in pairs:
        if one > other:
            needs[f"/app-{one}"].append(f"/app-{other}")
    layers = dependencies.order(tree(needs))
    place = {app_id: index for index, layer in enumerate(layers) for app_id in layer}
    assert sorted(app_id for layer in layers for app_id in layer) == sorted(needs)
    for app_id, needed in needs.items():
        # Not only after what it needs: right after the last of it.
        assert place[app_id] == max((place[each] + 1 for each in needed), default=0)


def test_big_groups_that_need_each_other_in_milliseconds() -> None:
    apps = {f"/team-{number % 10}/web-{number}": [] for number in range(1000)}
    groups = {f"/team-{number}": [f"/team-{number - 1}"] for number in range(1, 10)}
    root = tree(apps, groups)
    with Lines(most=150 * len(apps)):  # each needs 47
        layers = dependencies.order(root)
    assert [len(layer) for layer in layers] == [100] * 10
