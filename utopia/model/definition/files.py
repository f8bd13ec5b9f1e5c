"""Add the content of `files` and of the maintenance page to an application, so that its release has it. Pure."""

from __future__ import annotations

import base64
from collections.abc import Callable
from dataclasses import replace

from utopia.model.definition import maintenance
from utopia.model.definition.application import Application
from utopia.model.definition.finding import DefinitionError, Finding

MOST_BYTES = 128 * 1024  # of all files: each release stores them in one node of ZooKeeper


def attached(app: Application, path: str, read: Callable[[str], bytes]) -> Application:
    """Return the application with the content of each source. Raise DefinitionError for the file at `path`.

    `read` raises ValueError with the reason why a source is not available.
    """
    found, findings, size = {}, [], 0
    for target, file in app.files.items():
        key = f"files.{target}"
        try:
            content = read(file.source)
        except ValueError as error:
            needs = "a file in the application's folder"
            findings.append(Finding(app.lines.get(key, 0), key, file.source, needs, str(error)))
            continue
        if size + len(content) > MOST_BYTES:
            needs = f"at most {MOST_BYTES // 1024} KiB in all files together"
            why = "each release stores them; larger files belong in the image"
            findings.append(Finding(app.lines.get(key, 0), key, file.source, needs, why))
            continue
        size += len(content)
        found[target] = replace(file, content=base64.b64encode(content).decode())
    page = app.edge.maintenance_page
    try:
        page = replace(page, html=maintenance.checked(read(page.file))) if page.file else page
    except ValueError as error:
        key = "edge.maintenance_page.file"
        findings.append(Finding(app.lines.get(key, 0), key, page.file, maintenance.FILE, str(error)))
    if findings:
        raise DefinitionError(path, findings)
    return replace(app, files=found, edge=replace(app.edge, maintenance_page=page))


def contents(app: Application) -> dict[str, str | None]:
    """Return in base64 what `attached` has read, by source."""
    page = app.edge.maintenance_page
    of_page = {page.file: maintenance.label(page)} if page.file else {}
    return {each.source: each.content for each in app.files.values()} | of_page
