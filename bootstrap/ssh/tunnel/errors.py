"""Tell "this computer cannot reach the node" from "its service does not answer"."""

from __future__ import annotations

from bootstrap.base.errors import OperatorError

NO_WAY = "cannot be reached over SSH"


class NoWayError(OSError):
    """SSH does not lead to a node, so nothing is known about its services."""

    def __init__(self, reason: OperatorError) -> None:
        super().__init__(f"{NO_WAY} ({reason.what})")
        self.reason = reason


def behind(error: BaseException | None) -> OperatorError | None:
    """Return the failure of SSH that has caused an error, if one has."""
    while error is not None and not isinstance(error, NoWayError):
        error = error.__cause__ or error.__context__
    return error.reason if error else None
