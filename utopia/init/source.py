"""Give a folder of source code its Dockerfile, and what its framework needs, for `init`."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from dataclasses import replace
from pathlib import Path
from secrets import token_hex
from typing import Any

from utopia.base.errors import Exit, UtopiaError
from utopia.client.machine import build_context, local_files, recipe, secrets
from utopia.client.screen.output import Screen
from utopia.init import starter
from utopia.init.dockerfiles import languages
from utopia.init.dockerfiles.draft import Draft
from utopia.init.dockerfiles.project import Project
from utopia.init.frameworks import building
from utopia.init.frameworks import needs as frameworks
from utopia.init.frameworks.result import Needs
from utopia.model import definition
from utopia.model.container_files.hidden import printable


def drafted(folder: Path, command: str, registry: str) -> Draft:
    """Return the draft. Raise UtopiaError with what the folder has instead."""
    project = Project(folder, command, registry)
    what = f"there is no Dockerfile in {folder}"
    if own := project.having("Containerfile", "[dD]ockerfile"):
        raise UtopiaError(what, Exit.INVALID, cause=f"found {own[0]}", next_steps=["make it a file named Dockerfile"])
    if draft := languages.draft(project):
        project = replace(project, building=building.of(project, recipe.joined(draft.dockerfile)))
        return _without_local_files(folder, languages.draft(project) or draft)
    found = " and ".join(f"{name} ({file})" for name, file in languages.found(project).items())
    inner = [each.name for each in sorted(folder.glob("[!.]*")) if not found and each.is_dir() and _is_project(each)]
    steps = ["add a Dockerfile", *([f"or run `utopia init` in {', '.join(inner[:10])}"] if inner else [])]
    raise UtopiaError(
        what,
        Exit.INVALID,
        lines=starter.proposal(folder),
        cause=f"found {found or 'no known project'}; `init` writes one only for Python, Node, Go and static sites",
        next_steps=[*steps, "or copy from a running application: utopia init --from TEAM/NAME"],
    )


def _without_local_files(folder: Path, draft: Draft) -> Draft:
    found, notes = local_files.of(folder), list(draft.notes)
    if found.private and not (folder / ".dockerignore").exists():
        names = ", ".join(map(printable, found.private[:5])) + (", ..." if found.private[5:] else "")
        notes.append(
            f"keys and local databases stay out of the image: {names}. "
            "A key belongs in `secrets`, and a database in `databases` or `data`, where it starts empty"
        )
    lines = [*local_files.PATTERNS, *map(_pattern, found.private), *(f"!{_pattern(each)}" for each in found.shared)]
    return replace(draft, notes=notes, private=lines)


def _pattern(name: str) -> str:
    """Return a line of .dockerignore for a file with any name."""
    return re.sub(r"[^\w./@+ -]|^ | $", "?", name)


def _is_project(folder: Path) -> bool:
    return bool(Project(folder).having("Dockerfile") or languages.found(Project(folder)))


def write(screen: Screen, folder: Path, draft: Draft) -> None:
    """Create the files. They stay if the build fails, so that their owner can correct them."""
    texts = {".dockerignore": draft.dockerignore, "Dockerfile": draft.dockerfile}
    new = [name for name in texts if not (folder / name).exists()]
    for name in new:
        (folder / name).write_text(texts[name], encoding="utf-8", errors="replace", newline="\n")
    screen.line(f"Found {draft.found}. Created {' and '.join(reversed(new))}.")
    if draft.command:
        screen.line(f"The image starts: {printable(draft.command, 300)}")
    for note in draft.notes:
        screen.warn(note)
    present = Project(folder).having(".git", *(each.removeprefix("**/") for each in draft.ignored))
    if copied := [name for name in present if not build_context.is_ignored(folder, folder / "Dockerfile", name)]:
        screen.warn(f"your .dockerignore lets {', '.join(copied)} into the image; add a line for each")


def needs(
    folder: Path,
    given: Mapping[str, Any],
    *,
    original: bool = False,
    passed: Collection[str] = (),
    bamboo: bool = False,
) -> Needs:
    """Return what the folder's framework needs besides the `given` settings. Raise UtopiaError without a Dockerfile."""
    build = recipe.of(folder, definition.Build(context=given.get("build") or "."))
    project = Project(build.context, given.get("command", ""))
    return frameworks.of(project, build.text, given, original=original, passed=passed, bamboo=bamboo)


def keep_secrets(app: str, needed: Needs) -> None:
    """Give each generated secret of TEAM/NAME a random value on this machine, unless it has one."""
    if needed.generated:
        secrets.write(app, {name: token_hex(32).encode() for name in needed.generated} | secrets.read(app))


def advise(screen: Screen, needed: Needs) -> None:
    """Print what to check, and the lines to paste. They are not indented, so that they can be copied."""
    for note in needed.notes:
        screen.warn(note)
    for change in needed.changes:
        screen.gap()
        screen.verbatim([change.heading, "", *change.lines])
    if needed.changes:
        screen.gap()
