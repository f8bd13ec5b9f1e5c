"""Send this agent's report to a scheduler, and wait for its next feed."""

from __future__ import annotations

import asyncio
import logging
import random
import time
from collections import deque

from services.links.settings import Settings
from utopia_lib.http import asynchronous as http
from utopia_lib.messages import links, secret_keys
from utopia_lib.service import daemon
from utopia_lib.service.settings import SettingsError, secret

log = logging.getLogger(__name__)

_LIMITS = http.Limits(total=links.WAIT_SECONDS + 10, sock_connect=3)
_PAUSE_SECONDS = (0.3, 1.0)  # a range, so that agents do not return together


class Scheduler:
    """`silence`: why the last request failed, or "". `heard`: when the last one succeeded, by the monotonic clock.

    Before the first answer, `heard` is the time of the start, and `has_answered` is false.
    """

    def __init__(self, settings: Settings) -> None:
        self.silence, self.heard, self.has_answered = "", time.monotonic(), False
        self._settings = settings
        self.client = http.Client(limits=_LIMITS, tls=daemon.client_tls(settings.ca))
        self._urls = deque(random.sample(settings.schedulers, len(settings.schedulers)))

    async def exchange(self, report: links.Report) -> links.Feed | None:
        """Return a new feed, or None. After a failure, the next call goes to the next scheduler."""
        try:
            feed = await self._post(report)
        except (OSError, ValueError, SettingsError) as error:
            reason = f"{self._urls[0]}: {error}"
            if not self.silence:
                log.warning("the last rules stay in force, because there is no feed from %s", reason)
            self.silence = reason
            self._urls.rotate()
            await asyncio.sleep(random.uniform(*_PAUSE_SECONDS))  # noqa: S311 - no secret
            return None
        if self.silence:
            log.info("%s answers", self._urls[0])
        self.silence, self.heard, self.has_answered = "", time.monotonic(), True
        return feed

    async def _post(self, report: links.Report) -> links.Feed | None:
        keys = secret_keys.parse(secret(self._settings.key_file))  # each time, so that a rotation needs no restart
        headers = {"Authorization": links.authorization(self._settings.name, keys), "Content-Type": "application/json"}
        answer = await self.client.request(
            "POST", self._urls[0] + links.PATH, data=links.encode(report), headers=headers
        )
        if answer.status not in (200, 204):
            raise http.StatusError(answer.status)
        return links.parse_feed(answer.json()) if answer.status == 200 else None
