"""Search the log index: lines of applications, and requests at the edges. docs/operate/monitoring.md has the fields."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from typing import Any

from services.console.errors import AwayError
from services.console.platform.context import Console

Json = Mapping[str, Any]
SECONDS = 2.8  # for a search that should be quick; people wait at most 3 s to learn that the index is away


async def search(console: Console, query: Json, seconds: float = SECONDS) -> Json:
    """Return the answer to a search over all days. Raise AwayError, also if the console has no access to the index."""
    index = console.index
    if index is None:
        raise AwayError("The log index", "this console has no access to it")
    path = f"/{console.settings.index_pattern}/_search"
    options = {"ignore_unavailable": "true", "allow_no_indices": "true"}
    try:
        async with asyncio.timeout(seconds):
            answer = await index.request("GET", path, query, query=options, seconds=seconds)
    except TimeoutError as error:
        raise AwayError(index.name, f"no answer within {seconds:g} s") from error
    if answer.status != 200 or not isinstance(answer.document, dict):
        raise AwayError(index.name, _reason(answer.document) or f"it answered with status {answer.status}")
    if answer.document.get("_shards", {}).get("failed"):
        raise AwayError(index.name, "some of its data is not available")
    return answer.document


def _reason(document: Any) -> str:
    error = document.get("error") if isinstance(document, dict) else None
    return str(error.get("reason", "")) if isinstance(error, dict) else ""
