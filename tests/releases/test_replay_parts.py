"""Test that the replay finds each kind of difference and each documented command, and ignores what means nothing."""

from __future__ import annotations

import asyncio
import time

import pytest
from releases import files
from releases.replay import differences, documented, idle_clock, replaying

FILE = "name: cart\nteam: shop\nport: 80\n"


def _between(key, then, now):
    return list(differences.between({"status": 0, key: then}, {"status": 0, key: now}))


@pytest.mark.parametrize(
    ("name", "then", "now", "expected"),
    [
        ("utopia.yaml", FILE, "# new\n{port: 80, team: shop, name: cart, private: false}", []),
        ("utopia.yaml", FILE, FILE + "private: true", [".private was false, is true"]),
        ("cluster.yaml", "a: {b: 1}", "a:\n  b: 1  # why\nc: 2", [".c is new: 2"]),
        ("Dockerfile", "FROM a\nRUN b c", "# why\nFROM a\n\nRUN b \\\n  c", []),
        ("Dockerfile", "FROM a\nUSER b", "FROM a", [" loses USER b"]),
        ("dump", "a", None, [' was ["a"], is "deleted"']),
    ],
)
def test_files_are_compared_by_meaning(name, then, now, expected):
    assert _between("files", {name: then}, {name: now}) == [f"files.{name}{each}" for each in expected]


@pytest.mark.parametrize(
    ("then", "now", "expected"),
    [
        ([{"a": 1}, {"a": 2}], [{"new": 1}, {"a": 2, "b": 3}, {"a": 1}], []),
        ([{"text": "old", "until": 1.8e9}], [{"text": "new", "until": 1.9e9}], []),
        ([{"text": "old"}], [{"text": None}], ['json.text was "<text>", is null']),
        ([{"a": 1, "b": 2}], [{"a": True}], ["json.a was 1, is true", "json.b is gone"]),
        ([{"a": [{"b": 1}, {"b": 1}]}], [{"a": [{"b": 1}]}], ['json.a[] loses {"b": 1}']),
        ([{"a": ["b"]}], [{"a": ["b", "c"]}], ['json.a was ["b"], is ["b", "c"]']),
        ([{"a": 1}], [], ['json loses {"a": 1}']),
    ],
)
def test_json_may_only_grow(then, now, expected):
    assert _between("json", then, now) == expected


def test_the_loss_of_any_part_of_any_recorded_result_is_found():
    for steps in files.read(files.latest(), "sequences")["results"].values():
        for result in steps.values():
            assert not list(differences.between(result, result))
            for lost in result:
                changed = {"status": -1} | {key: value for key, value in result.items() if key != lost}
                assert list(differences.between(result, changed)), (lost, result)


def test_an_accepted_line_must_match_a_whole_difference():
    entries = [{"lines": "a, …: status was 0, is 2\nb\n"}]
    found = [f"{name}, step 1: status was 0, is {now}" for name, now in (("a", 2), ("a", 24), ("ca", 2))]
    assert replaying.unaccepted(found, entries) == found[1:]
    assert replaying.stale(found, entries) == ["b"]


def test_each_documented_command_needs_a_step_or_a_reason(tmp_path):
    page = "    $ utopia init && utopia deploy \\\n --all  # not --wait\nRun `bootstrap node drain a --env prod`.\n"
    (tmp_path / "README.md").write_text(page + "cat a | utopia job run -- psql -q\n")
    names, left_out = files.read(files.latest(), "names"), {"hosts": ["bootstrap node"]}
    steps = [{"run": "utopia init --yes && utopia deploy"}, {"run": "utopia job list"}]
    with pytest.raises(LookupError, match=r":\n  utopia deploy --all\n  utopia job run$"):
        documented.coverage(tmp_path, names, {"first": {"steps": steps}}, left_out)
    steps.append({"run": "utopia deploy --all; utopia job run nightly"})
    assert documented.coverage(tmp_path, names, {"first": {"steps": steps}}, left_out) == {
        "bootstrap node drain": "left out: hosts",
        **dict.fromkeys(("utopia deploy --all", "utopia init", "utopia job run"), "first"),
    }


def test_only_waiting_uses_up_a_time_limit():
    async def work(waiting):
        async with asyncio.timeout(0.01):
            time.sleep(0.05)  # as if other programs had the processor
            await asyncio.sleep(waiting)
        return "in time"

    assert idle_clock.run(work(0.001)) == "in time"
    with pytest.raises(TimeoutError):
        idle_clock.run(work(1))
