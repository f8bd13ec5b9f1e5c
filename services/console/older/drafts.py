"""Draft a release in one call. Today, a plan first finds the wanted value. Pure."""

from __future__ import annotations

from services.console.records import specs
from services.console.records.documents import Json, Release
from services.console.records.facts import Facts
from services.console.releases import from_file, from_release
from services.console.releases.draft import Draft
from services.console.releases.request import Request
from services.console.settings import Settings


def deploy(request: Request, facts: Facts, settings: Settings, host: str = "") -> Draft:
    """Draft a release from utopia.yaml. `host`: where an application with `data` starts. Raise ConsoleError."""
    return from_file.drafted(request, facts, from_file.wanted(request, facts, settings), host)


def rollback(request: Request, facts: Facts, release: Release, former: Json | None) -> Draft:
    """Draft the rollback. `former`: Marathon's definition, for a release of 0.2.0. Raise ConsoleError."""
    return from_release.drafted(
        request,
        facts,
        release,
        from_release.wanted(request, facts, release, specs.released(facts.app, release, former)),
    )
