"""Create utopia.yaml from what the container does, or from a Compose file."""

from __future__ import annotations

import argparse
import os
import shlex
from pathlib import Path
from typing import TYPE_CHECKING, Any

from utopia.errors import Exit, UsageError, UtopiaError
from utopia.screen.output import Screen

if TYPE_CHECKING:
    from utopia.console.environments import Environment
    from utopia.machine.detection import Detected

HELP = "Create utopia.yaml: start the container, and detect its settings"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options."""
    parser.add_argument("--yes", action="store_true", help="ask nothing")
    parser.add_argument("--from", dest="source", metavar="TEAM/NAME", help="copy from a running application")
    parser.add_argument("--context", default="", metavar="FOLDER", help="the build context, from the file's folder")
    parser.add_argument("--command", default="", metavar="TEXT", help="start this instead of the image's CMD")
    parser.add_argument(
        "--config",
        type=_variable,
        action="append",
        default=[],
        metavar="NAME[=VALUE]|FILE",
        help="a variable to write to the file; without a value, that of your shell. "
        "Or a .env file, whose variables only start the container. Can be repeated. "
        "For a Compose file, both fill its ${VARIABLES}",
    )
    parser.add_argument("--team", default="", metavar="NAME", help="default: your only team")
    for option, metavar, text in (
        ("--compose", "FILE", "convert this Compose file instead of the usual ones"),
        ("--profile", "NAME", "also convert the services of this Compose profile"),
    ):
        parser.add_argument(option, action="append", default=[], metavar=metavar, help=f"{text}. Can be repeated")
    naming = parser.add_mutually_exclusive_group()
    naming.add_argument(
        "--project",
        default="",
        metavar="NAME",
        help="write `project: NAME`, so that db becomes NAME-db. "
        "Default: only if another project has the name of a Compose service",
    )
    naming.add_argument(
        "--keep-names", action="store_true", help="the applications with the names of the Compose services are yours"
    )
    parser.add_argument("--no-compose", action="store_true", help="ignore the folder's Compose file")
    parser.add_argument(
        "--no-pull", action="store_true", help="inspect only those Compose images that this machine has"
    )
    parser.add_argument("--no-trial", action="store_true", help="start nothing, and write only what the files show")


def _variable(text: str) -> tuple[str, str] | Path:
    name, equals, value = text.partition("=")
    if not equals and name not in os.environ:
        if Path(text).is_file():
            return Path(text)
        raise argparse.ArgumentTypeError(
            f"your shell has no variable {name}, and there is no such file; write NAME=VALUE"
        )
    return name, value if equals else os.environ[name]


def run(args: argparse.Namespace, screen: Screen) -> int:
    """Create the file. In an empty folder, create a small application, too."""
    from utopia import editor_schema
    from utopia.cli import _compose, _context
    from utopia.machine import starter
    from utopia.screen import layout

    newer = {"team": "", "compose": [], "profile": [], "no_compose": False, "no_pull": False}  # than 0.3.0's callers
    args = argparse.Namespace(**newer | {"project": "", "keep_names": False, "no_trial": False} | vars(args))
    args.env_files = [str(each) for each in args.config if isinstance(each, Path)]
    args.config = [each for each in args.config if not isinstance(each, Path)]
    if args.source and args.env_files:
        raise UsageError(
            "--from starts no container, so it needs no .env file", "afterwards: utopia config import FILE"
        )
    path = Path(args.file)
    if path.exists():
        raise UsageError(f"{path} exists already", "utopia deploy", f"or delete {path} first")
    folder = path.absolute().parent
    if not folder.is_dir():
        raise UsageError(f"there is no folder {folder}", "create it, or choose another file: -f FILE")
    saved = _context.environment(args)
    if project := _compose.project(args, screen, folder):
        if not (args.team or args.app or saved.url):
            raise UsageError("`utopia` does not know your team", "utopia login URL", "or: utopia init --team NAME")
        team = _identity(args, screen, folder, saved, option="--team {team}")[0]
        return _compose.convert(args, screen, project, saved, team)
    if args.project or args.keep_names:
        what = "--project and --keep-names are for a Compose file, and none is converted"
        raise UsageError(what, "leave out the option; you can write `project: NAME` into the new file")
    if args.source:
        text = _copied(args, screen)
    else:
        if starter.is_empty(folder) and not args.context:
            starter.write(folder, saved.registry)
            screen.line("The folder was empty. Created a small web server: app.py, Dockerfile.")
        text = _detected(args, screen, folder, saved)
    text = f"{editor_schema.line(editor_schema.OF_APPLICATIONS)}\n{text}"
    path.write_text(text, encoding="utf-8")
    if problem := editor_schema.refresh(editor_schema.OF_APPLICATIONS, path):
        screen.warn(problem)
    screen.target = screen.target._replace(app="")  # the new file names it
    _warn_of_secrets(args, screen, saved, path)
    screen.json({"file": str(path), "text": text})
    screen.gap()
    count = len(text.splitlines())
    screen.line(f"Created {path} ({count} line{'' if count == 1 else 's'}).")
    screen.gap()
    target = f" to {saved.name}" if saved.name else ""
    given = [shlex.quote(each) for each in args.env_files]
    steps = {" --config ".join(["utopia run", *given[-1:]]): "run it on this machine, as on the platform"}
    steps |= {f"utopia config import {each}": "give its variables to the platform" for each in given}
    steps["utopia deploy"] = f"deploy it{target}"
    width = max(map(len, steps))
    screen.lines(layout.steps("next: ", [f"{words:{width}}    {what}" for words, what in steps.items()]))
    return Exit.OK


def _warn_of_secrets(args: argparse.Namespace, screen: Screen, saved: Environment, path: Path) -> None:
    from utopia.cli import _original_marathon
    from utopia.rules.of_safety import looks_secret

    exposed = [name for name, value in args.config if looks_secret(name, value)]
    advice = "list it under `secrets`, and run `utopia secret set {}`"
    if exposed and _original_marathon.is_used(screen, saved):
        advice = "and run `utopia config set {}=VALUE`. The original Marathon has no secrets, so your team can read it"
    for name in exposed:
        screen.warn(
            f"{name} looks like a secret, and {path} has its value. Before you commit the file, "
            f"remove it from `config`, {advice.format(name)}"
        )


def _copied(args: argparse.Namespace, screen: Screen) -> str:
    """Return the file of a running application."""
    from utopia import definition
    from utopia.cli import _context
    from utopia.console.client import app_path
    from utopia.definition import _projects, storing

    console = _context.console(args)
    document = console.get(app_path(args.source))
    if stored := document.get("application"):
        settings = definition.settings_of(storing.load(stored))
        settings.pop("routes", None)  # a host name leads to one application
        if names := document.get("stored"):  # each setting has one source
            settings["config"] = {name: value for name, value in settings["config"].items() if name not in names}
            screen.remark(f"Left out, because `utopia config` has them: {', '.join(names)}")
    else:  # a console of 0.2.0
        settings = definition.from_marathon(document["definition"])
    host, _, path = settings.get("image", "").partition("/")
    if path and (registry := console.get("/v1/about")["registry"]) and host == registry["pull"]:
        settings["image"] = f"{registry['push']}/{path}"  # the other name may resolve only on the platform
    if args.command:
        settings["command"] = args.command
    if settings.get("tcp") and args.app not in ("", args.source):
        screen.warn(f"{args.source} has `tcp: {settings['tcp']}`; to run the copy beside it, choose another port")
    if args.app not in ("", args.source):  # a copy is no part of the project
        settings.get("labels", {}).pop(_projects.MARK, None)
    if args.app:
        settings["team"], settings["name"] = _context.app(args).split("/")
        team = args.source.partition("/")[0]
        settings["uses"] = [name if "/" in name else f"{team}/{name}" for name in settings.get("uses", ())]
    return definition.file_text({**settings, "config": settings.get("config", {}) | dict(args.config)})


def _detected(args: argparse.Namespace, screen: Screen, folder: Path, saved: Environment) -> str:
    """Return the file for the folder's Dockerfile. Write that first, if it is missing."""
    from dataclasses import replace

    from utopia import definition
    from utopia.cli import _original_marathon, _source
    from utopia.cli._request import registry_of
    from utopia.definition.marathon import health_host
    from utopia.machine import detection, images, recipe
    from utopia.screen import layout

    commands = _procfile(screen, folder) | ({"command": args.command} if args.command else {})
    has_recipe = args.context or (folder / "Dockerfile").is_file()
    draft = None if has_recipe else _source.drafted(folder, commands.get("command", ""), saved.registry)
    team, name, reason = _identity(args, screen, folder, saved)
    given: dict[str, Any] = {"name": name, "team": team, "build": args.context, "config": dict(args.config)}
    given |= commands
    try:
        app = definition.read(definition.file_text(given), args.file, "")
    except definition.DefinitionError as error:
        lines = [f"{finding.key} needs {finding.needs}" for finding in error.findings]
        raise UsageError(
            f"{args.file} would not be valid", "correct -a TEAM/NAME, --command or --config", lines=lines
        ) from error
    config = {**_for_the_start(args, screen, folder), **app.config}
    if draft:
        _source.write(screen, folder, draft)
    for text in recipe.of(folder, app.build or definition.Build()).warnings():
        screen.warn(text)
    with screen.progress("Building and starting the container to detect its settings...") as show:
        image = images.build(folder, registry_of(saved, saved.registry), app.build or definition.Build(), show)
        show("waiting for its port")
        found = detection.detect(
            image, health_host(replace(app, port=detection.PORT), saved.domains), config, str(app.command or "")
        )
    if (given.get("release") or found.tcp or found.more_data) and _original_marathon.is_used(screen, saved):
        given, found = _original_marathon.fit_container(given, found)
    facts = [*_facts(found, f"{name}.{team}"), ("team", f"{team} ({reason})")]
    screen.lines(layout.fact(key, text, indent=2, width=12) for key, text in facts)
    for note in found.notes:
        screen.warn(note)
    data = [found.data, *found.more_data] if found.more_data else found.data
    private = True if found.tcp else None
    settings = {"port": found.port, "private": private, "health": found.path, "data": data, "memory": found.memory}
    if found.data and app.processes:
        screen.warn(
            f"`data: {found.data}` is left out, because several processes cannot share it: a restart empties it"
        )
        del settings["data"]
    return definition.file_text({**given, **settings})


def _for_the_start(args: argparse.Namespace, screen: Screen, folder: Path) -> dict[str, str]:
    """Return the variables of the .env files, without those that the platform would not pass on."""
    from utopia import variables
    from utopia.cli import _variables

    if not args.env_files and (folder / ".env").is_file():
        screen.remark("The container does not get the variables of .env. `utopia init --config .env` passes them.")
    found: dict[str, str] = {}
    for each in args.env_files:
        found |= _variables.from_file(each, wanted=lambda name: name != "PORT" and not variables.is_reserved(name))
    return found


def _procfile(screen: Screen, folder: Path) -> dict[str, Any]:
    """Return the settings in the folder's Procfile, if it has one."""
    from utopia import yaml_file
    from utopia.cli import _context
    from utopia.definition import DefinitionError, procfile

    path = folder / "Procfile"
    if not path.is_file():
        return {}
    try:
        found = procfile.settings(yaml_file.read(path), path.name)
    except DefinitionError as error:
        raise _context.invalid(error) from error
    except (OSError, yaml_file.NotTextError) as error:
        raise UtopiaError(f"cannot read {path}", Exit.INVALID, cause=str(error)) from error
    if taken := [f"`{key}`" for key, value in found.items() if value]:
        screen.line(f"The Procfile gives {', '.join(taken)}.")
    return found


def _facts(found: Detected, internal_name: str) -> list[tuple[str, str]]:
    facts = [("port", str(found.port) if found.port else "none: a worker, without a route")]
    if found.tcp:
        facts.append(("private", f"true (not HTTP; other applications reach it at {internal_name}:{found.port})"))
    if found.path:
        facts.append(("health", f"{found.path} (returned {found.status})"))
    if found.data:
        folders = ", ".join([found.data, *found.more_data])
        facts.append(("data", f"{folders} (the image's VOLUME; one instance, which stays on its host)"))
    return [*facts, ("memory", f"{found.memory} MiB (used {found.used} MiB after {found.seconds:.0f} s)")]


def _identity(
    args: argparse.Namespace, screen: Screen, folder: Path, saved: Environment, option: str = "-a {team}/{name}"
) -> tuple[str, str, str]:
    """Return team and name, and where the team comes from. An error suggests `option` for each team."""
    import re

    from utopia.cli import _context
    from utopia.console.client import Console

    if args.app:
        team, _, name = _context.app(args).partition("/")
        return team, name, "as you chose"
    name = re.sub(r"[^a-z0-9]+", "-", folder.name.lower()).strip("-") or "app"
    if args.team:
        return args.team, name, "as you chose"
    if not saved.url:
        raise UsageError("`utopia` does not know your team", "utopia login URL", f"or: utopia init -a TEAM/{name}")
    teams = Console(saved).get("/v1/me")["teams"]
    if len(teams) == 1:
        return teams[0], name, "your only team"
    if not teams:
        return saved.person, name, "you have no team, so your own name"
    if not screen.asks or args.yes:
        choices = [option.format(team=team, name=name) for team in teams]
        raise UsageError(f"you have {len(teams)} teams: {', '.join(teams)}", *choices)
    return screen.choose("Team", teams), name, "as you chose"
