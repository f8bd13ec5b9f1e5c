"""Carry out the effects of a watch."""

from __future__ import annotations

import logging
from typing import Any

from services.console import audit
from services.console.errors import AwayError, ConsoleError
from services.console.platform.context import Console
from services.console.records import history, watches
from services.console.records.watches import PLATFORM, Watch
from services.console.releases import requests
from services.console.releases.request import Request
from services.console.rollout.effects import Announce, Audit, Effect, Record
from services.console.rollout.watch import effects
from services.console.webhooks import messages, outbox

log = logging.getLogger(__name__)


async def apply(console: Console, watch: Watch, effect: Effect[Any]) -> Any:
    """Return the result, or the error of a refusal. Raise AwayError: then it may have been done, or not."""
    match effect:
        case effects.Save(changed):
            await watches.save(console.store, changed)
        case effects.RollBack(base, why):
            return await _start(console, watch.app, Request(do="rollback", release=watch.previous, why=why, base=base))
        case Announce(verdict):
            await outbox.add(console, messages.of_verdict(console.settings, watch, verdict), watch.began)
        case Record(fields):
            await history.change(console.store, watch.app, watch.release, **fields)
        case Audit(by, action, result, details):
            audit.record(by, action, result, app=watch.app, release=watch.release, **details)
        case effects.Finish(result):
            await watches.finish(console.store, watch)
            if result:
                log.info("%s: watch of release %d: %s", watch.app, watch.release, result)
        case _:
            raise NotImplementedError(type(effect))
    return None


async def _start(console: Console, app: str, request: Request) -> bool | ConsoleError:
    try:
        return bool((await requests.start(console, app, request, PLATFORM, may_stop=False)).started)
    except AwayError:
        raise
    except ConsoleError as error:
        return error
