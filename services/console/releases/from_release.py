"""Draft a release that repeats an earlier one. Pure."""

from __future__ import annotations

from services.console.errors import ConsoleError, Exit
from services.console.phrases import duration
from services.console.records import changes
from services.console.records.changes import Change
from services.console.records.documents import LIVE, Json, Release
from services.console.records.facts import Facts
from services.console.releases.draft import PATIENCE, Draft, existing, title
from services.console.releases.request import Request


def target(request: Request, facts: Facts) -> Release:
    """Return the release to repeat: the requested one, or the last good one before the live one. Raise ConsoleError."""
    existing(facts)
    if request.release is not None:
        found = next((each for each in facts.releases if each.release == request.release), None)
        if found is None or not found.version:
            known = ", ".join(str(each.release) for each in facts.releases if each.result == LIVE)
            what = f"{facts.app} has no release {request.release} to return to; nothing was changed"
            raise ConsoleError(
                what, status=Exit.INVALID, http=404, lines=[f"releases that were live: {known or 'none'}"]
            )
        return found
    live = facts.record
    # After a rollback, the next one goes further back, not forward again.
    newest = (live.copy_of or live.release) if live else next_after(facts)
    good = [each for each in facts.releases if each.result == LIVE and each.release < newest]
    if not good:
        what = f"{facts.app} has no earlier release to return to; nothing was changed"
        raise ConsoleError(what, status=Exit.INVALID, http=404)
    return good[0]


def next_after(facts: Facts) -> int:
    """Return a number that is greater than all releases."""
    return max((each.release for each in facts.releases), default=0) + 1


def rollback(request: Request, facts: Facts, release: Release, former: Json | None) -> Draft:
    """Draft the rollback. `former`: the definition of the release, if Marathon still has it. Raise ConsoleError."""
    live = existing(facts)
    if former is None:
        what = f"Marathon no longer has the definition of release {release.release}; nothing was changed"
        advice = ("utopia rollback N   return to a newer release", "or deploy its utopia.yaml again")
        raise ConsoleError(what, status=Exit.INVALID, http=410, next_steps=advice)
    new = {**former, "instances": live.wanted}
    routes = release.routes
    if request.only == "image":
        new = _with_image(live.definition, former)
        routes = facts.record.routes if facts.record else []
    found = changes.changes(live.definition, new)
    before = facts.record.routes if facts.record else []
    if routes != before:
        found.append(Change("routes", f"{', '.join(before) or 'none'} -> {', '.join(routes) or 'none'}"))
    changed = bool(found)
    found.append(Change("instances", f"{live.wanted} (unchanged)"))
    record = facts.record
    return Draft(
        title=f"{title(facts)}, {_described(request, release, facts)}",
        changes=found,
        changed=changed,
        definition=new,
        instances=live.wanted,
        routes=routes,
        patience=release.patience or PATIENCE,
        release={
            "image": release.image,
            "instances": record.instances if record and request.only else release.instances,
            "file_instances": record.file_instances if record else release.file_instances,
            "host": record.host if record and request.only else release.host,
            "scaled": record.scaled if record else None,
            "copy_of": None if request.only else release.copy_of or release.release,
        },
    )


def _with_image(live: Json, former: Json) -> Json:
    container = live.get("container") or {}
    docker = {**(container.get("docker") or {}), "image": former["container"]["docker"]["image"]}
    return {**live, "container": {**container, "docker": docker}}


def _described(request: Request, release: Release, facts: Facts) -> str:
    if request.only == "image":
        return f"with the image of release {release.release}"
    later = [each for each in facts.releases if each.release > release.release and each.result == LIVE]
    text = f"a copy of release {release.release}"
    if release.result == LIVE and later:
        text += f" (was live for {duration(later[-1].at - release.at)})"
    return text
