"""Test the console's requests to real masters and agents."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import replace
from typing import Any, TypeVar

from harness.waiting import eventually
from stand_ins.small_console import small_console

from bootstrap.contracts.mesos_framework import MesosFramework
from services.console.platform import mesos
from services.console.platform.context import Console
from services.console.platform.mesos import Agent, Sandbox
from services.console.platform.service import Service

AGENT = "127.0.0.1"
T = TypeVar("T")


def ask(cluster: Any, question: Callable[[Console], Awaitable[T]]) -> T:
    """Ask a console that knows all masters, the leader last."""
    leader = cluster.leader()
    masters = sorted(cluster.masters, key=lambda master: master is leader)

    async def answer() -> T:
        service = Service("Mesos", [f"http://{master.address}" for master in masters], login=cluster.logins["operator"])
        try:
            return await question(replace(small_console(), mesos=service))
        finally:
            await service.close()

    return asyncio.run(answer())


def test_free_resources(cluster: Any, framework: MesosFramework) -> None:
    def agent() -> Agent:
        (found,) = mesos.agents(ask(cluster, mesos.slaves))
        return found

    cluster.wait_for_agent()
    before = agent()
    assert before.attributes == {"rack": "r1"}
    assert before.ports == ((31900, 31999),)
    task = framework.launch_command(AGENT, "sleep 60")
    framework.wait(task, "TASK_RUNNING")
    assert before.free["mem"] - agent().free["mem"] == 64
    framework.kill(task)
    framework.wait(task, "TASK_KILLED")


def test_the_last_lines_of_a_sandbox(cluster: Any, framework: MesosFramework) -> None:
    task = framework.launch_command(AGENT, "seq 1000; sleep 60")
    framework.wait(task, "TASK_RUNNING")
    folder = cluster.sandbox(task)
    eventually(lambda: (folder / "stdout").read_text().endswith("1000\n"), 60, "nothing was written")
    (agent,) = ask(cluster, mesos.slaves)
    sandbox = Sandbox(mesos.address(agent), folder.parts[folder.parts.index("frameworks") + 1], task)
    assert ask(cluster, lambda console: mesos.tail(console, sandbox, "stdout", 9)) == "999\n1000\n"
    framework.kill(task)
    framework.wait(task, "TASK_KILLED")
