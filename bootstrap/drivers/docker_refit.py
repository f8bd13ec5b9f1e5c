"""Give a machine other container arguments, and keep its files and volumes.

Docker cannot change the arguments of a container, so a successor starts from a copy of its files. The machine is
removed only when its successor exists: an interruption loses nothing.
"""

from __future__ import annotations

from collections.abc import Sequence

from bootstrap.drivers.docker_cli import ENV_LABEL, REFITTED_LABEL, docker, inspect

_SUFFIX = ".next"  # no node has a dot in its name
_STOP_SECONDS = 120
_COPY_SECONDS = 1800


def refit(name: str, arguments: Sequence[str]) -> None:
    """Replace the container `name` by a stopped one with these arguments. Raise MachinesError."""
    docker("stop", "-t", str(_STOP_SECONDS), name, timeout=2 * _STOP_SECONDS, where=name)
    copy = docker("commit", f"--change=LABEL {REFITTED_LABEL}=true", name, timeout=_COPY_SECONDS, where=name)
    others = [word for word in arguments if not word.startswith("--name=")]
    docker("create", f"--name={name}{_SUFFIX}", f"--volumes-from={name}", *others, copy, where=name)
    docker("rm", name, timeout=_COPY_SECONDS, where=name)
    docker("rename", name + _SUFFIX, name, where=name)


def recover(names: Sequence[str]) -> None:
    """Finish or undo what an interrupted run left of these machines."""
    for successor in inspect("container", [name + _SUFFIX for name in names]):
        name = successor["Name"].removeprefix("/").removesuffix(_SUFFIX)
        if REFITTED_LABEL not in (successor["Config"].get("Labels") or {}):
            continue
        if inspect("container", [name]):  # it may have run since the copy was taken
            docker("rm", successor["Id"], where=name)
        else:
            docker("rename", successor["Id"], name, where=name)


def remove_copies(env: str) -> None:
    """Remove the copies that no machine uses. They contain the secrets of their nodes."""
    filters = (f"--filter=label={ENV_LABEL}={env}", f"--filter=label={REFITTED_LABEL}")
    for image in docker("image", "ls", "--quiet", "--filter=dangling=true", *filters).split():
        if not docker("container", "ls", "--all", "--quiet", f"--filter=ancestor={image}"):
            docker("image", "rm", image, timeout=_COPY_SECONDS)
