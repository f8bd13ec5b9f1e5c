"""Keep what a built service stores outside its volumes. In Compose, such files outlast a restart. Here they do not."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from utopia._frameworks import folders, needs, sqlite
from utopia._frameworks.code import Code
from utopia._frameworks.django_settings import Settings
from utopia._frameworks.proposal import DATA, Proposal
from utopia._frameworks.result import Change
from utopia.compose.conversion import images, limits, mounts
from utopia.compose.conversion.draft import CHECK, Draft
from utopia.compose.reading import values
from utopia.dockerfiles.project import Project
from utopia.errors import UtopiaError

_SQL_PORTS = (5432, 3306, 1433)
_SQL_URL = re.compile(r"(postg\w+|mysql|mariadb|mssql)[\w+]*://")
_VARIABLE = "SQLITE_DATABASE"


def convert(drafts: Sequence[Draft], *, original: bool) -> None:
    """Add to `data`, `config` and `changes` of each server."""
    for draft in drafts:
        build = draft.service.get("build")
        if build and not values.is_remote(build["context"]) and draft.settings.get("port") and not draft.is_store:
            project = Project(Path(build["context"]), shlex.join(draft.service.get("command") or ()))
            with suppress(UtopiaError):  # the step for the framework reports it
                if (code := needs.code_of(project, images.text(build))) and not code.is_site:
                    _convert(draft, code, original=original)


def django_settings(draft: Draft, code: Code) -> Settings:
    """Return the settings with which the service starts Django. Their `file` is empty for another framework."""
    manage, variable = next(iter(code.project.below("manage.py", 2)), ""), "DJANGO_SETTINGS_MODULE"
    chosen = draft.settings["config"].get(variable) or code.image.variables.get(variable, "")
    return Settings(code, manage, chosen, searches=False)


def _convert(draft: Draft, code: Code, *, original: bool) -> None:
    before = mounts.folders(draft)
    given = {"config": draft.settings["config"], "secrets": list(draft.secrets), "data": before}
    proposal = Proposal(given, code.image.variables, original=original, only_web=False)
    settings = django_settings(draft, code)
    if not _has_server(draft):
        if settings.file:
            _of_django(code, settings, proposal, before)
        else:
            sqlite.add(code, proposal)
    if not (before or settings.file):  # with a volume, the user has chosen what to keep
        folders.add_uploads(code, proposal)
        folders.add_records(code, proposal)
    found = proposal.result()
    facts = [text for key, text in found.facts if key == "data"]
    if facts and limits.instances(draft) > 1:
        listed = "; ".join(text.partition(";")[0] + ")" for text in facts)
        draft.note(CHECK, "data", f"each restart DELETES its files, as several instances can have no `data`: {listed}")
        return
    draft.settings["config"] = found.settings["config"]
    draft.settings["data"] = found.settings["data"] if facts else draft.settings["data"]
    for key, text in found.facts:
        draft.note(CHECK, key, f"added: {text}")
    for text in found.notes:
        draft.note(CHECK, "data", text)
    draft.changes += [
        replace(each, file=each.file and draft.relative(code.project.folder / each.file)) for each in found.changes
    ]


def _has_server(draft: Draft) -> bool:
    stores = (each.image.store for each in draft.uses if each.is_store)
    is_named = any(map(_SQL_URL.match, draft.service["environment"].values()))
    return is_named or any(each and each[0] in _SQL_PORTS for each in stores)


def _of_django(code: Code, settings: Settings, proposal: Proposal, kept: Sequence[str]) -> None:
    text = settings.text("DATABASES")
    places = " ".join([text, *proposal.settings["config"].values()])
    is_kept = any(f"{each}/" in places for each in kept)
    if "sqlite" not in text or is_kept or not sqlite.keep(proposal, DATA):
        return
    proposal.config(_VARIABLE, f"{DATA}/db.sqlite3", "a new database, without the rows of one in the image")
    if f'os.environ["{_VARIABLE}"]' not in code.files[settings.file]:
        has_os = re.search(r"(?m)^import (\w+, *)*os\b(?! as)", code.files[settings.file])
        lines = (
            *(() if has_os else ("", "import os  # noqa: E402,F811")),
            "",
            f'if "{_VARIABLE}" in os.environ and "sqlite" in DATABASES["default"]["ENGINE"]:',
            f'    DATABASES["default"]["NAME"] = os.environ["{_VARIABLE}"]',
        )
        proposal.change(Change(settings.file, "or each restart DELETES the database", lines))
