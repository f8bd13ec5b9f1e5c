"""Complete suggested commands without a `Target`. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from utopia.model.target import Target, hints


def as_chosen(lines: Iterable[str], app: str, env: str) -> Iterator[str]:
    """Repeat the user's -a and -e in the commands after `next:` and `undo:`."""
    return hints.lines(lines, Target(env, app=app, by_file=True), sentences=False)
