"""Read and check the settings of `update` that describe a canary."""

from __future__ import annotations

import re

from utopia.model.definition import canaries, values
from utopia.model.definition.application import Application
from utopia.model.definition.items import Item
from utopia.model.definition.section import Section
from utopia.model.definition.values import WrongError

_LONGEST_NAME = 63 - len(canaries.SUFFIX)


def share(item: Item) -> int:
    """Return a share of the requests in percent. Other tools count instances, so only 0 may lack the sign."""
    found = re.fullmatch(r"([0-9]{1,2}) ?%|0", item.content) if isinstance(item.content, str) else None
    if found and (percent := int(found[1] or 0)) <= canaries.MOST_SHARE:
        return percent
    raise WrongError(f"a share of the requests from 0% to {canaries.MOST_SHARE}%, for example 10%")


def promote(item: Item) -> str:
    """Return who promotes a canary."""
    if item.content in (canaries.AUTO, canaries.MANUAL):
        return values.text(item)
    raise WrongError(f"{canaries.AUTO} or {canaries.MANUAL}")


def check(app: Application, top: Section) -> None:
    """Reject settings with which a release would reach all users untried."""
    if app.update.canary is None and app.update.promote != canaries.MANUAL:
        return
    update = top.section("update")
    if not update.has("canary"):
        update.reject("promote", WrongError("`canary`, too", why="only a canary waits for a promotion"))
        return
    is_routed = top.has("port") and not app.private and (app.routes or not app.tcp)
    for is_wrong, needs, why in (
        (app.data, "no `data`", "two releases would write to the folder"),
        (not is_routed, "`port` and a route", "only HTTP requests through the edges can be shared and compared"),
        (canaries.PROCESS in app.processes, f"no process named {canaries.PROCESS}", "the canary runs under this name"),
        (
            len(app.name) > _LONGEST_NAME,
            f"a `name` of at most {_LONGEST_NAME} characters",
            f"testers get the host name NAME{canaries.SUFFIX}.DOMAIN",
        ),
    ):
        if is_wrong:
            update.reject("canary", WrongError(needs, why=why))
