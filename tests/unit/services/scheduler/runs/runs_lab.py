"""Run one leader after the other with its API, on a simulated master, and with a clock that tests move."""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from typing import Any

import pytest
from harness.limits import stretched
from stand_ins.mesos_simulator import MesosSimulator
from stand_ins.simulated_agent import SimulatedAgent, SimulatedTask
from unit.services.scheduler.api import api_lab
from unit.services.scheduler.api.api_lab import Answer, Api
from unit.services.scheduler.deployments.small_world import MemoryStore, settle_fast

from services.scheduler import wall_clock
from services.scheduler.runs import runner, timetable

APP = "/shop/web"
Json = dict[str, Any]


def definition(jobs: dict[str, Json] | None = None, **fields: Any) -> Json:
    """Return an application without instances."""
    container = {"type": "DOCKER", "docker": {"image": "shop:1"}, "portMappings": [{"containerPort": 80}]}
    labels = {"UTOPIA_RELEASE": "7"} | ({"UTOPIA_JOBS": json.dumps(jobs)} if jobs else {})
    usual = {"id": APP, "args": ["serve"], "instances": 0, "cpus": 0.1, "mem": 32, "labels": labels}
    return usual | {"container": container, "networks": [{"mode": "container/bridge"}]} | fields


class Lab:
    """Tasks run until a test ends them. The clock starts at half past the next hour, and stands still."""

    def __init__(self) -> None:
        self.mesos = MesosSimulator([SimulatedAgent("agent-1", id="a-1")], allocation_interval=0.002)
        self.store = MemoryStore()
        self.hour = time.time() // 3600 * 3600 + 7200  # the next full hour on this clock
        self.now = self.hour - 1800

    @asynccontextmanager
    async def leading(self, **options: Any) -> AsyncIterator[Api]:
        fast = {"master": self.mesos.address, "min_revive_offers_interval": 5}
        async with api_lab.serving(store=self.store, **fast, **options) as self.api:
            yield self.api

    async def deploy(self, document: Json) -> None:
        answer = await self.api.ask("PUT", f"/v2/apps{document['id']}?force=true&partialUpdate=false", document)
        assert answer.status in (200, 201), answer.text

    async def put(self, run_id: str = "one", **body: Any) -> Answer:
        return await self.api.ask("PUT", f"/v2/runs{APP}/{run_id}", body)

    async def start(self, run_id: str = "one", **body: Any) -> SimulatedTask:
        """Start a run with its own definition, and wait until it runs."""
        answer = await self.put(run_id, **{"kind": "release", "app": definition(), "args": ["migrate"], **body})
        assert answer.status == 201, answer.text
        return await self.task(run_id)

    async def task(self, run_id: str | None = None) -> SimulatedTask:
        """Wait until a run is running, by default the newest. Return its task."""
        return self.mesos.tasks[(await self.reaches("running", run_id))["attempts"][-1]["task"]]

    def runs(self) -> list[Json]:
        return [run.document() for run in self.api.core.engine.runner.ledger.of(APP)]

    async def reaches(self, state: str, run_id: str | None = None) -> Json:
        def find() -> Json:
            return next((run for run in self.runs() if run_id in (None, run["id"])), {})

        await self.until(lambda: find().get("state") == state)
        await self.api.core.engine.runner.ledger.flush()
        return find()

    async def until(self, condition: Callable[[], Any]) -> None:
        deadline = time.monotonic() + stretched(20)
        while not condition():
            if self.api.core.ended.done():
                self.api.core.ended.result()
            assert time.monotonic() < deadline, self.runs()
            await asyncio.sleep(0.002)

    async def settle(self) -> None:
        """Give the scheduler several ticks for something that it must not do."""
        await asyncio.sleep(0.03)

    async def failing(self) -> list[str]:
        text = (await self.api.ask("GET", "/metrics/prometheus")).text
        return [line for line in text.splitlines() if line.startswith("utopia_job_failing{")]

    def exit(self, task: SimulatedTask, status: int) -> None:
        state = "TASK_FAILED" if status else "TASK_FINISHED"
        self.mesos.update(task, state, message=f"Container exited with status {status}")


def scenario(play: Callable[[Lab], Awaitable[None]]) -> Callable[[pytest.MonkeyPatch], None]:
    """Turn a coroutine into a test."""

    def test(monkeypatch: pytest.MonkeyPatch) -> None:
        play_in_lab(play, monkeypatch)

    return test


def play_in_lab(play: Callable[[Lab], Awaitable[None]], monkeypatch: pytest.MonkeyPatch) -> None:
    async def whole() -> None:
        lab = Lab()
        monkeypatch.setattr(wall_clock, "now", lambda: lab.now)
        async with asyncio.timeout(90), lab.mesos:
            await play(lab)

    settle_fast(monkeypatch)
    monkeypatch.setattr(runner, "TICK", 0.004)
    monkeypatch.setattr(timetable, "TICK", 0.004)
    asyncio.run(whole())
