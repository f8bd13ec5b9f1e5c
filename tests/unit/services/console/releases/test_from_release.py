"""Rollbacks: to which release, and what changes."""

from __future__ import annotations

from typing import Any

import pytest
from samples.release_documents import FILE, SETTINGS, V1, V2, facts, released, sent

from services.console.errors import ConsoleError
from services.console.records import specs
from services.console.releases import from_file, from_release
from services.console.releases.request import Request

NEWER = FILE.replace("1.4.2", "1.5.0").replace("EUR", "USD")
HISTORY = [
    ([1, 2], {}, 1),
    ([1, 2, 3], {2: {"result": "rolled back"}}, 1),
    ([1, 2, 3], {3: {"copy_of": 2}}, 1),  # further back, not forward again
    ([1], {}, None),
    ([1, 2], {1: {"result": "stopped"}}, None),
]


def rollback(request, known, release, definition):
    spec = from_release.wanted(request, known, release, specs.released(known.app, release, definition))
    return from_release.drafted(request, known, release, spec, "")


@pytest.mark.parametrize(("numbers", "fields", "expected"), HISTORY)
def test_the_last_good_release(numbers: list[int], fields: dict[int, Any], expected: int | None) -> None:
    known = facts(sent(), *(released(number, **fields.get(number, {})) for number in reversed(numbers)))
    if expected is None:
        with pytest.raises(ConsoleError, match="no earlier release"):
            from_release.target(Request(do="rollback"), known)
    else:
        assert from_release.target(Request(do="rollback"), known).release == expected


def test_an_unknown_release_lists_the_others() -> None:
    with pytest.raises(ConsoleError) as caught:
        from_release.target(Request(do="rollback", release=7), facts(sent(), released(2), released(1)))
    assert caught.value.lines == ("releases that were live: 2, 1",)


def test_the_number_of_instances_stays() -> None:
    old = released(1, FILE + "routes: [old.example.com]", version=V1, at=0.0)
    new = released(2, NEWER, version=V2, at=3 * 86400.0)
    draft = rollback(Request(do="rollback"), facts(sent(NEWER) | {"instances": 6}, new, old), old, sent())
    assert draft.title == "release 2 -> 3, a copy of release 1 (was live for 3 days)"
    assert [f"{change.name}: {change.text}" for change in draft.changes] == [
        "image: 1.5.0 -> 1.4.2",
        "config: CURRENCY  USD -> EUR",
        "routes: cart.example.com -> old.example.com",
        "instances: 6 (unchanged)",
    ]
    assert draft.definition is not None
    assert draft.definition["instances"] == 6
    assert draft.release["copy_of"] == 1
    later = facts(draft.definition, released(3, **draft.release), new, old)  # the same file again: nothing to change
    request = Request(do="deploy", file=FILE + "routes: [old.example.com]")
    again = from_file.drafted(request, later, from_file.wanted(request, later, SETTINGS), "")
    assert [change.name for change in again.changes] == ["instances"]


def test_only_the_image() -> None:
    old, new = released(1), released(2, NEWER + "routes: [new.example.com]")
    draft = rollback(Request(do="rollback", only="image"), facts(sent(NEWER), new, old), old, sent())
    assert [change.name for change in draft.changes] == ["image", "instances"]
    assert draft.routes == ["new.example.com"]


def test_marathon_has_dropped_the_definition() -> None:
    with pytest.raises(ConsoleError, match="no longer has the definition of release 1"):
        rollback(Request(do="rollback"), facts(sent(), released(2)), released(1, spec=None), None)
