"""Repair the registry from its sources: the base image's file, the other registry, and the newest backup."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from itertools import permutations

from bootstrap.backups import service
from bootstrap.base.errors import NotReadyError
from bootstrap.operations.stores.repair import Repair, Survey, Way, starting, way
from utopia_lib.model.names import some

_PART, _BASE = "images", "base/debian:latest"


def choose(context: Repair, found: Survey) -> Way | None:
    """Return the next way, or None if all images are whole."""
    if not (nodes := found.damaged):
        return starting(found, found.copies)
    refill = (
        f"sets the damaged files on {some(nodes)} aside, and fetches those that have a source; it asks about the others"
    )
    images = {node: found.copies[node].facts.get("images", {}) for node in nodes}
    # Both nodes at once, because a backup is loaded into only one of them.
    if refill not in context.taken or not all(images.values()):
        return way(refill, nodes, partial(_refill, {node: list(found.copies[node].damage) for node in nodes}))
    found.require_all()
    losses = [
        *(f"Lost: {name}" for name in sorted({name for each in images.values() for name in each.values()})),
        "Running instances stay. To keep an image, push it again, or restore the images of an older backup.",
    ]
    return way("gives up the images without a source", nodes, partial(_give_up, images), losses)


def _refill(damage: Mapping[str, list[str]], context: Repair) -> None:
    for node, files in damage.items():
        context.change(node, "mend", files)
        if _BASE in _lacking(context.survey(), node):
            context.systemctl("restart", node)  # it pushes the base image at its start
            context.wait(partial(_missing, context, node, {_BASE}), "the base image was not pushed")
        context.start(node)
    _copy(context)
    found = context.survey()
    if any(_lacking(found, node) for node in damage) and (saved := context.newest_backup(_PART)):
        service.call(context, "load", saved.name, _PART, progress=partial(context.progress, "repair"))
        _copy(context)


def _copy(context: Repair) -> None:
    """Let each of two registries copy the images that are not damaged in the other one."""
    if len(context.nodes) < 2:
        return
    found = context.survey()
    for node, other in permutations(found.copies, 2):
        if other in found.serving and (wanted := _lacking(found, node) - _lacking(found, other)):
            context.systemctl("restart", node)  # it compares at its start
            context.start(node)
            with suppress(NotReadyError):  # the backup may have the rest, and the next way names what is left
                context.wait(partial(_missing, context, node, wanted), "not all images were copied")


def _lacking(found: Survey, node: str) -> set[str]:
    return set(found.copies[node].facts.get("images", {}).values()) if node in found.copies else set()


def _missing(context: Repair, node: str, names: set[str]) -> list[str]:
    return [f"{name} lacks a file" for name in sorted(names & _lacking(context.survey(), node))]


def _give_up(images: Mapping[str, Mapping[str, str]], context: Repair) -> None:
    for node, folders in images.items():
        context.change(node, "aside", folders)
