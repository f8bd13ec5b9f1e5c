"""Replay the WAL that a restore has brought, before the server starts.

The base arrives as `0_recovering`, and gets its name only when it has reached its target. Until then, `history` names
a missing folder, on which no program starts. An interrupted recovery continues at the next start.
"""

from __future__ import annotations

import json
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from ..engine import FailedError, Words, answers, ending, output_of
from ..folders import Folders, delete, version_of
from . import fetching
from .flushing import BASE_FILE
from .spool import following, is_segment, sync


def command(program: str, *words: str | Path) -> str:
    """Return the command with which the server runs a module of this package. It starts without the others."""
    return shlex.join(map(str, (sys.executable, "-IS", Path(__file__).with_name(f"{program}.py"), *words)))


def finish(folders: Folders, memory: int) -> None:
    """Recover the data if a restore asks for that. Raise FailedError."""
    base, segments = folders.root / "0_recovering", folders.root / "recovery"
    if base.exists():
        plan, folder = json.loads((segments / fetching.PLAN).read_bytes()), folders.history()[-1]
        programs = Path("/usr/lib/postgresql", version_of(folder), "bin")
        if not (programs / "postgres").exists():
            raise FailedError(f"the data is of PostgreSQL {version_of(folder)}, which this image cannot read")
        _check(segments, plan["last"])
        print(f"Recovering the state {plan['name']}.", flush=True)
        # PostgreSQL fails if no commit follows its target. Then all of the WAL is wanted, and a second run says so.
        for target in (plan["target"], None):
            if not _is_promoted(programs, base):
                with tempfile.TemporaryDirectory() as place:
                    fetch = command("fetching", segments, place, "%f", "%p")
                    options = [f"--restore_command={fetch}", f"--shared_buffers={memory // 4}MB"]
                    if _replay(programs, base, Path(place), options, target):
                        break
        (base / "promote").unlink(missing_ok=True)
        base.rename(folder)
        sync(folders.root)
    if folders.history():
        delete(segments)
        (folders.root / BASE_FILE).unlink(missing_ok=True)


def _check(segments: Path, last: str) -> None:
    names = {each.name for each in segments.iterdir() if is_segment(each.name)}
    if missing := {last, *map(following, names - {last})} - names:
        raise FailedError(f"the archive lacks the segment {min(missing)}; restore an earlier time, or a backup")


def _is_promoted(programs: Path, folder: Path) -> bool:
    """Return whether the recovery has ended. The image has no translations of these states."""
    control = output_of([programs / "pg_controldata", folder])
    is_primary = re.search(r"(?m)^Database cluster state: +(in production|shutting down|shut down)$", control)
    return bool(is_primary) and not (folder / "backup_label").exists()


def _target(moment: int | None) -> list[str]:
    if moment is None:
        return []
    return [time.strftime("--recovery_target_time=%Y-%m-%d %H:%M:%S+00", time.gmtime(moment))]


def _replay(programs: Path, folder: Path, place: Path, options: Words, target: int | None) -> bool:
    """Run a standby until it is promoted. Return False if the WAL ends before the `target`. Raise FailedError."""
    (folder / "postmaster.pid").unlink(missing_ok=True)
    (folder / "standby.signal").touch()
    fixed = [
        "--listen_addresses=",
        "--hot_standby=off",  # so it accepts connections only after the recovery
        "--autovacuum=off",
        "--jit=off",
        "--archive_mode=off",
        "--restart_after_crash=off",
        "--max_wal_size=256MB",
        "--recovery_prefetch=off",  # it would ask for segments that it has not reached
        "--recovery_target_action=promote",
        "--recovery_target_timeline=current",
        "--recovery_target_inclusive=on",
        "--wal_retrieve_retry_interval=200ms",
    ]
    words: Words = [programs / "postgres", "-D", folder, "-k", place, *fixed, *options, *_target(target)]
    with subprocess.Popen(words, stdin=subprocess.DEVNULL) as server:
        try:
            while not (is_open := _is_open(programs, folder, place)):
                if server.poll() is not None:
                    raise FailedError(f"the recovery did not reach its target: the server {ending(server.returncode)}")
                if (place / fetching.END).exists():
                    if target is not None:
                        break
                    (folder / "promote").touch()  # as `pg_ctl promote`, which fails if it comes twice
                    server.send_signal(signal.SIGUSR1)
                time.sleep(0.1)
        finally:
            server.send_signal(signal.SIGINT)
    if server.returncode:
        raise FailedError(f"the server {ending(server.returncode)} after the recovery")
    return is_open


def _is_open(programs: Path, folder: Path, place: Path) -> bool:
    ask: Words = [programs / "psql", "-h", place, "-U", "postgres", "-XAtc", "SELECT pg_is_in_recovery()::text"]
    return not (folder / "standby.signal").exists() and answers(ask, b"false")
