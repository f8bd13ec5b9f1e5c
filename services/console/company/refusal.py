"""The error of a company login that is refused."""

from __future__ import annotations

from services.console.errors import ConsoleError, Exit

AGAIN = "log in again"
OPERATOR = "show this to an operator"


def refused(cause: str, next_step: str = OPERATOR) -> ConsoleError:
    """Return the error."""
    return ConsoleError(
        "the company login was refused", status=Exit.NO_PERMISSION, http=403, cause=cause, next_steps=(next_step,)
    )
