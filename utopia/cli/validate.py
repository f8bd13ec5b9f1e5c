"""Check utopia.yaml without a network."""

from __future__ import annotations

import argparse

from utopia.errors import Exit
from utopia.screen.output import Screen

HELP = "Check utopia.yaml on this machine, and report all errors at once"


def add_arguments(_parser: argparse.ArgumentParser) -> None:
    """Add no options."""


def run(args: argparse.Namespace, screen: Screen) -> int:
    """Check the file for all environments that it names."""
    from utopia import definition
    from utopia.cli import _context
    from utopia.definition import DefinitionError

    text = _context.text(args)
    try:
        warnings = _context.warn(screen, text, args.file, ["", *definition.environment_names(text, args.file)])
        names = definition.check(text, args.file)
    except DefinitionError as error:
        raise _context.invalid(error) from error
    app = definition.identity(text, args.file)
    _context.warn_of_app(args, screen, app)
    if args.env and "://" not in args.env:
        _context.explain_environment(screen, args.file, names, args.env)
    screen.json({"app": app, "environments": names, "warnings": [each.document() for each in warnings]})
    screen.line(f"{args.file} is valid: {app}" + (f", with settings for {', '.join(names)}" if names else ""))
    return Exit.OK
