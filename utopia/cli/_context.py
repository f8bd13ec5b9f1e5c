"""Find out what a command is about: the environment, the application and its file."""

from __future__ import annotations

import argparse
from collections.abc import Sequence
from pathlib import Path

from utopia import definition, yaml_file
from utopia.cli import _files, _set
from utopia.console import environments
from utopia.console.client import Console
from utopia.console.environments import Environment
from utopia.definition import Application, DefinitionError, Finding, previews
from utopia.errors import Exit, UsageError, UtopiaError
from utopia.names import is_label
from utopia.screen.output import Screen


def console(args: argparse.Namespace) -> Console:
    """Return the console of the chosen environment."""
    return Console(environments.chosen(args.env))


def environment(args: argparse.Namespace) -> Environment:
    """Return the environment for a command that also works without one. Then its name is empty."""
    return environments.chosen(args.env) if args.env or environments.default() else Environment("", "")


def app(args: argparse.Namespace) -> str:
    """Return TEAM/NAME from `--app` or from the file."""
    if not args.app:
        return identity(text(args), args.file)
    team, slash, name = args.app.partition("/")
    if not (team and slash and name) or "/" in name:
        raise UsageError(f"-a {args.app}: expected TEAM/NAME", "utopia status --all    lists all applications")
    return str(args.app)


def team(args: argparse.Namespace) -> str:
    """Return the team from `--team`, or that of the application."""
    if not (args.team or args.app or Path(args.file).exists()):
        if len(teams := teams_of_set(args)) == 1:
            return teams[0]
        raise UsageError(f"there is no {args.file} that names the team", "add --team NAME")
    name = str(args.team or app(args).partition("/")[0])
    if not is_label(name):
        raise UsageError(f"{name!r} is not the name of a team", "utopia status --all    lists all applications")
    return name


def teams_of_set(args: argparse.Namespace) -> list[str]:
    """Return the teams that the files in this folder name, unless `--file` chooses one."""
    paths = map(str, _set.paths(Path(), 0)) if args.file == "utopia.yaml" else ()
    return sorted({identity(text(_set.changed(args, file=path)), path).partition("/")[0] for path in paths})


def text(args: argparse.Namespace) -> str:
    """Return the text of utopia.yaml."""
    path = Path(args.file)
    try:
        return yaml_file.read(path)
    except FileNotFoundError:
        if args.file == "utopia.yaml" and (found := _set.paths(Path(), 0)):
            every = [f"or all of them: utopia {args.command_name} --all"] if "all" in args else []
            what = f"this folder has no {path}, but {', '.join(map(str, found))}"
            raise UsageError(what, "choose one: --file FILE", *every) from None
        raise UsageError(
            f"there is no {path} in {path.absolute().parent}", "utopia init", "or choose an application: -a TEAM/NAME"
        ) from None
    except (OSError, yaml_file.NotTextError) as error:
        raise UtopiaError(f"cannot read {path}", Exit.INVALID, cause=str(error)) from error


def identity(text: str, path: str) -> str:
    """Return TEAM/NAME. Other errors in the file do not matter."""
    try:
        return definition.identity(text, path)
    except DefinitionError as error:
        raise invalid(error) from error


def application(text: str, path: str, environment: str) -> Application:
    """Return the application of the file, or raise the error with all findings."""
    try:
        return _files.attached(definition.read(text, path, environment), path)
    except DefinitionError as error:
        raise invalid(error) from error


def checked(args: argparse.Namespace, screen: Screen, text: str, environment: str) -> Application:
    """Return the application that the command is about, and show the warnings for its file."""
    try:
        warn(screen, text, args.file, [environment])
    except DefinitionError as error:
        raise invalid(error) from error
    found = application(text, args.file, environment)
    explain_environment(screen, args.file, definition.environment_names(text, args.file), environment)
    return found


def warn(screen: Screen, text: str, path: str, names: Sequence[str]) -> list[Finding]:
    """Show and return the warnings for these environments. Raise DefinitionError."""
    found = list(dict.fromkeys(each for name in names for each in definition.warnings(text, path, name)))
    if found:
        screen.warn(f"{path} has settings that do not work as written", [each.document() for each in found])
    return found


def explain_environment(screen: Screen, path: str, names: Sequence[str], environment: str) -> None:
    """Say so if no part of `environments` applies: a name may be misspelled."""
    if set(names) - {previews.ENVIRONMENT} and environment not in names:
        reason = f"this is {environment}" if environment else "choose an environment with -e"
        screen.remark(f"The settings for {', '.join(names)} in {path} do not apply: {reason}.")


def check_app(args: argparse.Namespace, path: str, described: str) -> None:
    """Raise UsageError if `-a` names another application than the file."""
    if args.app not in ("", described):
        raise UsageError(f"{path} describes {described}, not {args.app}", "leave out `-a`, or choose another file")


def warn_of_app(args: argparse.Namespace, screen: Screen, described: str) -> None:
    """Like `check_app`, but only warn: the command deploys nothing, and scripts may pass such an option."""
    if args.app not in ("", described):
        screen.warn(f"-a {args.app} has no effect: {args.file} describes {described}")


def invalid(error: DefinitionError) -> UtopiaError:
    """Return the error that developers see."""
    findings = [finding.document() for finding in error.findings]
    return UtopiaError(
        f"{error}; nothing was changed", Exit.INVALID, findings=findings, next_steps=[f"fix {error.path}"]
    )
