"""The dry run: what each state of a node would do, or why nothing was checked."""

from __future__ import annotations

import contextlib

import pytest

HOLDS = {"result": True, "changes": {}, "comment": "", "duration": 3}
HIGH = {
    "start a": {"units": [{"name": "a"}, "running", {"order": 1}], "__sls__": "base"},
    "mark b": {"restart": [{"name": "b"}, {"files": []}, "marked"]},
    "read c": {"units": [{"name": "c"}, {"units": ["a", "c.timer"]}, "reread"]},
    "stop d": {"units": [{"name": "d"}, "stopped"]},
    "__extend__": [],
}


class HighState:
    """A run of states with `errors`, or else with the result `found`."""

    def __init__(self, found, errors, pillar):
        self.opts = {"pillar": {"components": ["base", "java"], **pillar}}
        self.state = self
        self.called = False
        self.units = []
        self.functions = {"units.read_ahead": self.units.extend}
        self._found, self._errors = found, errors

    def render_highstate(self, matches):
        assert matches == {"base": ["base", "java"]}
        return HIGH, self._errors

    def call_high(self, high):
        assert high == HIGH
        assert self.units == ["a", "b", "c.timer"]
        self.called = True
        return self._found


@pytest.mark.parametrize(
    ("found", "errors", "pillar", "running", "answer"),
    [
        ({"a": HOLDS}, [], {}, [], {"a": {"result": True, "changes": {}, "comment": "", "__sls__": None}}),
        ({}, ["no such sls"], {}, [], ["no such sls"]),
        ({}, [], {"_errors": ["no such pillar"]}, [], ["no such pillar"]),
        (["two states have one id"], [], {}, [], ["two states have one id"]),
        ({"a": HOLDS}, [], {}, ["another run is under way"], ["another run is under way"]),
    ],
)
def test_a_dry_run(load, found, errors, pillar, running, answer):
    run = HighState(found, errors, pillar)

    @contextlib.contextmanager
    def highstate(sums, test):
        assert (sums, test) == ({"x": "00"}, True)
        yield run

    module = load("_modules/dry_run", salt={"states.running": lambda: running, "served.highstate": highstate})
    assert module.states({"x": "00"}) == answer
    assert run.called is not bool(errors or pillar or running)
