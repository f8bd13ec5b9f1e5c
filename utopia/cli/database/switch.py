"""Make the standby of a database its primary."""

from __future__ import annotations

import argparse
import time
from typing import Any

from utopia.client.screen.output import Screen
from utopia_lib.base.errors import DeclinedError, Exit, UtopiaError
from utopia_lib.console.client import Console, app_path

_SECONDS, _SWITCH_SECONDS, _LOOK_SECONDS = 30.0, 120.0, 0.5


def run(args: argparse.Namespace, screen: Screen, console: Console, row: dict[str, Any]) -> int:
    """Return when the other member serves. `row`: from the console's list."""
    app = row["app"]
    question = f"Switch {app} to its standby? Its clients must connect again."
    if args.force:
        question = f"Start {app} from the copy on {args.force}? Rows that only the other member has are set aside."
    if not (args.yes or screen.confirm(question)):
        raise DeclinedError
    member = console.post(app_path(app, "switch"), {"force": args.force})["primary"]
    primary = awaited(console, row, member)
    screen.json({"app": app, "primary": primary})
    screen.line(f"The primary of {app} is on {primary['host']} now.")
    return Exit.OK


def awaited(console: Console, row: dict[str, Any], member: str = "") -> dict[str, str]:
    """Return `app` and `host` of the primary, once one is known, or once it is `member`. Raise UtopiaError."""
    app, team, end = row["app"], row["team"], time.monotonic() + (_SWITCH_SECONDS if member else _SECONDS)
    while True:
        primary = dict(row.get("health", {}).get("pair", {}).get("primary") or {})
        if primary and member in ("", primary["app"]):
            return primary
        if time.monotonic() > end:
            what = f"{member} has not become the primary yet" if member else f"no primary of {app} is known now"
            raise UtopiaError(what, Exit.PROBLEM, next_steps=[f"utopia why -a {app}"])
        time.sleep(_LOOK_SECONDS)
        rows = console.get("/v1/databases", {"team": team})["databases"]
        row = next((each for each in rows if each["app"] == app), {})
