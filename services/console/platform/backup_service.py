"""Log in at the backup service, and query what explanations need. data/backups.py has the commands."""

from __future__ import annotations

import asyncio
import contextlib
import ssl

from services.console.settings import Settings
from utopia_lib.http import asynchronous as http
from utopia_lib.http import trust
from utopia_lib.service.peers import Endpoints
from utopia_lib.service.slowness import stretched

_SECONDS = 1.5  # `why` must answer without the service
_FIND_SECONDS, _WRITER_SECONDS = stretched(3.0), 0.5


async def find(settings: Settings, service: Endpoints, *, patient: bool = False) -> tuple[str, ssl.SSLContext]:
    """Return the URL of the service that writes, else of one that answers, and the console's login. Raise OSError.

    Each service can read. So only a request that writes is `patient` with a silent one.
    """
    tls = trust.with_login(service.ca, settings.certificate, settings.key)
    if len(service.urls) == 1:
        return service.urls[0], tls

    async def ask(url: str) -> tuple[str, bool]:
        answer = await http.request("GET", f"{url}/health", None, tls=tls, check=True)
        return url, answer.json().get("writes", True)  # an older release has no standby

    found, asked = service.urls[0], [asyncio.create_task(ask(url)) for url in service.urls]
    try:
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(_FIND_SECONDS) as limit:
                for each in asyncio.as_completed(asked):
                    with contextlib.suppress(http.RequestError):  # the request itself reports it, if none answers
                        found, writes = await each
                        if writes:
                            break
                        if not patient:
                            limit.reschedule(asyncio.get_running_loop().time() + _WRITER_SECONDS)
    finally:
        for task in asked:
            task.cancel()
        await asyncio.gather(*asked, return_exceptions=True)
    return found, tls


async def is_unsaved(settings: Settings, app: str) -> bool:
    """Return whether the service reports that it knows no saved state of a database. No answer is no such report."""
    if settings.backup is None or not settings.backup.urls:
        return False
    try:
        async with http.within(_SECONDS):
            url, tls = await find(settings, settings.backup)
            answer = await http.request("GET", f"{url}/v1/apps/{app}/archive", None, tls=tls)
        return answer.status == 200 and answer.json()["saved"] is None
    except OSError:
        return False
