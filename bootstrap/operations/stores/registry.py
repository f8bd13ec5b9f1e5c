"""Repair the registry from its sources: the base image's file, the other registry, and the newest backup."""

from __future__ import annotations

from contextlib import suppress
from functools import partial

from bootstrap.backups import service
from bootstrap.base.errors import NotReadyError
from bootstrap.operations.stores.repair import Repair, Survey, Way, starting, way

_PART, _BASE = "images", "base/debian:latest"


def choose(context: Repair, found: Survey) -> Way | None:
    """Return the next way, or None if all images are whole."""
    for node in found.damaged:
        copy, refill = (
            found.copies[node],
            f"sets the damaged files on {node} aside, and fetches those that have a source; it asks about the others",
        )
        images = copy.facts["images"]
        if refill not in context.taken or not images:
            return way(refill, [node], partial(_refill, node, list(copy.damage)))
        losses = [
            *(f"Lost: {name}" for name in sorted(images.values())),
            "Running instances stay. To keep an image, push it again, or restore the images of an older backup.",
        ]
        return way("gives up the images without a source", [node], partial(_give_up, node, list(images)), losses)
    return starting(found, found.copies)


def _refill(node: str, damage: list[str], context: Repair) -> None:
    def lacking() -> list[str]:
        return [name for copy in context.survey().copies.values() for name in copy.facts["images"].values()]

    context.change(node, "mend", damage)
    if _BASE in lacking():
        context.systemctl("restart", node)  # it pushes the base image at its start
        context.wait(lambda: [f"{_BASE} lacks a file"] * (_BASE in lacking()), "the base image was not pushed")
    context.start(node)
    if lacking() and len(context.nodes) > 1:
        context.systemctl("restart", node)  # at its start, it copies what the other registry has
        context.start(node)
        with suppress(NotReadyError):  # the backup may have the rest, and the next way names what is left
            context.wait(lambda: [f"{name} lacks a file" for name in lacking()], "not all images were copied")
    if lacking() and (saved := context.newest_backup(_PART)):
        service.call(context, "load", saved.name, _PART, progress=partial(context.progress, "repair"))


def _give_up(node: str, folders: list[str], context: Repair) -> None:
    context.change(node, "aside", folders)
