"""Choose the image of a new database. One tag can hold the program of release 0.4.0, or today's."""

from __future__ import annotations

from typing import NamedTuple

from services.console.platform import image_programs, registries
from services.console.rules.finding import Finding
from services.console.settings import Settings
from utopia.model.databases import server, tags

_LABEL = "utopia.database.program"  # as in the image's Dockerfile


class Choice(NamedTuple):
    """`is_missing`: the client must build it."""

    image: str
    is_missing: bool = False
    is_outdated: bool = False


async def chosen(settings: Settings, new: server.Server, folder: str, tag: str) -> Choice:
    """Return the operators' image, the team's or that in `folder`.

    An outdated one comes last, but before a build: a pipeline that has always used it may have no Docker.
    """
    registry = settings.registry.pull if settings.registry else ""
    folders = dict.fromkeys((server.SHARED, new.team, folder))
    images = [f"{registry}/{server.repository(each, new.engine)}:{tag}" for each in folders]
    known = await registries.look_up(settings, images)
    present = [image for image in images if known[image].digest]
    for image in present:
        if not await is_outdated(settings, f"{image}@{known[image].digest}"):
            return Choice(image)
    if present:
        return Choice(present[0], is_outdated=True)
    if not new.evict and (plain := await _current(settings, [each.removesuffix(tags.suffix(new)) for each in images])):
        return Choice(plain)
    return Choice(images[-1], is_missing=True)


async def _current(settings: Settings, images: list[str]) -> str:
    """Return the first image whose label proves that it reads settings. Redis of release 0.4.0 always evicts."""
    known = await registries.look_up(settings, images)
    for image in (f"{each}@{known[each].digest}" for each in images if known[each].digest):
        if _LABEL in (await image_programs.own_labels(settings, image) or ()):
            return image
    return ""


async def is_outdated(settings: Settings, image: str) -> bool:
    """Return whether the registry shows that an image with a digest has the program of release 0.4.0."""
    names = await image_programs.own_labels(settings, image)
    return names is not None and _LABEL not in names


def warning(new: server.Server) -> Finding:
    """Return what an outdated image means for a new database."""
    lacks = "checks no commits" + (" and cannot return to a time" if new.engine == "postgres" else "")
    step = f"utopia database upgrade {new.id} --to {new.version}"
    what = f"{new.id} gets an image of release 0.4.0, which {lacks}; `{step}` renews it"
    return Finding("databases", what, refuses=False)
