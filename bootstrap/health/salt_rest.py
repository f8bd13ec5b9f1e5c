"""Tell a sleeping Salt from a broken one, without waking it. See bootstrap/salt/sleep.py."""

from __future__ import annotations

from bootstrap.health import exits
from bootstrap.health.model import View
from bootstrap.salt.sleep import AWAKE, SOCKET

_API = "salt-api.service"
_SERVICES = (AWAKE, _API, "salt-master.service", "salt-minion.service")
_SECONDS = 1.0


def of(view: View, node: str) -> bool | None:
    """Return whether Salt sleeps, falls asleep or wakes. Return None if systemd does not answer in time."""
    words = ["systemctl", "show", "--property=Id,ActiveState,NRestarts", SOCKET, *_SERVICES]
    blocks = exits.over_ssh(view, node, words, _SECONDS).split("\n\n")
    found = (dict(line.partition("=")[::2] for line in block.splitlines()) for block in blocks)
    units = {unit["Id"]: unit for unit in found if {"Id", "ActiveState"} <= unit.keys()}
    if units.keys() != {SOCKET, *_SERVICES}:
        return None
    states = {name: units[name]["ActiveState"] for name in _SERVICES}
    crashes = any(state == "activating" and units[name].get("NRestarts", "0") != "0" for name, state in states.items())
    if units[SOCKET]["ActiveState"] != "active" or crashes or "failed" in states.values():
        return False
    changes = states[AWAKE] in ("activating", "deactivating") or states[_API] == "activating"
    return changes or set(states.values()) == {"inactive"}
