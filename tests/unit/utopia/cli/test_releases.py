"""What `utopia releases` adds below its table."""

from utopia.cli import releases
from utopia.client.screen import reports


def test_reasons_are_listed_once_with_their_releases():
    rows = [
        {"release": 3, "no_rollback": "", "verdict": {"error": {"cause": "it crashed"}}},
        {"release": 2, "no_rollback": "it was never started", "verdict": {"error": None}},
        {"release": 1, "no_rollback": "it was never started", "verdict": None},
    ]
    assert releases._remarks(rows) == ["", "release 3 failed: it crashed", "no rollback to 2, 1: it was never started"]
    assert releases._remarks([{"release": 1}]) == []


def test_the_current_release_and_rollbacks_are_marked():
    row = {"release": 3, "at": 0, "by": "ci", "why": "", "image": "a:1", "result": "live"}
    assert "live (current, rollback to 1)" in reports.releases([{**row, "current": True, "copy_of": 1}])[1]
