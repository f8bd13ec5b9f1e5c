"""Hear when a deployment, a release command or an instance ends.

That only wakes those who wait: they read the state themselves.
"""

from __future__ import annotations

import asyncio
import logging
from weakref import WeakValueDictionary

import orjson

from services.console.errors import AwayError
from services.console.platform.service import Service

log = logging.getLogger(__name__)

_FAILURE = "utopia_task_failure_event"
# With any other type, the scheduler would take us for a router, and let old instances drain for longer.
_TYPES = ("deployment_success", "deployment_failed", "utopia_release_command_event", _FAILURE)
_PATH = "/v2/events?" + "&".join(f"event_type={each}" for each in _TYPES)
_AGAIN_SECONDS = 1.0


class Endings:
    """`run` listens until it is cancelled."""

    def __init__(self) -> None:
        self._awaited: WeakValueDictionary[str, asyncio.Future[None]] = WeakValueDictionary()
        self._failures: WeakValueDictionary[str, asyncio.Future[None]] = WeakValueDictionary()

    def next(self, app: str) -> asyncio.Future[None]:
        """Return what is done when a deployment of any process of TEAM/NAME ends, or its release command changes."""
        return self._awaited.setdefault(app, asyncio.Future())

    def next_failure(self, app: str) -> asyncio.Future[None]:
        """Return what is done when an instance of any process of TEAM/NAME fails."""
        return self._failures.setdefault(app, asyncio.Future())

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
        event = orjson.loads(data)
        if "plan" in event:
            app_ids = [action["app"] for step in event["plan"]["steps"] for action in step["actions"]]
        else:
            app_ids = [event["appId"]]
        waiting = self._failures if event["eventType"] == _FAILURE else self._awaited
        for app_id in app_ids:
            if awaited := waiting.pop(app_id.removeprefix("/").partition(".")[0], None):
                awaited.set_result(None)
