"""Keep the module paths, functions and classes of releases. Nothing of them is loaded until it is asked for."""

from __future__ import annotations

import pkgutil
from collections.abc import Callable

_RECORDS = (
    *("changes", "compare", "documents", "facts", "failures"),
    *("history", "journals", "progress", "recent", "running"),
)
_CONDUCTING = "older._conducting"
_CONDUCTORS = (
    *(f"releases.{name}" for name in ("canary", "conductor", "crew", "deployment", "interrupted", "recorder", "waits")),
    *(f"data.{name}" for name in ("move", "move_end", "restore", "restore_end")),
)
MOVED = {
    f"{__package__}.{old}": f"{__package__}.{new}"
    for old, new in (
        *((f"releases.{name}", f"records.{name}") for name in _RECORDS),
        *((name, _CONDUCTING) for name in _CONDUCTORS),
        ("api.errors", "failed_requests"),
        ("api.login", "login"),
        ("api.pages", "older.plain_pages"),
        ("api.server", "server"),
        ("context", "platform.context"),
        ("explain.phrases", "phrases"),
    )
}
_DAY = "older.last_day"
NAMES = {
    f"{__package__}.{module}.{old}": f"{__package__}.{new}"
    for module, old, new in (
        ("api.about", "install", "pages.start:install"),
        ("api.welcome", "form", "pages.start:invitation"),
        ("api.welcome", "submitted", "pages.start:accepted"),
        ("releases.release_command", "advance", f"{_CONDUCTING}:advance"),
        ("explain.reports", "day", f"{_DAY}:day"),
        *(("explain.trends", name, f"{_DAY}:{name}") for name in ("STEP", "Trend", "of_day")),
        *(("pages.charts", name, f"{_DAY}:{name}") for name in ("HEIGHT", "WIDTH", "BARS", "Bar", "bars", "limit")),
        *(("platform.metrics", name, f"{_DAY}:{name}") for name in ("Point", "series")),
    )
}


def names_of(module: str) -> Callable[[str], object]:
    """Return the `__getattr__` of a module that has lost names. Hide it from mypy, which would accept any name."""

    def found(name: str) -> object:
        if f"{module}.{name}" not in NAMES:
            raise AttributeError(f"module {module!r} has no attribute {name!r}")
        return pkgutil.resolve_name(NAMES[f"{module}.{name}"])

    return found
