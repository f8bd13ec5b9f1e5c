"""Name what can go wrong with a backup. `kind` is for programs, the message and `next_step` are for people."""

from __future__ import annotations


class BackupError(Exception):
    """An expected failure. Its text contains no secret."""

    kind = "failed"
    next_step = "correct what the message reports, then run the same command again"

    def __init__(self, message: str, next_step: str = "") -> None:
        super().__init__(message)
        self.next_step = next_step or self.next_step


class PartError(BackupError):
    """A service cannot give or take its data. The destination is in order."""

    kind = "part"


class InvalidError(BackupError):
    """A setting, a file of secrets or an argument cannot be used."""

    kind = "invalid"


class WrongPasswordError(BackupError):
    """No key of the repository opens with the password."""

    kind = "wrong-password"
    next_step = "give the destination's current password: the last `given-backup-password` of the environment"


class NoRepositoryError(BackupError):
    """The destination has no repository."""

    kind = "no-repository"
    next_step = "check the destination's spelling, and that its disk is mounted"


class UnreachableError(BackupError):
    """The destination does not answer, is not trusted, or refuses our login."""

    kind = "unreachable"
    next_step = (
        "check the destination's address, its host key or CA, and the login (restore: --host-key, --ca, --login-file)"
    )


class DamagedError(BackupError):
    """Stored data is missing, or is not what was written."""

    kind = "damaged"
    next_step = "bootstrap backup --repair"


class FullError(BackupError):
    """The destination has no space left."""

    kind = "full"
    next_step = "give the destination more space, then run the same command again; earlier backups are unchanged"


class NoSuchBackupError(BackupError):
    """No backup has this name, or the backup lacks this part."""

    kind = "no-such-backup"
    next_step = "choose a backup from the list"


class NewerFormatError(BackupError):
    """A newer release wrote the backup."""

    kind = "newer-format"
    next_step = "install the newer release, then run the same command again"


class BusyError(BackupError):
    """Other work has the lock."""

    kind = "busy"
    next_step = "run the same command again when that work has ended"


class HeldError(BackupError):
    """A restore is unfinished, so nothing may be written."""

    kind = "held"
    next_step = "finish the restore: run its command again"


class StandbyError(BackupError):
    """Of two services, this one is not the elected writer."""

    kind = "standby"
    next_step = "try again in a minute; if neither service writes then, repair ZooKeeper: bootstrap status"
