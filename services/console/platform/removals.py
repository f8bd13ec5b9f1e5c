"""Hand the records of removed people, tokens and passwords to the backup service, which stores them."""

from __future__ import annotations

import asyncio
import logging

from services.console.errors import AwayError
from services.console.platform import backup_service, recovery
from services.console.platform.context import Console
from utopia_lib.http import asynchronous as http
from utopia_lib.service.accounts.removals import FOLDER
from utopia_lib.service.slowness import stretched

log = logging.getLogger(__name__)

WAIT_SECONDS = stretched(5.0)  # of the person who removes
PAUSE_SECONDS, _LEADER_SECONDS = 5.0, 300.0
_AT_ONCE = 50  # a record has up to 7 kB, and the service accepts 1 MiB
_NOT_YET = (
    "The change is in effect, but the backups do not have it yet, so a restore could undo it: {why}. "
    "The console keeps trying. An operator finds the cause with `bootstrap status`."
)


async def warning(console: Console) -> dict[str, str]:
    """Store the waiting records now. Return the key `warning` for an answer if that fails, else nothing."""
    why = await _attempt(console, WAIT_SECONDS)
    return {"warning": _NOT_YET.format(why=why)} if why else {}


async def run(console: Console) -> None:
    """Store the records that still wait, until cancelled."""
    logged = ""
    while True:
        await asyncio.sleep(PAUSE_SECONDS)
        why = await _attempt(console, _LEADER_SECONDS)
        if why and why != logged:
            log.warning("removals of people and tokens wait for the backups: %s", why)
        logged = why


async def _attempt(console: Console, seconds: float) -> str:
    """Return why records still wait, or an empty text."""
    try:
        async with asyncio.timeout(seconds):
            names = await console.store.names(FOLDER)
            for start in range(0, len(names), _AT_ONCE):
                if why := await _hand_over(console, [f"{FOLDER}/{name}" for name in names[start : start + _AT_ONCE]]):
                    return why
    except TimeoutError:
        return f"the backup service has not stored it within {seconds:.0f} s"
    except OSError as error:
        return f"the backup service does not answer ({error})"
    except AwayError as error:
        return error.what
    return ""


async def _hand_over(console: Console, paths: list[str]) -> str:
    await recovery.restored(console)  # an unfinished restore still needs the records
    records = [found.document for path in paths if (found := await console.store.get(path))]
    if records and (service := console.settings.backup) and service.urls:  # without backups, nothing can undo them
        url, tls = await backup_service.find(console.settings, service, patient=True)
        answer = await http.request("POST", f"{url}/v1/removals", None, json={"removals": records}, tls=tls)
        if answer.status != 200:
            is_explained = answer.headers.get("Content-Type", "").startswith("application/json")
            reason = answer.json()["error"] if is_explained else f"status {answer.status}"
            return f"the backup service cannot store it ({reason})"
    for path in paths:
        await console.store.delete(path)
    return ""
