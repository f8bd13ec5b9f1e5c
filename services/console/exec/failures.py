"""Explain why an agent does not start a command, or ends its session."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from services.console.errors import ConsoleError, Exit

SETTING = "settings: {mesos-agent: {exec: true}}"
CANNOT_START, NOT_FOUND = 126, 127  # as in a shell
_JOB = "for long work: utopia job run -- COMMAND"
# The agent's reason -> what happened, exit status, next step.
_REASONS: Mapping[str, tuple[str, int, str]] = {
    "off": (
        "`utopia exec` is switched off in this environment",
        Exit.NO_PERMISSION,
        f"an operator can switch it on in cluster.yaml with `{SETTING}`, then `bootstrap cluster`",
    ),
    "privileged": ("the container of instance {instance} is privileged", Exit.NO_PERMISSION, "ask an operator"),
    "full": ("{host} accepts no more sessions", Exit.NO_CAPACITY, "close a session, or choose another `--instance`"),
    "no container": ("instance {instance} has no container on {host}", Exit.PROBLEM, "utopia status"),
    "no address": ("instance {instance} has no address of its own", Exit.USAGE, "give its container a bridge network"),
    "no input": ("the run does not wait for this input", Exit.PROBLEM, "utopia job list"),
    "no shell": ("the image has no shell", NOT_FOUND, "run a program of the image: utopia exec -- PROGRAM"),
    "no program": (
        "the image has no such program",
        NOT_FOUND,
        "check the name; for pipes and variables: utopia exec -- sh -c '...'",
    ),
    "cannot start": ("the command cannot be started", CANNOT_START, "check the program's path and its permissions"),
    "too long": ("the session has reached its time limit; the command was stopped", Exit.PROBLEM, _JOB),
    "older": ("{host} runs an older release", Exit.UNREACHABLE, "ask an operator to run `bootstrap cluster`"),
}
_OTHER = (
    "{host} cannot run the session",
    Exit.UNREACHABLE,
    "try again; an operator finds more on that host: journalctl -t utopia-data",
)


class NoContainerError(ConsoleError):
    """The task has no container, or none yet."""


def reported(document: Mapping[str, Any], host: str, instance: str) -> ConsoleError:
    """Return the error for an agent's {"reason", "error"}."""
    what, status, next_step = _REASONS.get(str(document.get("reason")), _OTHER)
    kind = NoContainerError if document.get("reason") == "no container" else ConsoleError
    error = kind(
        what.format(host=host, instance=instance),
        status=Exit.PROBLEM,
        http=502,
        cause=str(document.get("error", ""))[:1000],
        next_steps=(next_step,),
    )
    error.status = status  # those of a shell are not in `Exit`
    return error


def lost(what: str, cause: str = "") -> ConsoleError:
    """Return the error for a session that breaks off."""
    return ConsoleError(
        f"{what}; the output may be incomplete",
        status=Exit.UNREACHABLE,
        http=502,
        lines=("The host stops the command if it still runs.",),
        cause=cause,
        next_steps=("check what the command has done, then run it again", _JOB),
    )


def without_command(error: ConsoleError) -> ConsoleError:
    """Return an error for `utopia forward`, without the consequences for a command."""
    error.what = error.what.partition(";")[0].replace("`utopia exec` is", "`utopia exec` and `utopia forward` are")
    if _JOB in error.next_steps:
        error.lines, error.next_steps = (), ("run the same command again",)
    return error
