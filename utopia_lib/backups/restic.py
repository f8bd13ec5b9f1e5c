"""Run restic. Secrets reach it in files, and its environment has nothing of ours that could redirect it."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shlex
import signal
import subprocess
import tempfile
import threading
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import IO, Any, Protocol

from utopia_lib.backups import destination, failures
from utopia_lib.backups.destination import Access
from utopia_lib.backups.errors import BackupError, InvalidError, NoRepositoryError

FILE = "stream"  # the only file of each snapshot
_INHERITED = ("PATH", "HOME", "TMPDIR", "SSH_AUTH_SOCK", "HTTPS_PROXY", "https_proxy", "NO_PROXY", "no_proxy")
_READ_RETRY_SECONDS = 5.0  # restic itself repeats a request for up to 15 minutes, also if the data is damaged
_RETRY_SECONDS = 120.0
_AT_ONCE = 1000  # snapshots on one command line
_LINES = 200
_END_SECONDS = 10.0  # to remove its lock
# restic waits forever if one of its last uploads fails for good. 0.18 reports that failure, but 0.14 says nothing.
_LAST_UPLOADS_SECONDS = 2 * 3600.0
_SLOWEST_UPLOAD = 20_000  # bytes a second
_WRONG_SIZE = re.compile(r"pack \w+: unexpected file size")  # the check of 0.14 would retry each read for a minute
_FENCE_SECONDS = 0.2
_SSH_ERRORS = "ssh-errors"  # restic passes them on, but may exit before it has done so


class _Repetitions:
    """The requests that restic repeats. On a weak link, many fail once each, and that is no outage."""

    def __init__(self) -> None:
        self._failing: dict[str, tuple[float, float]] = {}  # request -> its first and last failure

    def note(self, line: str, now: float) -> float | None:
        """Return for how many seconds the request of a message has failed, or None if restic does not repeat one."""
        request, repeats, _ = line.partition(" returned error, retrying after ")
        if not repeats:
            self._failing.pop(line.partition(" operation successful after ")[0], None)
            return None
        # restic 0.14 does not report the success.
        self._failing = {name: times for name, times in self._failing.items() if now - times[1] <= _RETRY_SECONDS}
        first, _last = self._failing.get(request, (now, now))
        self._failing[request] = first, now
        return now - first


class _Observer(Protocol):
    """Learns what happens to a repository. damage/witness.py describes the methods."""

    def expected(self, restic: Restic) -> set[str]: ...

    def missed(self, restic: Restic, warnings: Sequence[str], snapshots: Sequence[str]) -> None: ...

    def stored(self, restic: Restic, snapshot: str) -> None: ...

    def forgetting(self, restic: Restic, snapshots: Sequence[str]) -> None: ...

    def failed(self, restic: Restic, error: BackupError, snapshot: str) -> BackupError: ...


class Run:
    """A running restic, and the last `lines` of its standard error. Each error passes through `report`."""

    def __init__(
        self,
        process: subprocess.Popen[bytes],
        where: str,
        patience: float,
        of_ssh: Path,
        *,
        lines: int | None = _LINES,
        report: Callable[[BackupError], BackupError] | None = None,
    ) -> None:
        self.process, self._where, self._patience, self._of_ssh = process, where, patience, of_ssh
        self.messages: deque[str] = deque(maxlen=lines)
        self.report = report or (lambda error: error)
        self._refusal: BackupError | None = None
        self._listener = threading.Thread(target=self._listen, daemon=True)
        self._listener.start()

    def output(self, seconds: float) -> bytes:
        """Return what it prints until its end. Raise BackupError if it fails, or needs more time."""
        assert self.process.stdout  # noqa: S101 - a pipe
        limit = threading.Timer(seconds, self._give_up, [seconds])
        limit.daemon = True
        limit.start()
        try:
            printed = self.process.stdout.read()
        finally:
            limit.cancel()
        self.finish()
        return printed

    def finish(self) -> None:
        """Wait for its end. Raise BackupError if it failed."""
        status = self.process.wait()
        self._listener.join(_END_SECONDS)  # an ssh that hangs would keep the pipe open
        if status and self._refusal:
            raise self._refusal
        if status:
            of_ssh = self._of_ssh.read_text(errors="replace").splitlines()[-20:] if self._of_ssh.exists() else []
            lines = [*self.messages, *of_ssh] or [f"it ended with status {status}"]
            raise self.report(failures.explain(self._where, lines))

    def stop(self) -> None:
        """End it, if it still runs. It stores no snapshot then."""
        self.process.send_signal(signal.SIGINT)
        try:
            self.process.wait(_END_SECONDS)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()

    def guard(self, fence: Callable[[], None]) -> None:
        """Kill it as soon as `fence` raises BackupError. Return at its end."""
        while self.process.poll() is None:
            try:
                fence()
            except BackupError as error:
                self._refusal = error
                self.process.kill()  # after SIGINT, it would remove its lock while it still changes files
            time.sleep(_FENCE_SECONDS)

    def _give_up(self, seconds: float) -> None:
        self.messages.append(f"Fatal: its uploads did not end within {seconds / 60:.0f} minutes; check the free space")
        self.stop()

    def _listen(self) -> None:
        assert self.process.stderr  # noqa: S101 - a pipe
        repetitions = _Repetitions()
        with self.process.stderr as lines:
            for raw in lines:
                line = raw.decode(errors="replace").strip()
                self.messages.append(line)
                seconds = repetitions.note(line, time.monotonic())
                is_useless = seconds is not None and (seconds > self._patience or failures.is_lasting(line))
                if is_useless or failures.is_abandoned_upload(line) or _WRONG_SIZE.match(line):
                    self.stop()


@dataclass(frozen=True, slots=True)
class Restic:
    """restic for one destination. `locks`: open files of ours that it keeps, so that they outlast our death.

    `bound` raises FullError if the repository may not grow by so many bytes.
    `fence` raises BackupError if we must not write. That prevents or ends each command without `--no-lock`.
    """

    access: Access
    cache: Path | None = None
    locks: tuple[int, ...] = ()
    observer: _Observer | None = None
    bound: Callable[[int], None] | None = None
    fence: Callable[[], None] | None = None

    @contextlib.contextmanager
    def start(self, *arguments: str, stdin: int | IO[bytes] = subprocess.DEVNULL) -> Iterator[Run]:
        """Run a command inside the context. Raise InvalidError if it cannot start."""
        self.access.check()
        if fence := None if "--no-lock" in arguments else self.fence:
            fence()
        # The files of secrets have no name, so a kill leaves nothing behind.
        with (
            tempfile.TemporaryDirectory(prefix="utopia-restic-") as scratch,
            tempfile.TemporaryFile("w") as keys,
            tempfile.TemporaryFile("w") as derived,
        ):
            for file, secret in ((keys, self.access.s3_credentials()), (derived, self.access.derived_password)):
                file.write(secret)
                file.seek(0)
            password_file = f"/dev/fd/{derived.fileno()}" if self.access.derived_password else self.access.password_file
            variables = {
                **_inherited(),
                "RESTIC_REPOSITORY": self.access.destination,
                "RESTIC_PASSWORD_FILE": password_file,
                "RESTIC_PROGRESS_FPS": "0.0001",
                "AWS_SHARED_CREDENTIALS_FILE": f"/dev/fd/{keys.fileno()}",
                # Without keys, restic would ask the metadata address of a cloud. Nothing can listen at this one.
                "AWS_CONTAINER_CREDENTIALS_FULL_URI": "http://127.0.0.1:0",
                "TMPDIR": scratch,
                "TZ": "UTC",
            }
            try:
                process = subprocess.Popen(
                    ["restic", *self._options(Path(scratch)), *arguments],
                    stdin=stdin,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.PIPE,
                    env=variables,
                    pass_fds=(*self.locks, keys.fileno(), derived.fileno()),
                    start_new_session=True,  # it must not take the terminal, as it does for ssh
                )
            except FileNotFoundError:
                raise InvalidError("restic is not installed", "sudo apt-get install restic") from None
            patience = _READ_RETRY_SECONDS if arguments[0] == "snapshots" else _RETRY_SECONDS
            lines = None if arguments[0] == "check" else _LINES
            report = partial(self._report, arguments)
            of_ssh = Path(scratch) / _SSH_ERRORS
            run = Run(process, self.access.destination, patience, of_ssh, lines=lines, report=report)
            if fence:
                threading.Thread(target=run.guard, args=(fence,), daemon=True).start()
            try:
                yield run
            finally:
                if process.stdout:
                    process.stdout.close()
                run.stop()
                if process.stdin:  # only now: restic would take the end of its input for success
                    with contextlib.suppress(BrokenPipeError):
                        process.stdin.close()

    def run(self, *arguments: str, stdin: int | IO[bytes] = subprocess.DEVNULL) -> tuple[bytes, list[str]]:
        """Return the output and the warnings of a command. Raise BackupError."""
        with self.start(*arguments, stdin=stdin) as run:
            assert run.process.stdout  # noqa: S101 - a pipe
            output = run.process.stdout.read()
            run.finish()
            return output, list(run.messages)

    def store(self, blocks: Iterable[bytes], tags: Sequence[str]) -> tuple[str, int]:
        """Store a stream. Return the start of its snapshot's id, and the new bytes. Errors of `blocks` pass."""
        with self.start(*_backup(tags), stdin=subprocess.PIPE) as run:
            pipe = run.process.stdin
            assert pipe  # noqa: S101 - a pipe
            is_sent = all(_send(pipe, self._fitting(block)) for block in blocks)
            with contextlib.suppress(BrokenPipeError):  # `output` reports why
                pipe.close()
            printed = run.output(_LAST_UPLOADS_SECONDS)
            if not is_sent:
                raise BackupError("restic ended before it had read the whole stream")
        return self._stored(printed)

    def store_whole(self, content: bytes, tags: Sequence[str], moment: float) -> None:
        """Store a small file with a Unix time. If we are killed, restic stores all or nothing, unlike with a pipe."""
        with tempfile.TemporaryFile() as file:
            file.write(content)
            unbound = replace(self, bound=None)  # making room also stores such files
            unbound.store_file(file, tags, time.strftime("--time=%Y-%m-%d %H:%M:%S", time.gmtime(moment)))

    def store_file(self, file: IO[bytes], tags: Sequence[str], *options: str) -> None:
        """Store all of an open file, or nothing."""
        file.flush()
        os.lseek(file.fileno(), 0, os.SEEK_SET)  # `seek` may only move within Python's buffer
        if self.bound:
            self.bound(os.fstat(file.fileno()).st_size)
        with self.start(*_backup(tags), *options, stdin=file) as run:
            self._stored(run.output(_LAST_UPLOADS_SECONDS + os.fstat(file.fileno()).st_size / _SLOWEST_UPLOAD))

    def forget(self, snapshots: Sequence[str]) -> None:
        """Remove snapshots. Their data stays until a prune."""
        if self.observer:
            self.observer.forgetting(self, snapshots)
        for start in range(0, len(snapshots), _AT_ONCE):
            self.run("forget", "--quiet", *snapshots[start : start + _AT_ONCE])

    def prune(self) -> None:
        """Free the space that no snapshot needs. In a folder, also remove the half-written files of a killed restic."""
        place = destination.parse(self.access.destination)
        # restic ignores them. Whoever still wrote one of these would have a lock, and the prune would fail.
        halves = list(Path(place.path).glob("data/*/*-tmp-*")) if place.kind == "folder" else []
        self.run("prune", "--quiet")
        for half in halves:
            half.unlink(missing_ok=True)

    def create(self) -> None:
        """Create the repository. Raise NoRepositoryError if its folder is missing, which restic would create."""
        place = destination.parse(self.access.destination)
        if (place.kind == "folder" and not Path(place.path).is_dir()) or (
            place.kind == "sftp" and not self._is_there()
        ):
            raise NoRepositoryError(f"the folder {place.text} does not exist", "mount its disk, or create the folder")
        if place.kind == "folder":
            _remove_unused_keys(Path(place.path))
        self.run("init")

    def _fitting(self, block: bytes) -> bytes:
        if self.bound:
            self.bound(len(block))
        return block

    def _stored(self, printed: bytes) -> tuple[str, int]:
        snapshot, added = _summary(printed)
        if self.observer:
            self.observer.stored(self, snapshot)
        return snapshot, added

    def _report(self, arguments: Sequence[str], error: BackupError) -> BackupError:
        if not self.observer or {"lock", "unlock"} & set(arguments):  # locks vanish all the time
            return error
        return self.observer.failed(self, error, arguments[-2] if arguments[0] == "dump" else "")

    def _is_there(self) -> bool:
        place = destination.parse(self.access.destination)
        with tempfile.TemporaryDirectory(prefix="utopia-restic-") as scratch:
            command = ["sftp", *self.access.ssh_options(Path(scratch)), "-b", "-", f"[{place.host}]"]
            batch = f"cd {place.path}\n".encode()
            done = subprocess.run(command, input=batch, capture_output=True, env=_inherited(), check=False)
        if done.returncode not in (0, 1):  # 1 is for a command of the batch
            raise failures.explain(place.text, done.stderr.decode(errors="replace").splitlines())
        return done.returncode == 0

    def _options(self, scratch: Path) -> list[str]:
        place = destination.parse(self.access.destination)
        options = [f"--cache-dir={self.cache}" if self.cache else "--no-cache"]
        if place.kind == "s3":
            options += self.access.s3_options()
        if place.kind == "sftp":
            # A script, because restic's option has two layers of quoting of its own.
            command = shlex.join(["exec", "ssh", *self.access.ssh_options(scratch), "-s", place.host, "sftp"])
            (scratch / "ssh").write_text(f"{command} 2>>{shlex.quote(str(scratch / _SSH_ERRORS))}\n")
            options.append(f"--option=sftp.command=sh '{scratch}/ssh'")
        return options


def _remove_unused_keys(folder: Path) -> None:
    """Remove the key of an interrupted `init`, which would spoil the next one. It stays if it may open any file."""
    if not any(any(folder.glob(pattern)) for pattern in ("config", "data/*/*", "index/*", "snapshots/*")):
        for key in folder.glob("keys/" + "[0-9a-f]" * 64):
            key.unlink()


def _inherited() -> dict[str, str]:
    return {name: os.environ[name] for name in _INHERITED if name in os.environ}


def _backup(tags: Sequence[str]) -> list[str]:
    # --force: a stream has no use for a parent snapshot, which might be damaged.
    fixed = ["backup", "--json", "--quiet", "--force", "--stdin", f"--stdin-filename={FILE}", "--host=utopia"]
    return [*fixed, *(f"--tag={tag}" for tag in tags)]


def _send(pipe: IO[bytes], block: bytes) -> bool:
    """Return False if restic has ended. A BrokenPipeError of the producer must not look like that."""
    try:
        pipe.write(block)
    except BrokenPipeError:
        return False
    return True


def _summary(output: bytes) -> tuple[str, int]:
    for line in reversed(output.splitlines()):
        if b'"summary"' in line:
            summary: dict[str, Any] = json.loads(line[line.index(b"{") :])
            return summary["snapshot_id"], summary["data_added"]
    raise BackupError("restic did not name the snapshot that it has stored")
