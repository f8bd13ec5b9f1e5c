"""Test that the documented sequences of each release still have their results. See replay/README.md."""

from __future__ import annotations

import pytest
from labs.older_release import OlderRelease
from releases import files
from releases.replay import recording, replaying

pytestmark = pytest.mark.timeout(1800)

REPAIRED = (
    "secret key, step 2: status was 0, is 3",
    "script at a terminal, step 3: status was 0, is 2",
    "jobs without exec, step 2: status was 24, is 0",
    "jobs without exec, step 5: status was 125, is 0",
    'compose, step 6: files.build-2/db.utopia.yaml.name was "db", is "build-2--db"',
)
KEPT = (
    "compose with two ports, step 2: platform.route of /shop/api is gone",
    'one host, step 1: files.prod/cluster.yaml.settings.firewall is new: {"ssh_only": true}',
    "wrapper that adds -a, step 2: status was 0, is 2",
    "wrapper that adds -a, step 3: status was 130, is 2",
)


@pytest.fixture(scope="module")
def found():
    return replaying.replay(replaying.records())


def test_each_difference_is_accepted(found):
    lines = replaying.unaccepted(found, replaying.accepted())
    steps = dict.fromkeys(found[line] for line in lines)
    assert not lines, "\n".join(["repair these, or add them to replay/accepted.yaml:", *lines, "", *steps])


def test_each_accepted_difference_exists(found):
    lines = replaying.stale(found, replaying.accepted())
    assert not lines, "\n".join(["remove these from replay/accepted.yaml:", *lines])


def test_each_accepted_difference_has_one_line_in_the_changelog_of_a_later_release():
    changelog = (replaying.TESTS.parent / "CHANGELOG.md").read_text()
    for entry in replaying.accepted():
        for version in {line.split()[0] for line in entry["lines"].splitlines()}:
            later = changelog[: changelog.index(f"\n## [{version}]")]
            assert later.count(entry["changelog"]) == 1, (version, entry["changelog"])


def test_each_release_since_0_4_has_sequences():
    assert set(files.versions("sequences")) == set(files.versions()) - {"0.1.0", "0.2.0", "0.3.0"}


def test_the_next_release_records_every_sequence_again():
    recorded = {name for record in replaying.records().values() for name in record["sequences"]}
    assert recorded <= set(recording.sequences("1000.0.0"))


@pytest.mark.release
def test_the_replay_finds_the_breaks_of_0_5():
    record, folder = files.read("0.4.0", "sequences"), OlderRelease("0.5.0").folder
    names = {line.partition(",")[0] for line in REPAIRED + KEPT}
    record["sequences"] = {name: record["sequences"][name] for name in names}
    found = replaying.replay({"0.4.0": record}, folder, folder / ".venv" / "bin" / "python")
    assert {f"0.4.0 {line}" for line in KEPT} <= set(found)
    assert {f"0.4.0 {line}" for line in REPAIRED} <= set(replaying.unaccepted(found, replaying.accepted()))
