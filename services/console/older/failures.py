"""Keep the released functions that took facts from the scheduler's texts."""

from __future__ import annotations

from services.console.platform.task_messages import of_check
from services.console.records import failures


def unhealthy(reason: str) -> tuple[str, str]:
    """Return cause and advice for a failed health check."""
    return failures.of_check(of_check(reason), reason)


def is_closed(reason: str) -> bool:
    """Return whether a health check has found the port closed."""
    return any(of_check(line).is_closed for line in reason.splitlines())
