"""Rules that are not in force are a pending change, so that the phases of a run are not skipped."""

from __future__ import annotations

import pytest


@pytest.mark.parametrize(
    ("installed", "status", "dry", "result"),
    [(True, 0, True, True), (True, 1, True, None), (True, 1, False, True), (False, 0, True, None)],
)
def test_rules_that_are_not_in_force(load, tmp_path, installed, status, dry, result):
    state = load("_states/packet_filter", salt={"cmd.retcode": lambda *_, **__: status}, test=dry)
    state.CONTROL = str(tmp_path if installed else tmp_path / "missing")
    found = state.in_force("x")
    assert (found["result"], found["changes"]) == (result, {})


@pytest.mark.parametrize("found", ["nothing", "kept.nft", "link"])
def test_only_a_node_without_a_filter_is_new(load, tmp_path, found):
    state, note = load("_states/packet_filter", salt={}, test=False), tmp_path / "new"
    state.AT_BOOT = tmp_path / "link"
    (tmp_path / found).symlink_to(tmp_path)
    changes = [state.noted_if_new(str(note))["changes"] for _ in range(2)]
    assert (note.exists(), bool(changes[0]), changes[1]) == (found == "nothing", found == "nothing", {})
