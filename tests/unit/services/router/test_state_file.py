"""Test the state that survives a restart."""

from __future__ import annotations

import copy
import functools
import itertools
import operator

import orjson
import pytest

from services.router import state_file
from services.router.haproxy import layout
from services.router.haproxy.model import Acl, Backend, Listener, Maps, Server, Shape, Wanted
from services.router.rules.codec import Rule


def test_round_trip(tmp_path):
    backend = Backend("b", "/a", Shape(sticky=True), (Server("t.1", "10.0.0.1", 80), Server("t.2", "10.0.0.2", 80)))
    want = Wanted(
        {"b": backend},
        Maps(hosts={"a.x": "b"}),
        (Acl("r", "path /x", "b", "/a"),),
        (Listener(7000, "tcp", "b", "/a"),),
    )
    known = layout.fresh(want, None, spare_backends=1, spare_slots=8, certificates="c")
    known.sections["b"].slots[1].state = "draining"
    rules = {"/a": Rule("/a", {"Acl": "path /x"})}
    path = tmp_path / "folder" / "state.json"
    state_file.write(str(path), state_file.encode({"/a": {"id": "/a"}}, 17.5, rules, {"a.x": "/a"}, known))
    assert path.stat().st_mode & 0o777 == 0o600
    found = state_file.load(str(path))
    assert found == state_file.State({"/a": {"id": "/a"}}, 17.5, rules, {"a.x": "/a"}, known)


def saved():
    """Return a state with all kinds of content, as it is on disk."""
    backend = Backend("b", "/a", Shape(), (Server("t.1", "10.0.0.1", 80),))
    want = Wanted(
        {"b": backend}, Maps({"a.x": "b"}), (Acl("r", "path /x", "b", "/a"),), (Listener(70, "tcp", "b", "/a"),)
    )
    known = layout.fresh(want, None, spare_backends=1, spare_slots=1)
    return orjson.loads(
        state_file.encode({"/a": {"id": "/a"}}, 17.5, {"/a": Rule("/a", {"Acl": "path /x"})}, {"a.x": "/a"}, known)
    )


def places(document, path=()):
    """Yield the path of every value."""
    yield path
    items = (
        document.items() if isinstance(document, dict) else enumerate(document) if isinstance(document, list) else ()
    )
    for key, value in items:
        yield from places(value, (*path, key))


def with_value(document, path, value):
    if not path:
        return value
    changed = copy.copy(document)
    changed[path[0]] = with_value(document[path[0]], path[1:], value)
    return changed


@pytest.mark.parametrize("text", ["", "{", "[]", "{}", '{"version": 99}', '{"version": 1, "apps": {}}', "[" * 100_000])
def test_a_file_that_is_not_understood_is_an_empty_state(tmp_path, text):
    path = tmp_path / "state.json"
    path.write_text(text)
    assert state_file.load(str(path)) == state_file.State()


def test_a_file_that_was_cut_anywhere_is_an_empty_state(tmp_path):
    data = orjson.dumps(saved())
    for length in range(len(data)):
        path = tmp_path / str(length)  # a new file each: to write a file again waits for the disk
        path.write_bytes(data[:length])
        assert state_file.load(str(path)) == state_file.State()


def test_a_value_of_a_wrong_type_anywhere_is_an_empty_state(tmp_path):
    document, names = saved(), itertools.count()
    for place in places(document):
        if place[:1] == ("apps",) and len(place) > 1:
            continue  # documents of Marathon: read as carefully as those that it sends
        for value in ([3], {"x": 3}, 3.5, True):
            if type(value) is type(functools.reduce(operator.getitem, place, document)) in (bool, float):
                continue
            path = tmp_path / str(next(names))
            path.write_bytes(orjson.dumps(with_value(document, place, value)))
            assert state_file.load(str(path)) == state_file.State(), (place, value)


@pytest.mark.parametrize(
    ("place", "value"),
    [
        (("claims",), {}),
        (("claims", "b"), "gone"),
        (("sections", "b", "wanted"), None),
        (("sections", "b", "name"), "other"),
        (("sections", "b", "slots", 0, "server"), None),
        (("acls", 0, "backend"), "gone"),
        (("listeners", 0, "backend"), "gone"),
    ],
)
def test_a_layout_that_contradicts_itself_is_an_empty_state(tmp_path, place, value):
    path = tmp_path / "state.json"
    path.write_bytes(orjson.dumps(saved()))
    assert state_file.load(str(path)) != state_file.State()
    path.write_bytes(orjson.dumps(with_value(saved(), ("layout", *place), value)))
    assert state_file.load(str(path)) == state_file.State()


def test_no_file(tmp_path):
    assert state_file.load(str(tmp_path / "none")) == state_file.State()


def test_a_shape_of_the_last_release_has_the_defaults():
    document = saved()
    expected = state_file.decode(orjson.dumps(document))
    for section in document["layout"]["sections"].values():
        for name in ("timeout", "http2", "internal"):
            del section["shape"][name]
    assert state_file.decode(orjson.dumps(document)) == expected
