"""Find out why a container could not start a program. The message alone misleads: "No such file" has many causes."""

from __future__ import annotations

import posixpath
import re
import tarfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import cache, partial
from typing import NamedTuple

from utopia.client.machine import archives, docker
from utopia_lib.model.container_files.hidden import printable

_NOT_STARTED = (126, 127)  # the statuses of shells and of the init process
_START = 4096  # bytes of a file that have its first line, or the name of its loader
_ELF, _AMD64 = b"\x7fELF", b"\x3e\x00"
_LOADER = re.compile(rb"/[\w/.-]*/ld-[\w.-]+(?=\0)")
_NAMED = re.compile(  # by the init process, a shell or env
    r"\bexec (\S+) failed: "
    r"|(?:^|: )['\u2018]?([^\s:'\u2018\u2019]+)['\u2019]?: (?:\S+: bad interpreter|(?:command )?not found|No such file"
    r"|Permission denied|cannot execute|Exec format error)"
)
_NO_FORMAT = re.compile(r"(?i)exec format error|syntax error")  # a shell reads a foreign binary as a script
_RETURN = re.compile(r"\\r['\u2019]?: (?:command )?(?:not found|No such file)")
_LIBRARY = re.compile(r"error while loading shared libraries: (\S+):|Error loading shared library (\S+):")
_TO_LF = "save it with LF line ends; `*.sh text eol=lf` in .gitattributes keeps them"


class Failure(NamedTuple):
    """The cause, and the step that corrects it."""

    cause: str
    step: str


class File(NamedTuple):
    """`start`: its first bytes. A folder has None."""

    mode: int
    start: bytes | None


Find = Callable[[str], tuple[str, File] | None]  # from the name in a command to the path and the file


def of(container: str, status: int | None, lines: Sequence[str]) -> Failure | None:
    """Return the cause if the files of the ended container show it. `lines`: the end of its log."""
    if not status or not (status in _NOT_STARTED or _NO_FORMAT.search(" ".join(lines[-3:]))):
        return None
    config = docker.inspect("container", container, what="the container is gone")["Config"]
    variables = dict(each.partition("=")[::2] for each in config.get("Env") or ())
    words = [*(config.get("Entrypoint") or ()), *(config.get("Cmd") or ()), ""]
    read = cache(partial(_read, container))
    return explain(status, lines, words[0], partial(find, read, config["WorkingDir"], variables.get("PATH", "")))


def find(read: Callable[[str], File | None], folder: str, path: str, name: str) -> tuple[str, File] | None:
    """Look for a program as a shell does, in its working `folder` or in the variable PATH."""
    places = [""] if "/" in name else path.split(":")
    paths = (posixpath.normpath(posixpath.join("/", folder, place, name)) for place in places)
    return next(((each, file) for each in paths if (file := read(each))), None)


def explain(status: int, lines: Sequence[str], program: str, find: Find) -> Failure | None:
    """Return the first cause for which there is evidence. `program`: the first word of the container's command."""
    found = next(_failures(status, lines[-3:], program, find), None)
    return found and Failure(*(printable(each, 400) for each in found))


def _failures(status: int, lines: Sequence[str], program: str, find: Find) -> Iterator[Failure]:
    log = "\n".join(lines)
    named = [found[1] or found[2] for line in lines if (found := _NAMED.search(line))][-1:]
    for name in filter(None, (*named, program)):
        if file := find(name):
            yield from _of_file(*file, find, is_denied=name in named and "Permission denied" in log)
    if status not in _NOT_STARTED:
        return
    if _RETURN.search(log):
        yield Failure("a script has Windows line ends (CRLF)", _TO_LF)
    if library := _LIBRARY.search(log):
        yield Failure(f"the image lacks the library {library[1] or library[2]}", "install it in the Dockerfile")
    for name in (each for each in named if not find(each)):
        if "/" not in name and (near := find(f"./{name}")):
            yield Failure(f"{near[0]} is in no folder of PATH", f"start it as ./{name}")
        where = "" if "/" in name else " in the folders of PATH"
        step = "correct the name, or copy or install it in the last stage of the Dockerfile"
        yield Failure(f"the container has no {name}{where}", step)


def _of_file(path: str, file: File, find: Find, *, is_denied: bool) -> Iterator[Failure]:
    if file.start is None:
        yield Failure(f"{path} is a folder", "start a program in it")
        return
    if is_denied and file.mode & 0o555 != 0o555:
        step = "run `chmod 755` on it, in your project or in the Dockerfile"
        yield Failure(f"{path} has the mode {file.mode:03o}, so it may not be executed", step)
    if file.start.startswith(b"#!"):
        first = file.start[2:].partition(b"\n")[0].decode(errors="replace")
        if first.endswith("\r"):
            yield Failure(f"the first line of {path} ends in a carriage return: it has Windows line ends", _TO_LF)
        words = [each for each in first.split() if not each.startswith("-") and "=" not in each]
        for name in words[: 2 if words and words[0].endswith("/env") else 1]:
            if not find(name):
                step = "install it in the Dockerfile, or name another one in that line"
                yield Failure(f"the first line of {path} names the interpreter {name}, which the image lacks", step)
    elif file.start.startswith((b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe", b"MZ", _ELF)):  # also macOS and Windows
        if not file.start.startswith(_ELF) or file.start[18:20] != _AMD64:
            yield Failure(f"{path} is built for another processor or system", f"build it for {docker.PLATFORM}")
        if (loader := _LOADER.search(file.start)) and not find(loader[0].decode()):
            cause = f"{path} needs the loader {loader[0].decode()}: it is built for another C library than the image's"
            yield Failure(cause, "build it on the same base image, or link it statically")


def _read(container: str, path: str) -> File | None:
    """Read only the start, because a program can be large. An ended container runs no command."""
    with suppress(tarfile.ReadError), archives.of(container, path, "--follow-link") as archive:
        if archive and (entry := archive.next()):
            content = archive.extractfile(entry) if entry.isfile() else None
            return File(entry.mode & 0o777, content.read(_START) if content else None)
    return None
