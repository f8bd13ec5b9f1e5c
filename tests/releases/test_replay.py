"""Test that the documented sequences of the latest release still have their results. See replay/README.md."""

from __future__ import annotations

import pytest
from releases import files
from releases.replay import recording, replaying

pytestmark = pytest.mark.timeout(1800)

RECORD = files.read(files.latest(), "sequences")


@pytest.fixture(scope="module")
def found():
    return replaying.replay(RECORD)


def test_each_difference_is_accepted(found):
    lines = replaying.unaccepted(found, replaying.accepted())
    steps = dict.fromkeys(found[line] for line in lines)
    assert not lines, "\n".join(["repair these, or add them to replay/accepted.yaml:", *lines, "", *steps])


def test_each_accepted_difference_exists(found):
    lines = replaying.stale(found, replaying.accepted())
    assert not lines, "\n".join(["remove these from replay/accepted.yaml:", *lines])


def test_each_accepted_difference_has_one_line_in_the_changelog_of_the_next_release():
    later = (replaying.TESTS.parent / "CHANGELOG.md").read_text().partition(f"\n## [{files.latest()}]")[0]
    assert [each["changelog"] for each in replaying.accepted() if later.count(each["changelog"]) != 1] == []


def test_the_next_release_records_every_sequence_again():
    assert set(RECORD["sequences"]) <= set(recording.sequences())


def test_the_replay_finds_a_changed_result():
    name = "one host"
    steps = RECORD["sequences"][name]["steps"][:1]
    record = {"sequences": {name: RECORD["sequences"][name] | {"steps": steps}}}
    record["results"] = {name: {"1": RECORD["results"][name]["1"] | {"status": 2}}}
    assert f"{name}, step 1: status was 2, is 0" in replaying.replay(record)
