"""Check utopia.yaml without a network."""

from __future__ import annotations

import argparse
import time
from pathlib import Path

from utopia.cli._parser import all_option
from utopia.errors import Exit
from utopia.screen.output import Screen

HELP = "Check utopia.yaml and the house rules offline, and report all errors at once"


def add_arguments(_parser: argparse.ArgumentParser) -> None:
    """Add the options."""
    all_option(_parser)


def run(args: argparse.Namespace, screen: Screen) -> int:
    """Check the file for all environments that it names, and against the saved house rules."""
    from utopia import definition, editor_schema
    from utopia.cli import _context, _offline_rules
    from utopia.definition import DefinitionError
    from utopia.screen import runs

    if getattr(args, "all", False):
        return _all(args, screen)
    text = _context.text(args)
    if problem := editor_schema.refresh(editor_schema.OF_APPLICATIONS, Path(args.file)):
        screen.warn(problem)
    try:
        warnings = _context.warn(screen, text, args.file, ["", *definition.environment_names(text, args.file)])
        names = definition.check(text, args.file)
    except DefinitionError as error:
        raise _context.invalid(error) from error
    for name in ("", *names):  # their `files` must exist
        _context.application(text, args.file, name)
    app = definition.identity(text, args.file)
    _context.warn_of_app(args, screen, app)
    if args.env and "://" not in args.env:
        _context.explain_environment(screen, args.file, names, args.env)
    results = _offline_rules.check(text, args.file, args.env)
    rules = [line for each in results for line in each.lines()]
    if refusal := _offline_rules.refusal(results, args.file):
        screen.lines([*rules, ""])
        raise refusal
    environment = results[0].saved.environment if len(results) == 1 else ""
    jobs = runs.upcoming(definition.read(text, args.file, environment), time.time())
    found = {"warnings": [each.document() for each in warnings], "rules": [each.document() for each in results]}
    screen.json({"app": app, "environments": names, **found, "jobs": jobs})
    screen.line(f"{args.file} is valid: {app}" + (f", with settings for {', '.join(names)}" if names else ""))
    screen.lines([*rules, *(["", *runs.next_runs(jobs)] if jobs else [])])
    return Exit.OK


def _all(args: argparse.Namespace, screen: Screen) -> int:
    """Check each file of the set, and then the files against each other."""
    from utopia import definition
    from utopia.cli import _context, _set

    errors, texts = _set.Errors(screen), {}
    for own in _set.files(args):
        with errors.of(own.file):
            run(own, screen)
            texts[own.file] = _context.text(own)
    errors.check()
    names = {name for path, text in texts.items() for name in definition.environment_names(text, path)}
    apps = {
        name: {path: definition.read(text, path, name) for path, text in texts.items()} for name in ("", *sorted(names))
    }
    _set.check_conflicts(*apps.values())
    _set.ordered(screen, [_set.Member(path, texts[path], app) for path, app in apps.get(args.env, apps[""]).items()])
    return Exit.OK
