"""Record what each run of restic on the admin node reveals, so that no command can forget damage."""

from __future__ import annotations

import logging
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from services.backup.damage import record
from services.backup.damage.copies import Copies
from utopia_lib.backups import errors, failures
from utopia_lib.backups.errors import BackupError, DamagedError
from utopia_lib.backups.restic import Restic

log = logging.getLogger(__name__)
_UNRELATED = (errors.UnreachableError, errors.FullError, errors.BusyError)
_NOT_OF_BACKUPS = re.compile(r"<lock/|/locks/|Save\(")


@dataclass(frozen=True, slots=True)
class Witness:
    """The observer of restic. `notify` is called after a snapshot was found to be lost.

    It records no damage unless `is_writer`: our locks do not stop a prune of the other service.
    """

    records: Path
    notify: Callable[[], None]
    is_writer: Callable[[], bool]

    def expected(self, restic: Restic) -> set[str]:
        """Return the snapshots that a listing must have, while the caller's lock prevents removals."""
        return Copies(self.records, restic).snapshots() if self.is_writer() else set()

    def missed(self, restic: Restic, warnings: Sequence[str], snapshots: Sequence[str]) -> None:
        """Record what a listing lacks. Raise UnreachableError: restic also skips what it cannot download."""
        if isinstance(outage := failures.explain(restic.access.destination, warnings), errors.UnreachableError):
            raise outage
        text = f"the data at {restic.access.destination} is damaged ({warnings[0]})"
        if self.is_writer():
            record.note(self.records, record.place_of(restic), text, snapshots)

    def stored(self, restic: Restic, snapshot: str) -> None:
        """Expect a new snapshot."""
        Copies(self.records, restic).keep_snapshots([snapshot])

    def forgetting(self, restic: Restic, snapshots: Sequence[str]) -> None:
        """Stop expecting snapshots before they go, so that an interruption looks like no loss."""
        Copies(self.records, restic).drop_snapshots(snapshots)

    def failed(self, restic: Restic, error: BackupError, snapshot: str) -> BackupError:
        """Record a failure if it is damage. Return the error with its true cause."""
        if isinstance(error, _UNRELATED) or _NOT_OF_BACKUPS.search(str(error)) or not self.is_writer():
            return error
        if isinstance(error, DamagedError):
            try:  # a disk that goes away during a read looks like missing files
                replace(restic, observer=None).run("cat", "--no-lock", "--quiet", "config")
            except BackupError as closed:
                error, snapshot = self._of_keys(restic, closed), ""
        else:
            error, snapshot = self._of_keys(restic, error), ""
        if isinstance(error, DamagedError):
            record.note(self.records, record.place_of(restic), str(error), [snapshot] if snapshot else [])
            if snapshot:
                self.notify()
        return error

    def _of_keys(self, restic: Restic, error: BackupError) -> BackupError:
        """Correct restic, which reports a lost key as a wrong password, and a lost config as no repository."""
        try:
            broken = {} if isinstance(error, _UNRELATED) else Copies(self.records, restic).broken_keys()
        except (BackupError, OSError) as failure:
            log.warning("cannot compare the keys with their copies: %s", failure)
            return error
        text = f"the data at {restic.access.destination} is damaged (missing or changed: {', '.join(broken)})"
        return DamagedError(text) if broken else error
