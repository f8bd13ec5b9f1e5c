"""Find the page that does the same as a suggested command. Pure."""

from __future__ import annotations

from typing import NamedTuple
from urllib.parse import urlencode


class Button(NamedTuple):
    """`action`: the right that it needs, or "" if it only reads."""

    label: str
    link: str
    command: str
    action: str = ""


def of_step(step: str, app: str) -> Button | None:
    """Return the button for a next step of TEAM/NAME: a command, four spaces, and its purpose."""
    command, _, purpose = step.partition("    ")
    label = purpose[:1].upper() + purpose[1:]
    match command.split():
        case ["utopia", "rollback"]:
            return Button(label or "Roll back", f"/apps/{app}/rollback", command, "rollback")
        case ["utopia", "scale", number] if number.isdecimal():
            return Button(label or "Scale", f"/apps/{app}/scale?instances={number}", command, "scale")
        case ["utopia", "restart"]:
            return Button("Restart the instances", f"/apps/{app}/restart", step, "restart")
        case ["utopia", "logs"]:
            return Button(label or "Show the log", f"/logs?{urlencode({'app': app})}", command)
        case ["utopia", "logs", "--instance", instance]:
            return Button(label or "Show the log", f"/logs?{urlencode({'app': app, 'instance': instance})}", command)
    return None
