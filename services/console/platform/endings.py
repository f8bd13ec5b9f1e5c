"""Hear when the scheduler ends a deployment. That only wakes those who wait: they read the state themselves."""

from __future__ import annotations

import asyncio
import logging
from weakref import WeakValueDictionary

import orjson

from services.console.errors import AwayError
from services.console.platform.service import Service

log = logging.getLogger(__name__)

# With any other type, the scheduler would take us for a router, and let old instances drain for longer.
_PATH = "/v2/events?event_type=deployment_success&event_type=deployment_failed"
_AGAIN_SECONDS = 1.0


class Endings:
    """`run` listens until it is cancelled."""

    def __init__(self) -> None:
        self._awaited: WeakValueDictionary[str, asyncio.Future[None]] = WeakValueDictionary()

    def next(self, app: str) -> asyncio.Future[None]:
        """Return what is done at the next end of a deployment of TEAM/NAME, or of one of its processes."""
        return self._awaited.setdefault(app, asyncio.Future())

    async def run(self, marathon: Service) -> None:
        """Follow the events, also across changes of the scheduler's leader."""
        while True:
            try:
                async for event in marathon.events(_PATH):
                    self._take(event.data)
            except AwayError as error:  # the deployments report that
                log.debug("no events: %s", error)
            except Exception:
                log.exception("the scheduler's events cannot be read")
            await asyncio.sleep(_AGAIN_SECONDS)

    def _take(self, data: str) -> None:
        for step in orjson.loads(data)["plan"]["steps"]:
            for action in step["actions"]:
                if awaited := self._awaited.pop(action["app"].removeprefix("/").partition(".")[0], None):
                    awaited.set_result(None)
