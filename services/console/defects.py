"""Report unexpected errors."""

from __future__ import annotations

import logging
import secrets

from services.console.errors import ConsoleError, Exit

log = logging.getLogger(__name__)


def defect(error: Exception, where: str) -> ConsoleError:
    """Log an unexpected error. Return the error that people see, which names the log line."""
    name = secrets.token_hex(3)
    log.error("defect %s in %s", name, where, exc_info=error)
    return ConsoleError(
        f"the console has a defect ({name})",
        status=Exit.DEFECT,
        http=500,
        cause=type(error).__name__,
        next_steps=(f"give the number {name} to an operator: it is in the log of utopia-console",),
    )
