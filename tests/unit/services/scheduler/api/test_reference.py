"""Check the list of answers that differ from Marathon's.

tests/services/scheduler/test_reference.py compares the answers themselves, on real Mesos.
"""

from __future__ import annotations

import re
from pathlib import Path

from reference_marathon.replay import known_differences, requests

DOCS = Path(__file__).parents[5] / "docs/reference/scheduler.md"
SAME = 0.95  # at least this share of the answers is Marathon's


def test_the_documentation_lists_each_difference() -> None:
    names = known_differences()
    wanted = [f"| {list(names.values()).count(reason)} | {reason} |" for reason in dict.fromkeys(names.values())]
    section = DOCS.read_text().partition("### Answers that differ")[2].partition("\n### ")[0]
    assert re.findall(r"^\| \d+ \| .* \|$", section, re.MULTILINE) == wanted
    number = len(requests())
    assert re.findall(r"\d+(?= recorded| answers)", section) == [str(number), str(number - len(names))]


def test_few_answers_differ() -> None:
    names = [request["name"] for request in requests()]
    assert len(set(names)) == len(names)
    assert known_differences().keys() <= set(names)
    assert len(known_differences()) <= (1 - SAME) * len(names)
