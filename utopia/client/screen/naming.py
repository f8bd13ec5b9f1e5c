"""Name the application in suggested commands. In a set, a plain `utopia rollback` would mean another one. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from utopia.model.target import Target, hints


def named(step: str, file: str, app: str) -> str:
    """Return a next step with `-f FILE` or `-a TEAM/NAME` in its commands."""
    return hints.step(step, Target(file=file, app=app, by_file=True))


def as_chosen(lines: Iterable[str], app: str, env: str) -> Iterator[str]:
    """Repeat the user's -a and -e in the commands after `next:` and `undo:`."""
    return hints.lines(lines, Target(env, app=app, by_file=True), sentences=False)
