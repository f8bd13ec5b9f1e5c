"""Entry points of the executors."""

from __future__ import annotations

import contextlib
import importlib
import os
import sys
from collections.abc import Sequence
from pathlib import Path

from services.agent.executor import fork_server
from services.agent.executor.command import CommandTask
from services.agent.executor.docker import inspect
from services.agent.executor.docker.client import client_for
from services.agent.executor.docker.run import settings_of
from services.agent.executor.docker.task import DockerTask
from services.agent.executor.executor import Executor
from services.agent.executor.settings import from_environment
from services.agent.executor.survival import announce, pid_file
from services.agent.values import parse_duration

_LOADED_ON_DEMAND = (
    "encodings.idna",
    "cryptography.hazmat.primitives.ciphers.aead",
    "cryptography.hazmat.backends.openssl.backend",
)


def parse_flags(arguments: Sequence[str]) -> dict[str, str]:
    """Parse `--name=value`, `--name` (true) and `--no-name` (false), as the agent writes them."""
    flags: dict[str, str] = {}
    for argument in arguments:
        name, equals, value = argument.removeprefix("--").partition("=")
        if equals:
            flags[name] = value
        elif name.startswith("no-"):
            flags[name.removeprefix("no-")] = "false"
        else:
            flags[name] = "true"
    return flags


def command_executor() -> None:
    """Run one command task (mesos-executor)."""
    Executor(from_environment(os.environ), CommandTask).run()


def agent_programs() -> None:
    """Run the fork server, or the program that the first argument names (agent-programs)."""
    del sys.argv[0]
    if sys.argv != ["fork-server"]:
        _named_program(os._exit)
        return
    for name in _LOADED_ON_DEMAND:
        with contextlib.suppress(ImportError):  # a task that needs it reports this
            importlib.import_module(name)
    fork_server.serve(_named_program)


def _named_program(leave: fork_server.Leave) -> None:
    if Path(sys.argv[0]).name == "agent-inspect":
        status = inspect.main()
        sys.stdout.flush()
        leave(status)
    docker_executor(leave)


def docker_executor(leave: fork_server.Leave = os._exit) -> None:
    """Run one Docker task (mesos-docker-executor)."""
    flags = parse_flags(sys.argv[1:])
    settings = from_environment(os.environ)
    run_settings = settings_of(flags)
    stop_timeout = parse_duration(flags.get("stop_timeout", "0ns"))
    docker = client_for(flags["docker"], flags.get("docker_socket", "/var/run/docker.sock"), run_settings.container)
    if settings.checkpoint:
        announce(settings.agent_host, pid_file(Path(run_settings.sandbox)))
    Executor(settings, lambda info: DockerTask(info, docker, run_settings, stop_timeout), leave).run()
