"""Keep the released functions and classes that left their module. None is loaded until it is asked for."""

from __future__ import annotations

import pkgutil
from collections.abc import Callable

NAMES = {  # below services.console
    "api.about.install": "pages.start:install",
    "api.welcome.form": "pages.start:invitation",
    "api.welcome.submitted": "pages.start:accepted",
    "releases.release_command.advance": "older.conducting:advance",
    "explain.reports.day": "older.last_day:day",
    "explain.trends.STEP": "older.last_day:STEP",
    "explain.trends.Trend": "older.last_day:Trend",
    "explain.trends.of_day": "older.last_day:of_day",
    "pages.charts.HEIGHT": "older.last_day:HEIGHT",
    "pages.charts.WIDTH": "older.last_day:WIDTH",
    "pages.charts.BARS": "older.last_day:BARS",
    "pages.charts.Bar": "older.last_day:Bar",
    "pages.charts.bars": "older.last_day:bars",
    "pages.charts.limit": "older.last_day:limit",
    "platform.metrics.Point": "older.last_day:Point",
    "platform.metrics.series": "older.last_day:series",
}


def names_of(module: str) -> Callable[[str], object]:
    """Return the `__getattr__` of a module that has lost names. Hide it from mypy, which would accept any name."""

    def found(name: str) -> object:
        if (old := f"{module}.{name}".removeprefix("services.console.")) not in NAMES:
            raise AttributeError(f"module {module!r} has no attribute {name!r}")
        return pkgutil.resolve_name(f"services.console.{NAMES[old]}")

    return found
