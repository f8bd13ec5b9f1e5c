"""Collect the command lines that reach their command: each option alone, empty, and twice. No command does its work."""

from __future__ import annotations

import argparse
import contextlib
import io
import itertools
import shlex
from collections.abc import Callable, Iterator
from functools import cache
from unittest import mock

from releases.probes import laptop

import bootstrap.cli
import utopia.cli

_VALUES = (("local", "small"), ("1", "2"), ("1m", "2m"), ("A=1", "B=2"), ("a/b", "a/c"))  # one fits each type
_REACHED = 99  # exit status


def accepted() -> dict[str, list[str]]:
    """Return the accepted ends of lines, by their start."""
    parsers = [bootstrap.cli.parsers()[0], *map(utopia.cli.parser_of, utopia.cli.command_names())]
    with without_work() as accepts:
        return {
            start: [end for end in ("", *_ends(parser)) if accepts(f"{start} {end}")]
            for top in parsers
            for start, parser in _starts(top)
        }


@contextlib.contextmanager
def without_work() -> Iterator[Callable[[str], bool]]:
    """Yield a function that returns whether a line passes the parser and the checks of all commands."""

    def accepts(line: str) -> bool:
        program, *words = shlex.split(line)
        with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
            try:
                return programs[program].main(words) == _REACHED
            except SystemExit:
                return False

    programs = {"bootstrap": bootstrap.cli, "utopia": utopia.cli}
    with laptop.home(), mock.patch("signal.signal"), contextlib.ExitStack() as patches:
        for cli in programs.values():
            for command in cli.command_names():
                patches.enter_context(mock.patch(f"{cli.__name__}.{command}.run", lambda *_: _REACHED))
        # Building the parsers would take most of the time.
        patches.enter_context(mock.patch.object(utopia.cli, "parser_of", cache(utopia.cli.parser_of)))
        yield accepts


def _starts(parser: argparse.ArgumentParser) -> Iterator[tuple[str, argparse.ArgumentParser]]:
    """Yield each command with its required arguments."""
    parts = [[parser.prog]]
    for action in parser._actions:
        if isinstance(action, argparse._SubParsersAction):
            yield from itertools.chain.from_iterable(map(_starts, action.choices.values()))
            return
        if action.required and action.nargs not in ("*", argparse.REMAINDER):
            values = action.choices or _values(action)[1:]
            parts.append([" ".join([*action.option_strings[-1:], value]) for value in values])
    for words in itertools.product(*parts):
        yield " ".join(words), parser


def _ends(parser: argparse.ArgumentParser) -> Iterator[str]:
    for action in parser._actions:
        for option in action.option_strings[-1:]:
            if action.nargs == 0:
                yield option
            else:
                first, second = _values(action)
                yield from (f"{option} {first}", f"{option} ''", f"{option} {second} {option} {first}")


def _values(action: argparse.Action) -> tuple[str, str]:
    if action.choices:
        return min(action.choices), max(action.choices)
    for pair in _VALUES:
        with contextlib.suppress(ValueError, argparse.ArgumentTypeError):
            (action.type or str)(pair[0])
            return pair
    return _VALUES[0]
