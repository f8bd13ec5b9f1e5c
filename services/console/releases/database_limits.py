"""Make a plan say what it does, and does not do, to the limits of a database."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from services.console.platform import metrics
from services.console.platform.context import Console
from services.console.records.changes import Change
from services.console.rules.finding import Finding
from utopia_lib.model.databases.server import Server

_WRITE = "to change it, write the number under `databases` in utopia.yaml, and deploy"
_ADVICE = {"memory": _WRITE, "cpu": _WRITE, "version": "only `utopia database upgrade` changes it"}
_ADVICE["standby"] = "to change it, deploy utopia.yaml with or without that line"


def explained(changes: Sequence[Change], *, from_file: bool) -> Iterator[Change]:
    """Mark the lines that reach no database. Only a value in a deployed file does, because others may share it."""
    for each in changes:
        top, _, rest = each.key.partition(".")
        variable, _, setting = rest.partition(".")
        is_whole = any(other.key == f"databases.{variable}.name" and not other.new for other in changes)
        applies = from_file and (each.new or setting == "standby")
        if top == "databases" and setting in _ADVICE and each.differs and not (is_whole or applies):
            yield each._replace(text=f"{each.text} (not applied)")
            yield Change("warning", f"the database of {variable} keeps its present {setting}; {_ADVICE[setting]}")
        else:
            yield each


async def shrinking(console: Console, old: Server | None, new: Server) -> list[Finding]:
    """Warn of less memory. A server can pass its health check, and then be killed at the first request."""
    if old is None or new.memory >= old.memory:
        return []
    what = f"the memory of {new.id} shrinks from {old.memory} to {new.memory} MiB"
    if (share := await metrics.value(console, f'max(utopia_app_memory_share{{app="/{new.id}"}})')) is not None:
        what += f", and it uses {share * old.memory:.0f} MiB now"
    what += f"; more than {new.memory // 2} MiB of data do not fit" if new.engine == "redis" else ""
    return [Finding("databases", f"{what}. To undo this, deploy `memory: {old.memory}`", refuses=False)]
