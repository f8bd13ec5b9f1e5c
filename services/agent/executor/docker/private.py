"""Keep the variables and secret files of a container in memory, until it has started.

Then the files lose their names on the host. The container's mounts keep their content, and the kernel frees it when
the container ends. So nothing remains, however the executor ends.
"""

from __future__ import annotations

import csv
import io
import os
import shutil
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from services.agent.executor.survival import Guard
from services.agent.executor.task import TaskError

ROOT = Path("/run/utopia-secrets")  # a folder for each container that is starting
_IN_MEMORY = ("tmpfs", "ramfs")


@dataclass(frozen=True)
class Access:
    """Owner and mode of a file. The default suits any user of the image; on the host, its folder keeps others out."""

    user: int = -1
    group: int = -1
    mode: int = 0o444

    def write(self, file: Path, content: bytes) -> None:
        """Create the file. Raise OSError."""
        file.write_bytes(content)
        file.chmod(self.mode)
        os.chown(file, self.user, self.group)


@contextmanager
def provided(
    lines: Sequence[str], files: Mapping[str, bytes], folder: Path, access: Mapping[str, Access] | None = None
) -> Iterator[list[str]]:
    """Yield the arguments for `docker run`. `files` and `access`: by path in the container. Raise TaskError."""
    with ExitStack() as stack:
        try:
            listed = stack.enter_context(open(os.memfd_create("variables"), "wb"))  # noqa: PTH123 - a descriptor
            listed.write("".join(f"{line}\n" for line in lines).encode())
            listed.flush()
            mounts = stack.enter_context(_written(files, folder, access or {})) if files else []
        except OSError as error:
            raise TaskError(f"Failed to keep the task's variables and secrets in memory: {error}") from error
        yield [f"--env-file=/proc/{os.getpid()}/fd/{listed.fileno()}", *mounts]


def is_in_memory(folder: Path, mounts: Path = Path("/proc/mounts")) -> bool:
    """Return whether the files of a folder stay off the disks."""
    lines = [line.split() for line in mounts.read_text().splitlines()]
    holding = [line for line in lines if PurePosixPath(folder.resolve()).is_relative_to(line[1])]
    return bool(holding) and max(reversed(holding), key=lambda line: len(line[1]))[2] in _IN_MEMORY


@contextmanager
def _written(files: Mapping[str, bytes], folder: Path, access: Mapping[str, Access]) -> Iterator[list[str]]:
    if not is_in_memory(folder):
        raise TaskError(f"Secret files need a tmpfs, but {folder.parent} is on a disk")
    folder.parent.mkdir(mode=0o700, exist_ok=True)
    folder.mkdir(mode=0o700)
    guard = Guard(["rm", "-rf", "--", str(folder)])
    try:
        mounts = []
        for number, (path, value) in enumerate(files.items()):
            file = folder / str(number)
            access.get(path, Access()).write(file, value)
            mounts.append(_mount(file, path))
        yield mounts
    finally:
        shutil.rmtree(folder)
        guard.dismiss()


def _mount(file: Path, path: str) -> str:
    """Return the argument. Docker reads CSV here: with quotes, a comma stays a part of the path."""
    text = io.StringIO()
    fields = ["type=bind", f"source={file}", f"target={path}", "readonly"]
    csv.writer(text, quoting=csv.QUOTE_ALL, lineterminator="").writerow(fields)
    return f"--mount={text.getvalue()}"
