"""Describe both command lines. argparse's own formatter is not used: it varies with Python and the terminal."""

from __future__ import annotations

import argparse
from collections.abc import Iterator, Mapping

import bootstrap.cli
import utopia.cli
from reference import markup
from reference.descriptions import Descriptions

_Row = tuple[str, str]
_HEAD = ("argument", "meaning")


def of_bootstrap(texts: Descriptions) -> list[str]:
    """Return the blocks of the page of `bootstrap`."""
    return _page("bootstrap", bootstrap.cli.parsers()[1], texts)


def of_utopia(texts: Descriptions) -> list[str]:
    """Return the blocks of the page of `utopia`."""
    return _page("utopia", {name: utopia.cli.parser_of(name) for name in utopia.cli.command_names()}, texts)


def _page(program: str, parsers: Mapping[str, argparse.ArgumentParser], texts: Descriptions) -> list[str]:
    common = [_row(program, action, texts) for action in _shown(parsers["completion"]) if action.option_strings]
    index = [(f"[`{name}`](#{program}-{name})", markup.prose(each.description or "")) for name, each in parsers.items()]
    blocks = [markup.table(("command", "what it does"), index), "## Common options", markup.table(_HEAD, common)]
    for name, parser in parsers.items():
        blocks += _command(f"{program} {name}", parser, parser.description, common, texts)
    return blocks


def _command(
    name: str, parser: argparse.ArgumentParser, summary: str | None, common: list[_Row], texts: Descriptions
) -> Iterator[str]:
    below = next((each for each in parser._actions if isinstance(each, argparse._SubParsersAction)), None)
    actions = [action for action in _shown(parser) if action is not below]
    if not summary:
        texts.report(f"{name}: add a help text to the command")
    yield f"{'##' if name.count(' ') == 1 else '###'} {name}"
    if not (below and below.required):
        words = [_syntax(action) for action in actions if action.required or not action.option_strings]
        usage = parser.usage or " ".join([name, "[OPTIONS]", *words])
        yield "\n".join(["```", *(line.strip() for line in (usage % {"prog": name}).splitlines()), "```"])
    parts = (markup.sentence(summary or ""), (parser.epilog or "") % {"prog": name}, texts.optional(name))
    yield markup.prose(" ".join(filter(None, parts)))
    yield markup.table(_HEAD, [row for action in actions if (row := _row(name, action, texts)) not in common])
    if below:
        summaries = {each.dest: each.help for each in below._choices_actions}
        for word, inner in below.choices.items():
            yield from _command(f"{name} {word}", inner, summaries.get(word) or inner.description, common, texts)


def _shown(parser: argparse.ArgumentParser) -> list[argparse.Action]:
    return [action for action in parser._actions if action.dest != "help" and action.help != argparse.SUPPRESS]


def _row(command: str, action: argparse.Action, texts: Descriptions) -> _Row:
    word = action.option_strings[-1] if action.option_strings else _value(action)
    words = command.split()
    names = [" ".join([*words[:length], word]) for length in range(len(words), 0, -1)]  # also of the commands above
    parts = [action.help % vars(action), texts.optional(names[0])] if action.help else [texts.required(*names)]
    if action.choices and not all(f"{choice}" in parts[0] for choice in action.choices):
        parts.append(f"One of {', '.join(f'`{choice}`' for choice in action.choices)}")
    meaning = " ".join(markup.sentence(part) for part in parts if part)
    return f"`{_syntax(action) if action.option_strings else word}`", markup.prose(meaning)


def _value(action: argparse.Action) -> str:
    return " ".join(action.metavar) if isinstance(action.metavar, tuple) else action.metavar or action.dest.upper()


def _syntax(action: argparse.Action) -> str:
    value = _value(action)
    if isinstance(action.nargs, int) and not isinstance(action.metavar, tuple):
        value = " ".join([value] * action.nargs)
    forms = {"?": f"[{value}]", "*": f"[{value}...]", "+": f"{value}...", argparse.REMAINDER: f"[{value}...]"}
    return f"{', '.join(action.option_strings)} {forms.get(str(action.nargs), value)}".strip()
