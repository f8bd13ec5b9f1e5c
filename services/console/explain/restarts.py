"""Recognise applications whose instances end again and again. Between two ends, they look healthy."""

from __future__ import annotations

from services.console.phrases import age
from services.console.platform.marathon import App, Failure

SECONDS = 300.0  # the longest delay between two starts, unless the application sets another one


def recent(app: App, now: float) -> float | None:
    """Return the seconds since an instance of the live definition ended by itself, or None if that is long ago."""
    failure = app.failure
    if failure is None or failure.version < app.config_version:
        return None
    seconds = age(failure.at, now)
    return seconds if seconds is not None and seconds < SECONDS else None


def to_explain(app: App, now: float) -> Failure | None:
    """Return the last failure with the current settings, unless its instance was replaced some time ago."""
    if app.failure is None or app.failure.version < app.config_version:
        return None
    return app.failure if len(app.instances) < app.wanted or recent(app, now) is not None else None
