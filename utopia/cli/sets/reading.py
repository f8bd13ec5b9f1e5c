"""Find and read a set: the applications of a folder, which `--all` treats together."""

from __future__ import annotations

import argparse
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from utopia.client.screen import layout, naming
from utopia.client.screen.output import Screen
from utopia_lib.base.errors import Exit, UsageError, UtopiaError
from utopia_lib.model.definition import Application, sets

_DEPTH = 2  # as in apps/web/utopia.yaml
_NOT_ITS_OWN = ("node_modules", "vendor", "venv")
_OF_ONE = {"app": "-a", "plan": "--plan", "out": "--out", "detach": "--detach"}


@dataclass(frozen=True, slots=True)
class Member:
    """An application of the set, with the path and the text of its file."""

    path: str
    text: str
    app: Application


def paths(folder: Path, depth: int = _DEPTH) -> list[Path]:
    """Return each utopia.yaml and NAME.utopia.yaml, also in subfolders that are not hidden or another repository."""
    found = [*folder.glob("utopia.yaml"), *sorted(folder.glob("[!.]*.utopia.yaml"))]
    for inner in sorted(folder.glob("[!.]*")) if depth else ():
        try:
            is_own = inner.name not in _NOT_ITS_OWN and not inner.is_symlink() and not (inner / ".git").is_dir()
            found += paths(inner, depth - 1) if is_own and inner.is_dir() else []
        except PermissionError:
            continue  # such as the data of a database that Compose has run
    return found


def files(args: argparse.Namespace) -> list[argparse.Namespace]:
    """Return the command's arguments once for each file of the set. Raise UsageError."""
    wrong = [option for name, option in _OF_ONE.items() if getattr(args, name, None)]
    if wrong := wrong + (["-f"] if args.file != "utopia.yaml" else []):
        what = f"--all cannot be combined with {' or '.join(wrong)}; nothing was changed"
        raise UsageError(what, "leave out one of them: --all means the files in the current folder")
    if not (found := paths(Path())):
        raise UsageError(f"there is no utopia.yaml and no NAME.utopia.yaml in {Path.cwd()}", "utopia init")
    return [changed(args, file=path.as_posix(), all=False) for path in found]


def changed(args: argparse.Namespace, **values: Any) -> argparse.Namespace:
    """Return a copy of the arguments with these values."""
    return argparse.Namespace(**vars(args) | values)


class Errors:
    """Shows the error of each file at once, and lets the command go on to the next file."""

    def __init__(self, screen: Screen, *, alone: bool = False) -> None:
        self._screen, self._alone = screen, alone
        self._found: dict[str, UtopiaError] = {}

    @contextmanager
    def of(self, path: str, app: str = "") -> Iterator[None]:
        """Run a step for one file. An error that each further file would repeat ends the command."""
        with self._screen.about(path, app):
            try:
                yield
            except UtopiaError as error:
                if self._alone:
                    error.next_steps = tuple(naming.named(each, path, app) for each in error.next_steps)
                if self._alone or error.status == Exit.UNREACHABLE:
                    raise
                self._screen.error(error)
                self._found[path] = error

    def check(self, next_steps: Sequence[str] = ()) -> None:
        """Raise UtopiaError if a step has failed, with the status of the first one."""
        lines = [f"{path}: {error.what.removesuffix('; nothing was changed')}" for path, error in self._found.items()]
        for first in self._found.values():
            self._screen.remark("")
            raise UtopiaError(
                "the set has errors; nothing was changed", first.status, lines=lines, next_steps=next_steps
            )


def check_conflicts(*variants: Mapping[str, Application], domain: str = "DOMAIN") -> None:
    """Raise UtopiaError if two files claim the same. Each variant has the applications of one environment, by path."""
    if lines := list(dict.fromkeys(line for apps in variants for line in sets.conflicts(apps, domain))):
        what = "files of the set contradict each other; nothing was changed"
        raise UtopiaError(what, Exit.INVALID, lines=lines, next_steps=["change one file of each pair"])


def ordered(screen: Screen, members: Sequence[Member], *, backwards: bool = False) -> list[Member]:
    """Return and show the members in the order of their deployment."""
    named, groups = {each.app.id: each for each in members}, sets.groups([each.app for each in members])
    found = [named[app.id] for group in groups for app in group][:: -1 if backwards else 1]
    screen.json({"set": [{"app": each.app.id, "file": each.path} for each in found]})
    screen.gap()
    screen.lines(["The set, in order:", *layout.indented(layout.table([(each.app.id, each.path) for each in found]))])
    return found


def cycles(members: Sequence[Member]) -> dict[str, str]:
    """Return the advice for each application that must start before those that it uses."""
    found = {}
    for first, *rest in (group for group in sets.groups([each.app for each in members]) if group[1:]):
        others = ", ".join(app.id for app in rest)
        if not sets.used(first) & {app.id for app in rest} <= set(first.callers):  # else its file has chosen this
            text = f"At the first deployment, {first.id} must become healthy without {others}."
            found[first.id] = f"`uses` has a cycle. {text}"
    return found
