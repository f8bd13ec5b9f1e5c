"""Suggested commands for a member of a set."""

import pytest

from utopia.client.screen import naming


@pytest.mark.parametrize(
    ("step", "expected"),
    [
        ("undo: utopia rollback 4", "undo: utopia rollback 4 -a t/db"),
        ("      utopia status -w    watch it", "      utopia status -w -a t/db    watch it"),
        ("utopia secret set KEY < FILE", "utopia secret set KEY -a t/db < FILE"),
        ("fix utopia.yaml, then run `utopia deploy`", "fix db/utopia.yaml, then run `utopia deploy -f db/utopia.yaml`"),
        *((same, same) for same in ("fix db/utopia.yaml", "utopia why -a t/other", "utopia login URL")),
    ],
)
def test_named(step, expected):
    assert naming.named(step, "db/utopia.yaml", "t/db") == expected


def test_next_steps_repeat_the_chosen_application_and_environment():
    lines = {
        "undo: utopia scale 1": "undo: utopia scale 1 -a t/db -e prod",
        "next: utopia why -a t/web    explains": "next: utopia why -a t/web -e prod    explains",
        "      utopia deploy": "      utopia deploy -e prod",
        "logged: utopia logs": "logged: utopia logs",
    }
    assert list(naming.as_chosen(lines, "t/db", "prod")) == list(lines.values())
    assert list(naming.as_chosen(lines, "", "")) == list(lines)
