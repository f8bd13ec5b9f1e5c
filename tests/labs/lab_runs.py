"""Runs with output in a ConsoleLab."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from unittest import mock

from aiohttp import web
from aiohttp.test_utils import TestServer
from stand_ins.mesos_simulator import MesosSimulator
from stand_ins.simulated_agent import SimulatedAgent, SimulatedTask
from stand_ins.simulated_runs import Sandboxes

from labs.console_lab import HEALTHY, ConsoleLab


class Runs:
    """Runs stay running until a test ends them. `launched` has their tasks."""

    def __init__(self, lab: ConsoleLab, sandboxes: Sandboxes) -> None:
        self._lab, self.sandboxes = lab, sandboxes
        self.launched: list[SimulatedTask] = []
        lab.mesos.behaviour = self._behave

    def _behave(self, mesos: MesosSimulator, task: SimulatedTask) -> None:
        if ".run-" not in task.id:
            HEALTHY(mesos, task)
            return
        self.launched.append(task)
        self.sandboxes.write(task.id, b"begun\n")
        mesos.update(task, "TASK_RUNNING")

    def end(self, status: int = 0) -> None:
        task, state = self.launched[-1], "TASK_FAILED" if status else "TASK_FINISHED"
        self.sandboxes.write(task.id, b"ended\n")
        self._lab.do(lambda: self._lab.mesos.update(task, state, message=f"Container exited with status {status}"))


@contextmanager
def with_output(lab: ConsoleLab) -> Iterator[Runs]:
    """Give all agents an API that serves the sandboxes."""
    sandboxes, application, document = Sandboxes(), web.Application(), SimulatedAgent.state_document

    async def read(request: web.Request) -> web.Response:
        answer = sandboxes.read_file(await request.json())
        return web.json_response(answer.document, status=answer.status)

    application.router.add_post("/api/v1", read)
    server = TestServer(application)
    lab.call(server.start_server())
    pid = f"slave(1)@{server.host}:{server.port}"
    with mock.patch.object(SimulatedAgent, "state_document", lambda agent: {**document(agent), "pid": pid}):
        yield Runs(lab, sandboxes)
    lab.call(server.close())
