"""Call the `docker` command line with time limits and error messages."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any

from bootstrap.base.errors import MachinesError
from bootstrap.base.process import Result, run

ENV_LABEL = "utopia.env"
NODE_LABEL = "utopia.node"
ARGUMENTS_LABEL = "utopia.arguments"
REFITTED_LABEL = "utopia.refitted"  # of a machine that starts from the files of its predecessor


def attempt(*args: str, stdin: bytes | None = None, timeout: float = 60) -> Result:
    """Run `docker ARGS` and return its result, whatever its status."""
    return run(["docker", *args], stdin=stdin, timeout=timeout)


def docker(*args: str, stdin: bytes | None = None, timeout: float = 60, where: str = "") -> str:
    """Run `docker ARGS` and return its output. Raise MachinesError if it fails."""
    done = attempt(*args, stdin=stdin, timeout=timeout)
    if not done.ok:
        raise MachinesError(
            f"docker {args[0]} failed",
            where=where,
            lines=done.tail(),
            next_step="read the lines above; `docker info` shows whether the engine works",
        )
    return done.out.strip()


def inspect(kind: str, names: Sequence[str]) -> list[dict[str, Any]]:
    """Run `docker KIND inspect NAMES` and return the existing objects in any order."""
    if not names:
        return []
    done = attempt(kind, "inspect", *names)
    found: list[dict[str, Any]] = json.loads(done.out or "[]")  # prints existing objects even if one is missing
    if not done.ok and "no such" not in done.err.lower():
        raise MachinesError(f"docker {kind} inspect failed", lines=done.tail(), next_step="run `docker info`")
    return found


def labelled(kind: str, labels: Mapping[str, str]) -> list[str]:
    """Return the ids of all objects with these `labels` ("" = any value). `kind`: container, network or image."""
    filters = [f"--filter=label={key}{value and '='}{value}" for key, value in labels.items()]
    everything = ["--all"] if kind == "container" else []
    return docker(kind, "ls", "--quiet", *everything, *filters).split()


def remove_container(container: str) -> None:
    """Remove a container with its anonymous volumes, if it exists."""
    done = attempt("rm", "--force", "--volumes", container, timeout=120)
    if not done.ok and "no such container" not in done.err.lower() and "already in progress" not in done.err:
        raise MachinesError(
            "a machine could not be removed",
            where=container,
            lines=done.tail(),
            next_step="run the same command again; if it stays, restart the Docker engine",
        )
