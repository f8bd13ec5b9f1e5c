"""Print for people or, with `--json`, for programs. Only this module prints and asks."""

from __future__ import annotations

import codecs
import errno
import io
import json
import os
import sys
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any, TextIO

from utopia.client.screen import dangers, layout
from utopia_lib.base import harmless
from utopia_lib.base.errors import DeclinedError, UtopiaError
from utopia_lib.model.target import Target, hints

_RED, _PLAIN = "\x1b[31m", "\x1b[0m"


class Screen:
    """Results go to standard output, errors and remarks to standard error.

    With `as_json`, standard output has one JSON document per line, and nothing else.

    A closed or full output does not stop the work: `lost` then has the error. With `stops`, it is raised, too.
    """

    def __init__(self, *, as_json: bool = False) -> None:
        self.as_json = as_json
        self._last = ""  # line
        self.file = "utopia.yaml"  # that findings are about
        self._member: dict[str, str] = {}  # of a set
        self.target = Target()  # of the suggested commands
        self._decoders = [codecs.getincrementaldecoder("utf-8")("replace") for _ in range(2)]  # for `output`
        self.stops = False
        self._advised: set[str] = set()
        self._last_warnings: list[str] = []
        self.lost: OSError | None = None if sys.stdout else BrokenPipeError(errno.EPIPE, "it is closed")
        for name in ("stdin", "stdout", "stderr"):
            if getattr(sys, name) is None:  # closed before the start, as with `>&-`
                setattr(sys, name, os.fdopen(os.open(os.devnull, os.O_RDWR), "r+", encoding="utf-8"))
        for stream in (sys.stdout, sys.stderr):
            if isinstance(stream, io.TextIOWrapper) and stream.errors != "backslashreplace":
                stream.reconfigure(errors="backslashreplace")  # the encoding may lack a character

    @property
    def asks(self) -> bool:
        """Return whether a person can answer questions."""
        return not self.as_json and sys.stdin.isatty() and sys.stdout.isatty()

    @property
    def is_attended(self) -> bool:
        """Return whether to ask a question that a script may skip. CI systems can have a terminal, but no person."""
        return self.asks and os.environ.get("CI", "").lower() in ("", "0", "false", "no", "off")

    @property
    def chosen(self) -> tuple[str, str]:
        """Return the application and the environment of the target."""
        return self.target.app, self.target.env

    @chosen.setter
    def chosen(self, values: tuple[str, str]) -> None:
        self.target = self.target._replace(app=values[0], env=values[1])

    @contextmanager
    def about(self, file: str, app: str = "") -> Iterator[None]:
        """In the block, documents and suggested commands name this member of a set."""
        before = self.file, self._member, self.target
        self.target = Target(self.target.env, file, app, by_file=True)
        self.file, self._member = file, {"file": file} | ({"app": app} if app else {})
        try:
            yield
        finally:
            self.file, self._member, self.target = before

    def json(self, document: Any) -> None:
        """Print a document for programs. Without `--json`, print nothing."""
        if self.as_json:
            document = hints.document(document, self.target)
            self._write(sys.stdout, f"{json.dumps(self._member | document if self._member else document)}\n")

    def lines(self, lines: Iterable[str]) -> None:
        """Print lines for people. The commands in them get the target."""
        self.verbatim(_marked(each, sys.stdout) for each in hints.lines(lines, self.target))

    def verbatim(self, lines: Iterable[str]) -> None:
        """Print lines that are not ours, such as a log or a value."""
        if not self.as_json and (given := list(lines)):
            self._write(sys.stdout, "\n".join(map(harmless.coloured, given)) + "\n")
            self._last = given[-1]

    def line(self, text: str = "") -> None:
        """Print one line for people."""
        self.lines([text])

    def advice(self, text: str) -> str:
        """Return the text only the first time in a command. Each member of a set would repeat it."""
        is_new = text not in self._advised
        self._advised.add(text)
        return text if is_new else ""

    def gap(self) -> None:
        """Print an empty line, unless the last one was empty."""
        if self._last:
            self.line()

    def page(self, lines: Iterable[str]) -> None:
        """Print lines in place of the last page. Without a terminal, print them below it."""
        if sys.stdout.isatty():
            self.part("\x1b[H\x1b[2J")
        self.lines(lines)

    def part(self, text: str) -> None:
        """Print the beginning of a line, while its end is not known."""
        if not self.as_json:
            self._write(sys.stdout, text)

    def output(self, data: bytes, *, errors: bool = False) -> None:
        """Pass on the output of a command. Files and pipes get the same bytes; a terminal gets harmless text."""
        stream = sys.stderr if errors else sys.stdout
        if self.as_json:
            return
        try:
            if stream.isatty():
                stream.write("\r".join(map(harmless.coloured, self._decoders[errors].decode(data).split("\r"))))
            else:
                stream.buffer.write(data)
            stream.flush()
        except OSError as error:  # this output is the work, and may be endless
            self.lost = error
            _discard(stream)
            raise

    @contextmanager
    def work(self, text: str) -> Iterator[None]:
        """Show what the block does, and how long it takes."""
        started = time.monotonic()
        self.part(f"{text} ")
        try:
            yield
        except BaseException:
            self.line("failed")
            raise
        self.line(f"{time.monotonic() - started:.0f} s")

    @contextmanager
    def progress(self, text: str) -> Iterator[Callable[[str], None]]:
        """Yield a function for the output of a long step. A terminal shows its last line, and a log quotes all."""
        if self.as_json or not sys.stdout.isatty() or os.environ.get("TERM", "dumb") == "dumb":
            started = time.monotonic()
            self.line(text)
            yield lambda line: self._write(sys.stderr, f"  | {harmless.plain(line)}\n")
            self.line(f"  done after {time.monotonic() - started:.0f} s")
            return
        import shutil

        def show(line: str) -> None:
            whole = f"{text} {' '.join(harmless.plain(line).split())}"
            self.part(f"\r\x1b[K{whole[: shutil.get_terminal_size().columns - 1]}")

        with self.work(text):
            try:
                yield show
            finally:
                show("")

    def warn(self, text: str, findings: Iterable[layout.Json] = ()) -> None:
        """Print a likely mistake that does not stop the command. Programs find a danger among the warnings."""
        first = dangers.line(text) if dangers.is_marked(text) and not self.as_json else f"warning: {text}"
        self._errors([first, *layout.findings(self.file, findings)])

    def warn_last(self, text: str, lines: Iterable[str]) -> None:
        """Keep a warning for `finish`, so that no good news follows it."""
        self._last_warnings += hints.lines(["", f"warning: {text}", *lines], self.target)

    def finish(self) -> None:
        """Print the warnings that were kept for the end of the command."""
        for line in self._last_warnings:
            self._write(sys.stderr, f"{harmless.coloured(line)}\n")
        self._last_warnings = []

    def remark(self, text: str) -> None:
        """Print a line that is not part of the result."""
        self._errors(text.split("\n"))

    def error(self, error: UtopiaError, path: str = "") -> None:
        """Print an error, and first what is wrong in the file."""
        self.json(error.document())
        if error.findings:
            self._errors([*layout.findings(path or self.file, error.findings), ""])
        self.failure(error.document()["error"])

    def failure(self, document: layout.Json) -> None:
        """Print what failed."""
        first, *rest = layout.error(document)  # the first line may name the command that has failed
        self._write(sys.stderr, f"{harmless.coloured(_styled(first, sys.stderr))}\n")
        if rest:
            self._errors(rest)

    def ask(self, question: str, keys: str) -> str:
        """Return the first letter of the answer if it is one of `keys`. Ask again for other answers."""
        while True:
            answer = _answer(question).strip().lower()[:1]
            if answer and answer in keys:
                return answer

    def choose(self, question: str, choices: Sequence[str]) -> str:
        """Return one of the choices, by its name or the beginning of it."""
        while True:
            answer = _answer(f"{question} ({', '.join(choices)}): ").strip()
            found = [choice for choice in choices if choice == answer] or [
                choice for choice in choices if answer and choice.startswith(answer)
            ]
            if len(found) == 1:
                return found[0]

    def confirm_name(self, question: str, name: str) -> bool:
        """Ask a person to type a name, before something that cannot be undone."""
        self.gap()
        return _answer(f"{question} Type {name} to go on: ").strip() == name

    def confirm(self, question: str) -> bool:
        """Ask a person whether to go on."""
        self.gap()
        return self.ask(f"{question} (y/n) ", "yn") == "y"

    def _errors(self, lines: Iterable[str]) -> None:
        text = "\n".join(_marked(each, sys.stderr) for each in hints.lines(lines, self.target))
        self._write(sys.stderr, harmless.coloured(text) + "\n")

    def _write(self, stream: TextIO, text: str) -> None:
        try:
            stream.write(text)
            stream.flush()
        except OSError as error:
            _discard(stream)
            if stream is sys.stdout:
                self.lost = error
                if self.stops:
                    raise


def _discard(stream: TextIO) -> None:
    """Send the rest to nowhere. Otherwise Python fails on the stream's buffer when it exits."""
    nowhere = os.open(os.devnull, os.O_WRONLY)
    os.dup2(nowhere, stream.fileno())
    os.close(nowhere)


def _answer(question: str) -> str:
    try:
        return input(harmless.plain(question))
    except EOFError:
        raise DeclinedError from None


def _marked(line: str, stream: TextIO) -> str:
    return _styled(line, stream) if line.lstrip().startswith(dangers.LABEL) else line


def _styled(text: str, stream: TextIO) -> str:
    colours = stream.isatty() and os.environ.get("TERM", "dumb") != "dumb" and not os.environ.get("NO_COLOR")
    return f"{_RED}{text}{_PLAIN}" if colours else text
