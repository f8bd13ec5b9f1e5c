"""Play sequences with the code of the release that this process has imported.

As a program, it reads sequences by name as JSON, and prints the results of their steps.
"""

from __future__ import annotations

import asyncio
import contextlib
import gc
import json
import multiprocessing
import sys
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from typing import Any

from releases.probes import laptop
from releases.replay import environment, idle_clock, observations
from releases.replay.shell import Shell

NO_END = "no end"  # the status of a step that hangs
_AT_ONCE = 6  # a sequence mostly waits
_STEP_SECONDS = 180  # only ends a step that hangs


def play(sequences: dict[str, Any]) -> dict[str, list[dict[str, Any]]]:
    """Return the result of each step. Each sequence has folders and an environment of its own."""
    with ProcessPoolExecutor(_AT_ONCE, multiprocessing.get_context("fork")) as pool:
        return dict(zip(sequences, pool.map(_play, sequences.values()), strict=True))


def _play(sequence: dict[str, Any]) -> list[dict[str, Any]]:
    return idle_clock.run(_results(sequence))


async def _results(sequence: dict[str, Any]) -> list[dict[str, Any]]:
    async with contextlib.AsyncExitStack() as closing:
        if "environment" in sequence:
            platform = await closing.enter_async_context(environment.running(sequence["environment"]))
        else:
            platform = None
            closing.enter_context(laptop.home())
        shell = Shell(Path.cwd(), platform.variables if platform else {})
        for name, text in sequence.get("files", {}).items():
            (shell.work / name).parent.mkdir(parents=True, exist_ok=True)
            (shell.work / name).write_text(text)
        observer, results = observations.Observer(Path.cwd(), shell.files()), []
        for step in sequence["steps"]:
            try:
                async with asyncio.timeout(_STEP_SECONDS):
                    done = await shell.run(step)
                    state, commands = (await platform.settled(), platform.commands()) if platform else ({}, [])
            except TimeoutError:
                return [*results, {"status": NO_END}]
            results.append(observer.result(step, done, shell.files(), state, commands))
        return results


if __name__ == "__main__":
    gc.set_threshold(50_000, 20, 20)  # most objects belong to modules, and stay
    json.dump(play(json.load(sys.stdin)), sys.stdout)
