"""Connect a session to a run that waits for its input."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack

from services.console.errors import ConsoleError, Exit
from services.console.exec import agent, failures
from services.console.exec.request import Wanted
from services.console.platform.context import Console
from services.console.platform.marathon import Instance
from services.console.runs import output
from services.console.runs.run import STARTING, WAITING

_PAUSE = 0.2  # s


async def link(
    console: Console,
    app: str,
    wanted: Wanted,
    *,
    by: str,
    stack: AsyncExitStack,
    waiting: Callable[[], Awaitable[None]],
) -> agent.Link:
    """Wait for the run's container, and return the connection, which `stack` closes. Raise ConsoleError."""
    while True:
        run = await output.existing(console, app, wanted.run)
        if run.by != by:
            raise ConsoleError(f"only {run.by} may send input to {run.id}", status=Exit.NO_PERMISSION, http=403)
        if run.state not in (WAITING, STARTING):
            raise ConsoleError(f"{run.id} takes no input: it {run.result}", status=Exit.PROBLEM, http=409)
        if run.attempts:
            task = Instance(run.attempts[-1].task, run.host, "", running=False, healthy=None)
            try:
                return await stack.enter_async_context(agent.opened(console.settings, f"/{app}", task, wanted))
            except failures.NoContainerError:
                pass  # its host still pulls the image
        await waiting()
        await asyncio.sleep(_PAUSE)
