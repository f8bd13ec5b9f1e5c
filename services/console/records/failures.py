"""Explain why an instance ended: what happened, and whether waiting can help."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

from services.console.platform.marathon import Failure, short_id
from utopia.model.definition import health_request

_PULL = re.compile(r"docker\b.* pull|Failed to pull|pull (the )?image", re.IGNORECASE | re.DOTALL)
_STDERR = re.compile(r"stderr='(.*?)'?\s*$", re.DOTALL)
_PREFIX = re.compile(r"^(Error response from daemon: |Failed to launch container: )+")
_EXIT = re.compile(r"exited with status (\d+)|terminated with signal (\S+)")

_OF_THE_HOST = ("Failed to launch", "Executor", "Abnormal executor")

# How messages of our executor begin.
_UNHEALTHY = "health check failed"
_LIMITS = (
    (
        "Disk limit exceeded",
        "used too much disk space",
        "the application used more disk space than its limit",
        "write fewer files, put them into `data`, or set a higher `disk` in utopia.yaml",
    ),
    (
        "Process limit exceeded",
        "started too many processes",
        "the application started more processes and threads than its limit",
        "limit them in the application, or ask an operator for more `processes`",
    ),
)

LISTEN = "check that `port` is the application's, and that it listens on all addresses (0.0.0.0), not only on 127.0.0.1"
PUSH = "push the image, then run the same command again"
OTHER_PROCESSOR = "the image is not built for the processors of the hosts"
REBUILD = "build the image for linux/amd64, then push it again"
# Errors that may pass. They come first, because their texts can also have the words of the others.
_PASSING = (
    (
        re.compile(r"credential helper for \S+ gives no login|error getting credentials"),
        "the host's credential helper gives no login for the registry",
        "ask an operator: `bootstrap verify` shows the helper's error",
    ),
    (
        re.compile(r"toomanyrequests|too many requests|pull rate limit", re.IGNORECASE),
        "the hosts have reached the registry's limit of pulls",
        "try later, use the platform's registry, or ask an operator for a login there: anonymous hosts share a limit",
    ),
)
# Errors of a registry that waiting cannot fix. The first match counts.
_CERTAIN = (
    (
        re.compile(r"(token|password|credentials?) (has |have |is )?expired", re.IGNORECASE),
        "the platform's login for this registry has expired",
        "ask an operator to renew it, or to set a `helper` for this registry, which renews logins",
    ),
    (
        re.compile(r"pull access denied .*does not exist|repository does not exist", re.IGNORECASE),
        "the registry does not have this image, or denies access to it",
        PUSH,
    ),
    (
        re.compile(r"manifest unknown|manifest for .* not found|name unknown|not found|no such image", re.IGNORECASE),
        "the registry does not have this image",
        PUSH,
    ),
    (
        re.compile(r"denied|unauthorized|authentication required|no basic auth|forbidden", re.IGNORECASE),
        "the registry denies access to this image",
        "give the platform's hosts access to this registry, or push the image to the platform's registry",
    ),
    (re.compile(r"invalid reference format"), "the name of the image is not valid", "correct `image` in utopia.yaml"),
    (
        re.compile(r"no matching manifest for", re.IGNORECASE),
        OTHER_PROCESSOR,
        REBUILD,
    ),
)


@dataclass(frozen=True, slots=True)
class Cause:
    """`text`: one event. `cause` and `advice` are for the final error. `certain`: waiting cannot help."""

    text: str
    lines: tuple[str, ...]
    cause: str
    advice: str = ""
    certain: bool = False
    out_of_memory: bool = False


def explain(failure: Failure) -> Cause:
    """Return the cause of an instance's end."""
    message = failure.message.strip()
    if _PULL.search(message) and not message.startswith(_UNHEALTHY):  # that quotes the application
        return _pull(failure.host, message)
    name = short_id(failure.task)
    found = _EXIT.search(message)
    if memory := _memory(
        f"{name} on {failure.host}",
        message,
        killed=bool(found and found[1] == "137" and failure.state != "TASK_KILLED"),
    ):
        return memory
    for start, event, cause, advice in _LIMITS:
        if message.startswith(start):
            return Cause(f"{name} on {failure.host} {event}", (), cause, advice)
    if message.startswith(_UNHEALTHY) or failure.state == "TASK_KILLED":
        known = message.removeprefix(_UNHEALTHY).strip(": ") if message.startswith(_UNHEALTHY) else ""
        reason, *answer = known.splitlines() or [""]
        text = f"{name} on {failure.host} was stopped because it is not healthy"
        return Cause(f"{text}: {reason}" if reason else text, tuple(answer[:5]), *unhealthy(reason))
    if found:
        status = f"exited with status {found[1]}" if found[1] else f"ended with signal {found[2]}"
        return Cause(f"{name} on {failure.host} {status}", (), f"the application {status}")
    lines = tuple(message.splitlines()[:5])
    return Cause(f"{name} on {failure.host} ended", lines, lines[0] if lines else "the instance ended")


def of_output(lines: Sequence[str]) -> tuple[str, str] | None:
    """Return cause and advice if the last lines of an instance show that the kernel cannot run its program."""
    if not any("exec format error" in line.lower() for line in lines[-3:]):
        return None
    return f"{OTHER_PROCESSOR}, or its script has no #! line", f"{REBUILD}; a script begins with a line like #!/bin/sh"


def unhealthy(reason: str) -> tuple[str, str]:
    """Return cause and advice for a failed health check. The cause names a port that is closed to the outside."""
    first = reason.partition("\n")[0]
    if is_closed(first):
        return f"the health check failed: {first}", f"{LISTEN}; if it only starts slowly, raise `health.start`"
    if re.search(r"the command exited with status 12[67]\b", first):  # the words of our executor
        return f"the health check failed: {health_request.NO_PROGRAM}", health_request.ADD_PROGRAM
    return "the health check failed", ""


def is_closed(reason: str) -> bool:
    """Return whether a health check has found the port closed. The cause may be a slow start or a wrong address."""
    return "outside the container" in reason  # the words of our scheduler


def _memory(who: str, message: str, *, killed: bool) -> Cause | None:
    """Status 137 only means SIGKILL. Docker does not always notice that the kernel has sent it for lack of memory."""
    advice = "set a higher `memory` in utopia.yaml"
    if message.startswith(_UNHEALTHY):
        return None
    if re.search(r"emory limit|\bOOM|: it ran out of memory", message):
        cause = "the application used more memory than its limit"
        return Cause(f"{who} ran out of memory", (), cause, advice, out_of_memory=True)
    if killed:
        event = "was killed (SIGKILL, status 137)"
        advice = "ask an operator what killed it: the host reported no lack of memory, but its kernel log may show one"
        return Cause(f"{who} {event}", (), f"the application {event}", advice)
    return None


def is_crash(failure: Failure) -> bool:
    """Return whether the application ended the instance, and not its host, the agent or a registry."""
    message = failure.message.strip()
    if failure.state == "TASK_KILLED":  # only recorded after failed health checks
        return True
    if failure.state != "TASK_FAILED" or message.startswith(_OF_THE_HOST) or _PULL.match(message):
        return False
    own = (_UNHEALTHY, *(limit[0] for limit in _LIMITS))
    return bool(_EXIT.search(message)) or message.startswith(own) or "emory limit" in message or "OOM" in message


def _pull(host: str, message: str) -> Cause:
    found = _STDERR.search(message)
    detail = _PREFIX.sub("", (found[1] if found else message).replace("\\n", "\n").strip())
    lines = tuple(line.strip() for line in detail.splitlines() if line.strip())[:5]
    text = f"{host} cannot pull the image:"
    for known in (_PASSING, _CERTAIN):
        for pattern, cause, advice in known:
            if pattern.search(detail):
                return Cause(text, lines, cause, advice, certain=known is _CERTAIN)
    advice = "check the name of the image, and whether the hosts can reach its registry"
    return Cause(text, lines, f"{host} cannot pull the image", advice)
