"""Read and check `autoscale`, of the application and of its `processes`."""

from __future__ import annotations

import re
from dataclasses import replace
from typing import TypeVar

from utopia.model.definition import values
from utopia.model.definition.application import Application, Autoscale, Process
from utopia.model.definition.items import Item
from utopia.model.definition.section import Section
from utopia.model.definition.values import WrongError

_Part = TypeVar("_Part", Application, Process)
_DEFAULTS = Autoscale()
_MOST_CPU = 90  # percent. An instance cannot use more than its limit, so a higher target would hide an overload


def added(part: _Part, parent: Section) -> _Part:
    """Return a process with its `autoscale`. It then starts with `min` instances, unless it is stopped."""
    if not parent.has("autoscale"):
        parent.section("autoscale")  # so that a misspelled setting gets this suggestion
        return part
    section, number = parent.section("autoscale"), values.whole(1, values.MOST_INSTANCES)
    is_main = isinstance(part, Application)
    found = Autoscale(
        min=(least := section.take("min", number, _DEFAULTS.min)),
        max=section.take_required("max", number, "10") or least,
        cpu=section.take("cpu", _cpu, None),
        requests=section.take("requests", _requests, None) if is_main else None,
        down_after=section.take("down_after", values.seconds, _DEFAULTS.down_after),
    )
    section.close()
    if found.max < found.min:
        section.reject("max", WrongError(f"at least `min`, which is {found.min}"))
    if not section.has("cpu") and not section.has("requests"):
        parent.reject("autoscale", WrongError(f"a target such as `cpu: 70%`{' or `requests: 50/s`' * is_main}, too"))
    if isinstance(part, Application):
        if part.data:
            parent.reject("autoscale", WrongError("no `data`", why="only one instance may write to the folder"))
            return part
        if found.requests and (not parent.has("port") or part.private or (part.tcp and not part.routes)):
            why = "only HTTP requests through the edges are counted"
            section.reject("requests", WrongError("`port` and a route, or `cpu` instead", why=why))
    return replace(part, autoscale=found, instances=part.instances and found.min)


def _cpu(item: Item) -> int:
    found = re.fullmatch(r"([1-9][0-9]?)( ?%)?", item.content) if isinstance(item.content, str) else None
    if found and found[2] and int(found[1]) <= _MOST_CPU:
        return int(found[1])
    fix = f"{found[1]}%" if found and int(found[1]) >= 10 else ""  # a small number may mean cores
    raise WrongError(f"a share of the setting `cpu` from 1% to {_MOST_CPU}%, for example 70%", fix=fix)


def _requests(item: Item) -> float:
    found = re.fullmatch(r"([0-9]{1,6}(\.[0-9]{1,2})?)(/s)?", item.content) if isinstance(item.content, str) else None
    if found and float(found[1]):
        return float(found[1])
    raise WrongError("the requests a second for one instance, for example 50/s")
