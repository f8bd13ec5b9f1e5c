"""The text in which people edit variables."""

import random
from dataclasses import replace

import pytest

from services.console.config.sheet import Sheet
from services.console.errors import ConsoleError

VALUES = {"A": "1", "B": "two words", "DB_PASSWORD": "hunter2hunter2"}
KEPT = "B='two words'\nDB_PASSWORD=(hidden)\n"


def typed(text):
    return replace(Sheet.of("key", VALUES), text=text)


def test_an_untouched_text_changes_nothing():
    chance = random.Random(47)
    pieces = [*"aC:\\'\"$#= \t\r\n`<&é\u2028\x85\x1a\ufeff", "(hidden)"]
    for _ in range(500):
        values = {name: "".join(chance.choices(pieces, k=chance.randrange(6))) for name in ("A", "TOKEN")}
        sheet = Sheet.of("key", values)
        assert replace(sheet, text=sheet.text.replace("\n", "\r\n")).edits() == {}, values


@pytest.mark.parametrize(
    ("text", "edits"),
    [
        (KEPT + "A='1' # the same", {}),
        (KEPT + "C=", {"A": None, "C": ""}),
        ("A=1\nB=two words\nDB_PASSWORD=new", {"DB_PASSWORD": "new"}),
        ("# none", dict.fromkeys(VALUES)),
    ],
)
def test_only_changed_lines_count(text, edits):
    assert typed(text).edits() == edits


def test_all_errors_name_their_lines():
    with pytest.raises(ConsoleError) as raised:
        typed("A\nRENAMED=(hidden)\nDB_PASSWORD=(hidden)x\n1=2").edits()
    assert [line[:6] for line in raised.value.lines] == [f"line {number}" for number in (1, 2, 3, 4)]


@pytest.mark.parametrize(
    ("mine", "theirs", "conflicts"),
    [
        ("A=2", {"A": "1", "C": "3"}, {}),
        ("A=2", {"A": "2"}, {}),
        ("A=2", {"A": "3"}, {"A": "3"}),
        ("A=2", {}, {"A": None}),
        ("", {"A": "3"}, {"A": "3"}),
        ("A=1\nC=1", {"C": "2"}, {"C": "2"}),
    ],
)
def test_a_conflict_is_reported_once(mine, theirs, conflicts):
    sheet = typed(KEPT + mine)
    assert sheet.conflicts(theirs) == conflicts
    assert (sheet.knowing(conflicts).conflicts(theirs), sheet.knowing(conflicts).edits()) == ({}, sheet.edits())
