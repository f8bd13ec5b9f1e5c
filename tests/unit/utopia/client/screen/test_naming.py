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
