"""Define what the journal of a move or restore keeps between its steps."""

from __future__ import annotations

from dataclasses import asdict, dataclass, field, replace
from typing import Any

from services.console.records.documents import Journal, Json, load
from services.console.records.steps import PREPARING

# An older console takes an unknown step for the end of a rollback. It then reports this, and moves nothing.
FIRST = Journal(
    id="",
    step=PREPARING,
    failure={"cause": "the leading console is too old to move data", "advice": "try again after the upgrade"},
)


@dataclass(frozen=True, slots=True, kw_only=True)
class State:
    """Stored as the journal's `move`."""

    bytes: int | None = None  # of the folder
    stopped_at: float = 0.0  # Unix time
    stopped: str = ""  # Marathon's version without instances
    copy: str = ""  # the id of the verified copy
    inode: int = 0  # of its top folder
    end: Json = field(default_factory=dict)  # of the deployment, or of an earlier step that has failed
    result: str = ""
    left: str = ""
    tidy: bool = False  # the hosts have been told the result
    # a restore
    backup: str = ""  # the name of the backup or former folder
    sha256: str = ""  # of the backup's stream
    origin: str = ""  # the host of the former folder
    copy_of: str = ""  # the database (TEAM/NAME) whose saved data a new one gets
    lacks: str = ""  # in words, the writes that the restored data does not have
    kept: str = ""  # the label of the folder that was set aside last
    undone: bool = False  # after a failure, the replaced folder is back

    @classmethod
    def of(cls, journal: Journal) -> State:
        return load(cls, journal.move)

    def changed(self, **changes: Any) -> Json:
        """Return the document with these changes."""
        return asdict(replace(self, **changes))
