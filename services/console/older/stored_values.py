"""Give the releases of 0.2.0 the stored value that they lack."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable

from services.console.platform.context import Console
from services.console.records import history, specs
from services.console.records.documents import Release


async def migrate(console: Console, app: str, releases: Iterable[Release]) -> None:
    """Store the values of releases of 0.2.0. Each change makes Marathon drop old definitions. Raise AwayError."""

    async def one(release: Release) -> None:
        spec = await specs.of_release(console, app, release)
        if spec is None:
            await history.change(console.store, app, release.release, spec={})
        elif specs.size(spec) <= specs.MOST_BYTES:  # a larger one is still read from Marathon
            host = release.host or spec.host
            await history.change(console.store, app, release.release, spec=spec.document(), host=host)

    await asyncio.gather(*(one(each) for each in releases if each.spec is None and each.version))
