from __future__ import annotations

from dataclasses import replace

import pytest
from harness.work import Lines
from hypothesis import given
from hypothesis import strategies as st

from services.scheduler.definitions.app import App
from services.scheduler.definitions.group import NO_VERSION, Group
from services.scheduler.definitions.paths import below, canonical, chain, parent

V1, V2, V3 = "2026-01-01T00:00:00.000Z", "2026-01-02T00:00:00.000Z", "2026-01-03T00:00:00.000Z"


def app(app_id: str, version: str = V1) -> App:
    return App(id=app_id, version=version, last_scaling_at=version, last_config_change_at=version)


def test_groups_are_made_on_the_way() -> None:
    root = Group().with_app(app("/a/b/web"))
    assert [group.id for group in root.transitive_groups()] == ["/", "/a", "/a/b"]
    assert root.app("/a/b/web") == app("/a/b/web")
    assert root.app("/a/web") is None
    assert root.app("/x/y/web") is None
    assert root.group("/a/b") is root.groups["/a"].groups["/a/b"]
    assert root.group("/a/b/web") is None
    assert root.group("/") is root


def test_an_inner_group_knows_its_own() -> None:
    inner = Group().with_app(app("/a/b/web")).groups["/a"]
    assert inner.app("/a/b/web") == app("/a/b/web")
    assert inner.group("/other") is None
    assert inner.group("/") is None
    assert set(inner.with_app(app("/a/b/c/db")).all_apps()) == {"/a/b/web", "/a/b/c/db"}


def test_removing_the_last_leaves_the_group() -> None:
    root = Group().with_app(app("/a/web")).without_app("/a/web", version=V2)
    assert root == Group(groups={"/a": Group("/a", version=V2)}, version=V2)
    assert root.without_app("/a/web") is root
    assert root.without_group("/a") == Group(version=V2)
    assert root.without_group("/x/y") is root
    assert root.without_group("/") is root


def test_versions_of_the_way_grow() -> None:
    root = Group().with_app(app("/a/web", V2)).with_app(app("/b/web", V1))
    assert (root.version, root.groups["/a"].version, root.groups["/b"].version) == (V2, V2, V2)
    assert root.with_app(app("/b/web", V1), version=V3).groups["/b"].version == V3
    assert root.with_group(Group("/c", version=V3)).version == V3
    assert Group().version == NO_VERSION


def test_the_root_is_replaced() -> None:
    assert Group(version=V2).with_group(Group(enforce_role=True, version=V1)) == Group(enforce_role=True, version=V2)


def test_what_was_is_not_changed() -> None:
    before = Group().with_app(app("/a/web")).with_app(app("/b/web"))
    apps = dict(before.all_apps())
    after = before.with_app(app("/a/web", V2)).without_app("/b/web").with_app(app("/c"))
    assert before.all_apps() == apps
    assert set(after.all_apps()) == {"/a/web", "/c"}


IDS = st.lists(st.sampled_from("abc"), min_size=1, max_size=3).map(lambda parts: "/" + "/".join(parts) + "/app")
CHANGES = st.lists(st.tuples(st.booleans(), IDS, st.sampled_from([V1, V2, V3])), max_size=30)


@given(CHANGES)
def test_is_as_good_as_a_flat_mapping(changes: list[tuple[bool, str, str]]) -> None:
    root, flat = Group(), {}
    for adds, app_id, version in changes:
        if adds:
            root = root.with_app(app(app_id, version))
            flat[app_id] = app(app_id, version)
        else:
            root = root.without_app(app_id)
            flat.pop(app_id, None)
        assert root.all_apps() == flat
        assert root.app(app_id) == flat.get(app_id)
    groups = {group.id: group for group in root.transitive_groups()}
    assert all(root.group(group_id) is group for group_id, group in groups.items())
    assert all(parent(inner) == group.id for group in groups.values() for inner in (*group.groups, *group.apps))
    assert all(inner.version <= group.version for group in groups.values() for inner in group.groups.values())


def test_a_thousand_applications_in_milliseconds() -> None:
    root = Group()
    for number in range(1000):
        root = root.with_app(app(f"/team-{number % 20}/part-{number % 5}/web-{number}"))
    assert len(root.all_apps()) == 1000
    changed = replace(root.all_apps()["/team-7/part-2/web-7"], instances=3)
    for _ in range(100):
        with Lines(most=1000):  # less than one for each application
            root = root.with_app(changed)
            assert root.all_apps()[changed.id] is changed


@pytest.mark.parametrize(
    ("path", "base", "expected"),
    [
        ("a", "/", "/a"),
        ("a/b", "/x", "/x/a/b"),
        ("/a", "/x", "/a"),
        ("../a", "/x/y", "/x/a"),
        ("../../../a", "/x", "/a"),
        ("", "/x", "/x"),
        ("", "/", "/"),
        ("/", "/x", "/"),
        ("/a/../b/", "/", "/b"),
    ],
)
def test_canonical(path: str, base: str, expected: str) -> None:
    assert canonical(path, base) == expected


def test_paths() -> None:
    assert chain("/") == []
    assert chain("/a/b/c") == ["/a", "/a/b", "/a/b/c"]
    assert (parent("/a/b"), parent("/a"), parent("/")) == ("/a", "/", "/")
    assert [below(path, "/a") for path in ("/a", "/a/b", "/ab", "/")] == [True, True, False, False]
    assert below("/a", "/")
