"""A simulated Mesos master, and a server that does nothing. Each runs in a process of its own, with a pipe."""

from __future__ import annotations

import asyncio
from multiprocessing.connection import Connection

from aiohttp import web
from stand_ins.mesos_simulator import MesosSimulator, runs
from stand_ins.simulated_agent import SimulatedAgent

HOST = "127.0.0.1"
SICK = 20


def agent(number: int) -> SimulatedAgent:
    """Return an agent as in clusters that have grown: racks, zones, some with more memory or reserved resources."""
    attributes = {"rack": f"r{number % 40}", "os": "debian12", "disk": "ssd" if number % 3 else "hdd"}
    reserved = {"batch": {"cpus": 2.0, "mem": 4096.0}} if number % 10 == 0 else {}
    return SimulatedAgent(
        f"agent-{number:05d}.bench",
        cpus=16 if number % 4 else 32,
        mem=65536,
        attributes=attributes,
        region="bench",
        zone=f"z{number % 3}",
        reserved=reserved,
    )


def simulate(agents: int, pipe: Connection) -> None:
    """Simulate a master until the pipe is closed. Answer questions, and break the connection on request."""

    async def main() -> None:
        loop = asyncio.get_running_loop()
        cluster = map(agent, range(agents))
        async with MesosSimulator(cluster, behaviour=runs(0.2, 0.1), allocation_interval=0.5) as mesos:
            pipe.send(mesos.address)
            while (order := await loop.run_in_executor(None, receive, pipe)) is not None:
                if order == "disconnect":
                    mesos.disconnect()
                if order == "sicken":  # one instance of some applications
                    for task in list({name.partition(".")[0]: name for name in mesos.tasks}.values())[:SICK]:
                        mesos.set_healthy(task, healthy=False, message="GET /health returned 500")
                running = sum(task.state == "TASK_RUNNING" and not task.updates for task in mesos.tasks.values())
                twice = sum(times > 1 for times in mesos.launched.values())
                answer = {"running": running, "tasks": len(mesos.tasks), "calls": dict(mesos.call_counts)}
                mesos.calls.clear()
                pipe.send(answer | {"sent": mesos.outstanding == 0, "twice": twice})

    asyncio.run(main())


def nothing(pipe: Connection) -> None:
    """Serve an answer that takes no work, until the pipe is closed."""

    async def answer(_: web.Request) -> web.Response:
        return web.Response(text="pong")

    async def main() -> None:
        application = web.Application()
        application.router.add_get("/ping", answer)
        runner = web.AppRunner(application)
        await runner.setup()
        await web.TCPSite(runner, HOST, 0).start()
        pipe.send("http://{}:{}".format(*runner.addresses[0][:2]))
        await asyncio.get_running_loop().run_in_executor(None, receive, pipe)
        await runner.cleanup()

    asyncio.run(main())


def receive(pipe: Connection) -> str | None:
    """Return the next order, or None after the last one."""
    try:
        return str(pipe.recv())
    except EOFError:
        return None
