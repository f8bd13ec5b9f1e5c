"""A run is believed to have nothing to do when all nodes answer a dry run in which all states hold."""

from __future__ import annotations

from typing import Any

import pytest

from bootstrap.base import paths
from bootstrap.salt import dry_run
from bootstrap.salt import files as salt_files
from bootstrap.salt.api import Answers

HOLDS = {"file_|-x_|-x_|-managed": {"result": True, "changes": {}, "comment": ""}}
CHANGES = {"file_|-write x_|-x_|-managed": {"result": None, "changes": {"diff": "-"}, "comment": "it differs"}}
WAITS = {"restart_|-say x_|-zookeeper_|-pending": {"result": True, "changes": {}, "comment": "pending"}}
SUMS = {"base/init.sls": "0" * 64}


class Salt:
    """Returns these answers, and records the requests."""

    def __init__(self, answers: Answers) -> None:
        self.answers = answers
        self.asked: list[Any] = []

    def ask(self, nodes: list[str], *question: Any, timeout: float) -> Answers:
        assert timeout > 0
        self.asked.append((nodes, *question))
        return self.answers


CASES = [
    (Answers({"a-1": HOLDS, "a-2": HOLDS}), True),
    (Answers({"a-1": HOLDS, "a-2": CHANGES}), False),
    (Answers({"a-1": HOLDS, "a-2": WAITS}), False),
    (Answers({"a-1": HOLDS, "a-2": {}}), False),
    (Answers({"a-1": HOLDS, "a-2": ["another run is under way"]}), False),
    (Answers({"a-1": HOLDS}, silent=("a-2",)), False),
    (Answers({"a-1": HOLDS}, failed={"a-2": "no such function"}), False),
]


@pytest.mark.parametrize(("answers", "believed"), CASES)
def test_a_dry_run_is_believed_when_all_holds_everywhere(answers: Answers, believed: bool) -> None:
    salt: Any = Salt(answers)
    assert dry_run.changes_nothing(["a-1", "a-2"], salt, SUMS) is believed
    assert salt.asked == [(["a-1", "a-2"], "dry_run.states", SUMS)]


def test_many_nodes_are_asked_in_portions() -> None:
    nodes = [f"a-{number}" for number in range(450)]
    salt: Any = Salt(Answers(dict.fromkeys(nodes, HOLDS)))
    assert dry_run.changes_nothing(nodes, salt, SUMS)
    assert [len(asked[0]) for asked in salt.asked] == [200, 200, 50]


def test_sums_are_those_of_what_the_master_serves() -> None:
    served, sums = salt_files.states(paths.SALT), salt_files.sums(salt_files.states(paths.SALT))
    assert {f"{salt_files.STATES}/{path}" for path in sums} == served.keys()
    assert all(len(digest) == 64 for digest in sums.values())
