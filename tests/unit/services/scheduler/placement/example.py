"""An application, its task, and what the tests read of it."""

from __future__ import annotations

import random
from typing import Any

from stand_ins.simulated_agent import SimulatedAgent

from services.scheduler.definitions.app import (
    App,
    Container,
    Network,
    PortMapping,
)
from services.scheduler.launching.task_info import TaskSettings, build
from services.scheduler.placement.constraints import Tally
from services.scheduler.placement.matching import Match, Remaining, match
from services.scheduler.placement.offer import Offer

Json = dict[str, Any]
WHEN = "2026-01-01T00:00:00.000Z"
APP = App(id="/team/web", version=WHEN, last_scaling_at=WHEN, last_config_change_at=WHEN, cpus=0.5, mem=64, cmd="run")
BRIDGE = (Network("container/bridge"),)
NET = (Network("container", "mynet"),)
HTTP = PortMapping(80, host_port=31005, name="http-api")
DOCKER = Container(image="web:1", port_mappings=(HTTP,))
IN_BRIDGE = {"networks": BRIDGE, "container": DOCKER}
PLAIN = TaskSettings()


def task(app: App, settings: TaskSettings = PLAIN) -> Json:
    offer = Offer.parse(SimulatedAgent("h-1").offer_document("o", "f", "*"))
    result = match(app, Remaining(offer), Tally(app), now=0, rng=random.Random(1))
    assert isinstance(result, Match), result
    return build(app, result.instance(app, staged_at=WHEN), result, settings=settings)


def environment(info: Json) -> dict[str, str]:
    return {v["name"]: v["value"] for v in info["command"]["environment"]["variables"]}
