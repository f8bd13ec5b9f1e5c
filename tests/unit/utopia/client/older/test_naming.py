"""Suggested commands for callers without a `Target`."""

from utopia.client.older import naming


def test_next_steps_repeat_the_chosen_application_and_environment():
    lines = {
        "undo: utopia scale 1": "undo: utopia scale 1 -a t/db -e prod",
        "next: utopia why -a t/web    explains": "next: utopia why -a t/web -e prod    explains",
        "      utopia deploy": "      utopia deploy -e prod",
        "logged: utopia logs": "logged: utopia logs",
    }
    assert list(naming.as_chosen(lines, "t/db", "prod")) == list(lines.values())
    assert list(naming.as_chosen(lines, "", "")) == list(lines)
