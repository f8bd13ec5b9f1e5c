"""Run a plan step by step. The actions of a step run at the same time."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable
from typing import Any

from services.scheduler import clock
from services.scheduler.deployments import actions
from services.scheduler.deployments.parts import Parts
from services.scheduler.deployments.plan import Action, DeploymentPlan, step_document
from services.scheduler.pace import Pace, set_within

log = logging.getLogger(__name__)

LOOK_AGAIN = 5.0  # s until the next check, if no event comes
SETTLE = 0.02  # s; changes within this time need only one check
SHARE = 5  # or this many times the duration of a check, which is long for thousands of instances
_ROUTE_SECONDS = 1.0  # at most for the edges, so that a client's request right after the end gets no 503

StepSaved = Callable[["Deployment"], Awaitable[None]]


class Deployment:
    """A running plan. `step` is the index of the current step. After a change of leader, it starts with `step`."""

    def __init__(self, plan: DeploymentPlan, parts: Parts, *, step: int = 0) -> None:
        self.plan = plan
        self.step = step
        self._parts = parts
        self._changed: dict[str, asyncio.Event] = {}
        # Checks run one after another, with pauses for other work. The checks of a thousand applications
        # would block the event loop.
        self._turn = asyncio.Lock()
        self._pace = Pace()

    def document(self) -> dict[str, Any]:
        """Return the document for `/v2/deployments`."""
        current = self.plan.steps[self.step] if self.step < len(self.plan.steps) else ()
        return {
            "id": self.plan.id,
            "version": self.plan.version,
            "affectedApps": sorted(self.plan.affected),
            "affectedPods": [],
            "steps": self.plan.step_documents(),
            "currentActions": [self._current_action(action) for action in current],
            "currentStep": min(self.step + 1, len(self.plan.steps)),
            "totalSteps": len(self.plan.steps),
        }

    def wake(self, app_id: str) -> None:
        """Check again, because an instance of the application changed."""
        changed = self._changed.get(app_id)
        if changed is not None:
            changed.set()

    async def run(self, on_step: StepSaved) -> None:
        """Return when the plan is finished. Await `on_step` before each step except the first."""
        await self._parts.informed()
        first = self.step
        for index in range(first, len(self.plan.steps)):
            self.step = index
            if index > first:
                await on_step(self)
            step = self.plan.steps[index]
            self._publish("deployment_info")
            # If an action fails, the other applications of its step continue.
            ends = await asyncio.gather(*map(self._carry_out, step), return_exceptions=True)
            errors = [error for error in ends if isinstance(error, Exception)]
            if errors:
                self._publish("deployment_step_failure")
                raise ExceptionGroup(f"step {index + 1} of {len(self.plan.steps)}", errors)
            self._publish("deployment_step_success")

    async def _carry_out(self, action: Action) -> None:
        app_id = action.app.id
        changed = self._changed[app_id] = asyncio.Event()
        try:
            async with self._turn:
                await self._pace.turn()
                actions.begin(action, self.plan, self._parts)
            while True:
                async with self._turn:
                    await self._pace.turn()
                    begun = clock.monotonic()
                    if actions.look(action, self.plan, self._parts):
                        break
                    took = clock.monotonic() - begun
                if await set_within(changed, LOOK_AGAIN):
                    await asyncio.sleep(max(SETTLE, SHARE * took))
                    changed.clear()
            until = clock.monotonic() + _ROUTE_SECONDS
            while not actions.is_routed(action, self._parts) and await set_within(changed, until - clock.monotonic()):
                changed.clear()
            log.info("deployment %s: %s of %s done", self.plan.id, action.type.value, app_id)
        finally:
            del self._changed[app_id]
            self._parts.readiness.keep(app_id, ())

    def _current_action(self, action: Action) -> dict[str, Any]:
        results = self._parts.readiness.results(action.app.id) if action.app.readiness_checks else ()
        return {**action.document(), "readinessCheckResults": [result.document() for result in results]}

    def _publish(self, event_type: str) -> None:
        self._parts.bus.publish(
            event_type,
            plan=self.plan.event_document(),
            currentStep=step_document(self.plan.steps[self.step]),
        )
