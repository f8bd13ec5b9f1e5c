"""Run the scheduler's real health checks inside its process, instead of in a child."""

import asyncio
import json
from contextvars import ContextVar, copy_context
from types import SimpleNamespace

from services.scheduler.launching.health_checker import PROBER
from services.scheduler.prober import __main__ as prober

_OUTPUT = ContextVar("output")


def install():
    output = SimpleNamespace(write=lambda line: _OUTPUT.get().feed_data(line), flush=lambda: None)
    prober.sys = SimpleNamespace(stdout=SimpleNamespace(buffer=output))
    asyncio.create_subprocess_exec = _start


async def _start(*command, **_):
    assert command[:-1] == PROBER, f"the simulation cannot run {command}"
    return _Child(int(command[-1]))


class _Child:
    """The process and its standard input."""

    def __init__(self, at_once):
        self.stdin, self.stdout, self.returncode = self, asyncio.StreamReader(), None
        self._prober, self._context = prober.Prober(at_once), copy_context()
        self._context.run(_OUTPUT.set, self.stdout)

    def write(self, order):
        self._context.run(self._prober.obey, json.loads(order))

    def is_closing(self):
        return self.returncode is not None

    def kill(self):
        self.returncode = -9

    async def wait(self):
        return self.returncode
