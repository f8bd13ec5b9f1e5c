"""Give a run the settings of a first release that has failed, so that the team can examine the failure."""

from __future__ import annotations

from dataclasses import replace

from services.console.config import state
from services.console.platform import secrets
from services.console.platform.context import Console
from services.console.records import facts
from services.console.records.documents import Json
from services.console.records.spec import Spec, load


async def value(console: Console, app: str, stored: Json) -> Spec:
    """Return the stored value with today's config and secrets, as the next deployment gets them. Raise ConsoleError."""
    tried, config = load(stored), await state.read(console.store, await facts.gather(console, app))
    used = tried.application.secrets
    found = await secrets.listed(console, app) if used else []
    newest = {each.name: each.revision for each in found if each.name in used}
    return replace(tried.with_config(config.values, config.revision), secret_revisions=newest)
