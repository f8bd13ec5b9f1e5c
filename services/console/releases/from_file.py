"""Draft a release from utopia.yaml. Pure."""

from __future__ import annotations

from services.console.errors import ConsoleError, Exit
from services.console.records import changes, compare
from services.console.records.changes import Change
from services.console.records.documents import Json
from services.console.records.facts import Facts
from services.console.releases.draft import Draft, day, title
from services.console.releases.request import Request
from services.console.settings import Settings
from utopia import definition as utopia
from utopia.definition import Application, DefinitionError


def deploy(request: Request, facts: Facts, settings: Settings, host: str = "") -> Draft:
    """Draft a release from utopia.yaml. `host`: where an application with `data` starts. Raise ConsoleError."""
    application = _application(request, facts, settings.environment)
    image = _image(request, application, facts)
    count, note, scaled = _instances(application, facts)
    host = _host(application, facts, host)
    new = utopia.marathon(application, image, instances=count, host=host, edges=settings.edges)
    routes = list(utopia.host_names(application, settings.app_domains))
    found: list[Change] = []
    if facts.live:
        live = facts.live.definition
        kept = [] if request.overwrite or facts.sent is None else compare.outside(facts.sent, live, new)
        new = compare.keep(live, new, kept)
        found = changes.changes(live, _same_update(application, facts, new), kept)
        changed = len(found) > len(kept)
        if note or count != facts.live.wanted:
            text = note or f"{facts.live.wanted} -> {count}"
            found.append(Change("instances", text))
            changed = changed or count != facts.live.wanted
        before = facts.record.routes if facts.record else []
        if routes != before and (facts.record or routes):
            found.append(Change("routes", f"{', '.join(before) or 'none'} -> {', '.join(routes) or 'none'}"))
            changed = True
    else:
        changed = True
    return Draft(
        title=title(facts),
        changes=found,
        changed=changed,
        definition=new,
        instances=count,
        routes=routes,
        patience=application.update.patience,
        uses=[name if "/" in name else f"{application.team}/{name}" for name in application.uses],
        release={
            "image": image,
            "instances": count,
            "file_instances": application.instances,
            "scaled": scaled,
            "host": host,
        },
    )


def _application(request: Request, facts: Facts, environment: str) -> Application:
    try:
        application = utopia.read(request.file, request.path, environment)
    except DefinitionError as error:
        findings = [finding.document() for finding in error.findings]
        what = f"{error}; nothing was changed"
        raise ConsoleError(what, status=Exit.INVALID, http=422, findings=findings) from error
    if application.id != facts.app:
        what = f"{request.path} describes {application.id}, not {facts.app}; nothing was changed"
        raise ConsoleError(what, status=Exit.INVALID, http=422)
    return application


def _image(request: Request, application: Application, facts: Facts) -> str:
    """Return the image: the one in the request, or the file's with the requested tag, its own, or the live one."""
    if request.image:
        return request.image
    live = _live_image(facts)
    if not application.image:
        if live and request.tag:
            return f"{_repository(live)}:{request.tag}"
        if live:
            return live
        advice = ("add `image: NAME:TAG` to utopia.yaml", "or run `utopia deploy` in a folder with a Dockerfile")
        raise ConsoleError("no image is given; nothing was changed", status=Exit.INVALID, http=422, next_steps=advice)
    repository = _repository(application.image)
    if request.tag:
        return f"{repository}:{request.tag}"
    if application.image != repository:
        return application.image
    if live and _repository(live) == repository:
        return live
    raise ConsoleError(
        f"{application.image} has no tag; nothing was changed",
        status=Exit.INVALID,
        http=422,
        next_steps=("utopia deploy --tag 1.0.0",),
    )


def _live_image(facts: Facts) -> str:
    container = (facts.live.definition.get("container") if facts.live else None) or {}
    return str((container.get("docker") or {}).get("image") or "")


def _repository(image: str) -> str:
    return changes.split(image)[0]


def _instances(application: Application, facts: Facts) -> tuple[int, str, Json | None]:
    """Return the number of instances, why it differs from the file, and who scaled.

    The live number stays until the number in the file changes.
    """
    own, record = application.instances, facts.record
    if facts.live is None or record is None or record.file_instances != own or facts.live.wanted == own:
        return own, "", None
    scaled = record.scaled if record.scaled and record.scaled["instances"] == facts.live.wanted else None
    who = f"scaled by {scaled['by']} {day(scaled['at'])}" if scaled else "scaled outside `utopia`"
    count = str(facts.live.wanted) if facts.live.wanted else "0, it stays stopped"
    return facts.live.wanted, f"{count} ({who}; utopia.yaml says {own})", scaled


def _same_update(application: Application, facts: Facts, new: Json) -> Json:
    """Return the new definition with the live strategy if `update.extra` is the same.

    The strategy has shares of the number of instances, so scaling would look like a change.
    """
    live = facts.live.definition if facts.live else {}
    extra = 0 if application.data else application.update.extra
    numbers = {facts.record.instances} if facts.record else set()
    if live.get("upgradeStrategy") in [utopia.upgrade_strategy(extra, number) for number in numbers]:
        return {**new, "upgradeStrategy": live["upgradeStrategy"]}
    return new


def _host(application: Application, facts: Facts, first: str) -> str:
    """Return the host that keeps the data of an application: the one in the file, the present one, or `first`."""
    if not application.data or "host" in application.place.only:
        return ""
    if facts.live is None:  # perhaps it was removed, and its data is still there
        return next((release.host for release in facts.releases if release.host), first)
    constraints = facts.live.definition.get("constraints") or ()
    pinned = [each[2] for each in constraints if each[0] == "hostname" and len(each) == 3]
    return pinned[0] if pinned else next((instance.host for instance in facts.live.instances), first)
