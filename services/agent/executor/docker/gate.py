"""Hold back the container of a run until a client has connected to its input. So no input or output is missed.

The executor creates the container. The session of run_input.py attaches to it, and then creates a file as the signal.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

from services.agent.executor.docker.client import DockerClient
from services.agent.executor.task import TaskError

FOLDER = Path("/run/utopia-data")
# The scheduler's parameter. Docker rejects it, so an older executor does not run the command without its input.
_OPTIONS = {"--utopia-input=pipe": ["--interactive"], "--utopia-input=terminal": ["--interactive", "--tty"]}
_CLIENT_SECONDS = 60.0
_POLL_SECONDS = 0.02


def is_gated(options: Sequence[str]) -> bool:
    """Return whether the options of `docker run` ask for input."""
    return any(each in _OPTIONS for each in options)


def signal_file(folder: Path, container: str) -> Path:
    """Return the file that says that a client is attached to the container with this id."""
    return folder / f"attached-{container}"


def prepare(
    docker: DockerClient,
    options: Sequence[str],
    program: Sequence[str],
    environment: Mapping[str, str],
    stopped: threading.Event,
) -> list[str]:
    """Create the container, wait for the client, and return the arguments to start it. Raise TaskError and OSError."""
    given = [word for each in options[1:] for word in _OPTIONS.get(each, [each])]
    container = docker.create([*given, *program], environment)
    if not container:
        raise TaskError("docker create failed; see the sandbox's stderr")
    signal, end = signal_file(FOLDER, container), time.monotonic() + _CLIENT_SECONDS
    while not stopped.wait(_POLL_SECONDS) and time.monotonic() < end:
        if signal.exists():
            return ["start", "--attach", container]
    raise TaskError("The command was not started: no client has connected to its input")
