"""Let the workers and the release command of a Procfile run, although the image's ENTRYPOINT ignores its arguments."""

from __future__ import annotations

import posixpath
import re
from dataclasses import replace
from typing import Any

from utopia._frameworks import image
from utopia._frameworks.result import Needs
from utopia.dockerfiles.project import Project
from utopia.machine.recipe import Recipe

_READS_ARGUMENTS = re.compile(r"\$\{?[@*1]|\bgetopts\b|^\s*(\.|source) |\bfor \w+\s*(;|do\b)", re.MULTILINE)
_SHELL = re.compile(r"(.*/)?(ba|da|a)?sh")


def bypassed(needs: Needs, build: Recipe) -> Needs:
    """Return the needs with `entrypoint: []` for each command that would start the server again."""
    settings, notes = dict(needs.settings), list(needs.notes)
    if not any(map(settings.get, ("command", "release", "processes"))) or not _ignores_arguments(build):
        return needs
    settings["processes"] = {name: _direct(each) for name, each in (settings.get("processes") or {}).items()}
    settings["release"] = _direct(settings["release"]) if settings.get("release") else ""
    facts = list(needs.facts)
    if own := [*settings["processes"], *["release"] * bool(settings["release"])]:
        facts.append(("entrypoint", f"[] for {', '.join(own)} (the image's ENTRYPOINT ignores its arguments)"))
    if settings.get("command"):
        notes.append("the image's ENTRYPOINT ignores `command`; to run that instead, add `entrypoint: []`")
    return replace(needs, settings=settings, facts=tuple(facts), notes=tuple(notes))


def _direct(part: str | dict[str, Any]) -> dict[str, Any]:
    return {**(part if isinstance(part, dict) else {"command": part}), "entrypoint": []}


def _ignores_arguments(build: Recipe) -> bool:
    """Return whether it is a shell script of the project that never reads them. Another program may take them."""
    words = [word for word in image.of(build.text).entrypoint.split() if not _SHELL.fullmatch(word)]
    name = posixpath.basename(words[0]) if len(words) == 1 else ""
    if build.settings.target or not re.fullmatch(r"\w[\w.-]*", name):
        return False
    project = Project(build.context)
    scripts = [project.text(each) for each in project.below(name, 3)]
    return bool(scripts) and all(
        (name.endswith(".sh") or re.match(r"#!.*sh\b", each)) and not _READS_ARGUMENTS.search(each) for each in scripts
    )
