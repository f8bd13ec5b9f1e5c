"""Read the files of a container, whose image needs no program for that."""

from __future__ import annotations

import subprocess
import tarfile
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from io import BufferedReader

from utopia.client.machine import docker


@contextmanager
def of(container: str, folder: str, *options: str) -> Iterator[tarfile.TarFile | None]:
    """Yield the folder as a stream, which need not be read to its end. None: the container lacks the path."""
    command = [docker.program(), "cp", *options, f"{container}:{folder}", "-"]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as copy:
        try:
            has_output = isinstance(copy.stdout, BufferedReader) and copy.stdout.peek(1)
            with tarfile.open(fileobj=copy.stdout, mode="r|") if has_output else nullcontext() as archive:
                yield archive
        finally:
            copy.kill()
