"""Give a container the names of the applications that it uses, and hold it back until its calls are allowed.

The scheduler sends a label (utopia_lib/messages/links.py). The service utopia-links keeps the packet rules.
"""

from __future__ import annotations

import json
import threading
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from services.agent.executor.task import TaskError

_SETTINGS = Path("/etc/utopia-links/config.json")  # missing on agents without the service
_LINKED = Path("/run/utopia-links/linked.json")
_STATUS = Path("/run/utopia-links/status.json")
_LABEL, _HOST = "--label=utopia.links=", "--add-host="
_SECONDS = 60.0
_POLL_SECONDS = 0.02


def linked(options: Sequence[str], network: str, stopped: threading.Event) -> list[str]:
    """Return the options of `docker run` when the rules for this container are in force. Raise TaskError."""
    known = settings()
    if network in ("host", "none"):
        return list(options)
    mac, hosts, confined = _link(options)
    if known is None:
        if confined:
            raise TaskError("A preview cannot run on an agent without utopia-links. Choose other hosts with `place`")
        return list(options)
    closed = known["closed"] or confined
    if hosts or closed:
        _await_rules(mac if hosts or confined else "", stopped)
    replaced = tuple(f"{_HOST}{name}:" for name in hosts)  # they lead to the edges
    # An operator can allow parameters that choose another address, or a network that takes none.
    is_own = any(each.startswith(("--mac-address=", "--net=", "--network=")) for each in options) or ":" in network
    return [
        *(each for each in options if not each.startswith(replaced)),
        *(f"{_HOST}{name}:{address}" for name, address in hosts.items()),
        *([f"--mac-address={mac}"] if mac and not is_own else []),
        *(["--cap-drop=NET_RAW"] if closed else []),  # with it, a container can send as another one
    ]


def settings() -> Any:
    """Return the settings of utopia-links, which name the other hosts, or None."""
    return _read(_SETTINGS)


def is_wanted(mac: str, *, since: float) -> bool:
    """Return whether a scheduler has listed the container for this agent, after a time of the monotonic clock."""
    status = _read(_STATUS) or {}  # until the first answer, the feed is an old one from the disk
    return bool(status.get("answered")) and status["heard"] > since and mac in (_read(_LINKED) or ())


def _link(options: Sequence[str]) -> tuple[str, dict[str, str], bool]:
    """Return the hardware address, the names, and whether it is a preview. The scheduler's label is the last."""
    labels = [each.removeprefix(_LABEL) for each in options if each.startswith(_LABEL)]
    if not labels:
        return "", {}, False
    try:
        link = json.loads(labels[-1])
        return str(link["mac"]), dict(link["hosts"]), bool(link.get("confined"))
    except (ValueError, KeyError, TypeError) as error:
        raise TaskError("The Docker label utopia.links is reserved for the scheduler") from error


def _await_rules(mac: str, stopped: threading.Event) -> None:
    end = time.monotonic() + _SECONDS
    while (known := _read(_LINKED)) is None or (mac and mac not in known):
        if stopped.wait(_POLL_SECONDS) or time.monotonic() > end:
            raise TaskError(
                "The container was not started: this agent has no packet rules for its calls. "
                "An operator finds the cause with `bootstrap status`"
            )


def _read(path: Path) -> Any:
    try:
        return json.loads(path.read_bytes())
    except FileNotFoundError:
        return None
