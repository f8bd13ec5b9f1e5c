"""A tree of groups as a list of documents."""

from __future__ import annotations

import dataclasses

import orjson

from services.scheduler.definitions import output, parse
from services.scheduler.definitions.app import App
from services.scheduler.definitions.group import Group

V, LATER = "2026-01-01T00:00:00.000Z", "2026-01-03T00:00:00.000Z"
APP = App(id="/team/web", version=LATER, last_scaling_at=V, last_config_change_at=V)


def test_a_tree_is_read_as_it_was_written() -> None:
    tree = (
        Group()
        .with_app(APP)
        .with_app(dataclasses.replace(APP, id="/web", version=V))
        .with_group(Group("/strict/empty", dependencies=("/team",), version=V))
        .with_group(Group("/team/inner", version=V))
    )
    tree = tree.with_group(dataclasses.replace(tree.groups["/strict"], enforce_role=True))
    documents = orjson.loads(orjson.dumps(output.stored_groups(tree)))
    assert [document["id"] for document in documents] == ["/", "/team", "/team/inner", "/strict", "/strict/empty"]
    assert parse.stored_tree(documents, tree.all_apps().values()) == tree


def test_groups_that_are_missing_are_made() -> None:
    tree = parse.stored_tree([], [APP])
    assert tree == Group().with_app(APP)
    assert parse.stored_tree([], []) == Group()
