"""Make the standby of a database its primary."""

from __future__ import annotations

import argparse
import time
from typing import Any

from utopia.client.screen.output import Screen
from utopia_lib.base.errors import DeclinedError, Exit, UtopiaError
from utopia_lib.console.client import Console, app_path

_SECONDS, _LOOK_SECONDS = 120.0, 0.5


def run(args: argparse.Namespace, screen: Screen, console: Console, row: dict[str, Any]) -> int:
    """Return when the other member serves. `row`: from the console's list."""
    app = row["app"]
    question = f"Switch {app} to its standby? Its clients must connect again."
    if args.force:
        question = f"Start {app} from the copy on {args.force}? Rows that only the other member has are set aside."
    if not (args.yes or screen.confirm(question)):
        raise DeclinedError
    member = console.post(app_path(app, "switch"), {"force": args.force})["primary"]
    end = time.monotonic() + _SECONDS
    while time.monotonic() < end:
        rows = console.get("/v1/databases", {"team": row["team"]})["databases"]
        if (primary := primary_of(next((each for each in rows if each["app"] == app), {}))).get("app") == member:
            screen.json({"app": app, "primary": primary})
            screen.line(f"The primary of {app} is on {primary['host']} now.")
            return Exit.OK
        time.sleep(_LOOK_SECONDS)
    raise UtopiaError(f"{member} has not become the primary yet", Exit.PROBLEM, next_steps=[f"utopia why -a {app}"])


def primary_of(row: dict[str, Any]) -> dict[str, str]:
    """Return `app` and `host` of the primary, if the database has a standby and that is known."""
    return dict(row.get("health", {}).get("pair", {}).get("primary") or {})
