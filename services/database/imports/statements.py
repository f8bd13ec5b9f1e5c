"""Split SQL as the clients do, so that no change touches a row or a text that only looks like a statement.

The file is mapped and each repetition of a pattern is bounded, so memory does not grow with the dump.
"""

from __future__ import annotations

import codecs
import mmap
import re
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from typing import BinaryIO, ClassVar, NamedTuple

from ..engine import FailedError

_PIECE = 1 << 20
_HEAD = 4096  # bytes in which a dump has its first comment
_INSIDE = {quote: re.compile(rb"(?:[^%b\\]+|\\.|%b%b){0,999}" % ((quote,) * 3), re.DOTALL) for quote in (b"'", b'"')}


def pattern(text: bytes) -> re.Pattern[bytes]:
    """Compile a pattern for SQL, in which a space stands for any white space."""
    return re.compile(text.replace(b" ", rb"\s+"), re.IGNORECASE | re.DOTALL)


class Statement(NamedTuple):
    """`text`: its first MiB, without the delimiter. `end` is after the delimiter, and after the rows of a COPY."""

    start: int
    end: int
    text: bytes


class Script(ABC):
    """A file of SQL. After a pass, `is_open` says that its last statement has no delimiter.

    `header` is the comment with which a program has started the dump, or is empty for other SQL.
    """

    _FRAMES: ClassVar[dict[bytes, bytes]]  # the first comment of each program, and its last one
    _GAP: ClassVar[re.Pattern[bytes]]  # white space, or the start of a comment
    _LINE: ClassVar[re.Pattern[bytes]]  # a command of the client, which needs no delimiter
    _marks: re.Pattern[bytes]  # the `end` of a statement, or the start of something in which it cannot end

    def __init__(self, file: BinaryIO) -> None:
        self._data = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)
        if self._data[:2] in (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE):
            raise FailedError("the dump is in UTF-16, as after `>` in PowerShell: let its program write the file")
        self._first = 3 if self._data[:3] == codecs.BOM_UTF8 else 0
        self.is_open = False
        self.header = b""
        self._awaited: set[bytes] = set()

    def __iter__(self) -> Iterator[Statement]:
        """Yield the statements. Raise FailedError if the file ends inside a text, a comment, rows or a dump."""
        self._reset()
        at = self._first
        while at < len(self._data):
            if gap := self._GAP.match(self._data, at):
                at = gap.end() if gap[0].isspace() else self._after(gap[0], gap.end())
                continue
            stop, end = self._ends(at)
            text = self._data[at : min(stop, at + _PIECE)]
            end = self._follow(text, end)
            yield Statement(at, end, text)
            at = end
        if self._awaited:  # clients would load that part
            raise FailedError(f"the dump is cut off: its end lacks `{min(self._awaited).decode()}`")

    @property
    def notes(self) -> list[str]:
        """Return a doubt about the end of the file. People leave out that semicolon, too."""
        return ["The last statement has no semicolon. Check that the file is not cut off."] if self.is_open else []

    def changed(self, change: Callable[[bytes], bytes | None]) -> Iterator[bytes]:
        """Yield the file with other texts. None leaves a statement out, but not its lines: errors have numbers."""
        at = self._first
        for start, end, text in self:
            if (new := change(text)) == text:
                continue
            yield from self._pieces(at, start)
            if new is None:
                yield from (b"\n" * piece.count(b"\n") for piece in self._pieces(start, end))
            else:
                yield new
            at = end if new is None else start + len(text)
        yield from self._pieces(at, len(self._data))

    @abstractmethod
    def _reset(self) -> None:
        """Return to the settings with which the client starts."""

    @abstractmethod
    def _follow(self, text: bytes, end: int) -> int:
        """Note how a statement changes the reading of later ones, and return where they start."""

    @abstractmethod
    def _after(self, mark: bytes, at: int) -> int:
        """Return the end of the text, name or comment that this mark has opened."""

    def _ends(self, at: int) -> tuple[int, int]:
        if line := self._LINE.match(self._data, at):
            return line.end(), line.end()
        while mark := self._marks.search(self._data, at):
            if mark["end"]:
                return mark.span()
            at = self._after(mark[0], mark.end())
        self.is_open = True
        return len(self._data), len(self._data)

    def _after_line(self, at: int) -> int:
        comment = self._data[at - 2 : at + 50]
        for first, last in self._FRAMES.items():
            if comment.startswith(last):
                self._awaited.discard(last)
            elif comment.startswith(first) and (self.header or at < _HEAD):
                self.header = self.header or first
                self._awaited.add(last)
        return self._data.find(b"\n", at) + 1 or len(self._data)

    def _after_next(self, closing: bytes, at: int) -> int:
        if (found := self._data.find(closing, at)) < 0:
            raise self._cut(closing, at)
        return found + len(closing)

    def _after_escaped(self, quote: bytes, start: int) -> int:
        at = start
        while (part := _INSIDE[quote].match(self._data, at)) and part.end() > at:
            at = part.end()
        if self._data[at : at + 1] != quote:
            raise self._cut(quote, start)
        return at + 1

    def _cut(self, closing: bytes, at: int) -> FailedError:
        line = 1 + sum(piece.count(b"\n") for piece in self._pieces(0, at))
        lacking = closing.decode(errors="replace")
        return FailedError(f"the dump is cut off, or is no SQL of this server: line {line} has no closing {lacking}")

    def _pieces(self, start: int, end: int) -> Iterator[bytes]:
        return (self._data[at : min(at + _PIECE, end)] for at in range(start, end, _PIECE))


class PostgresScript(Script):
    """Reads like psql."""

    CLUSTER = b"-- PostgreSQL database cluster dump"
    _FRAMES: ClassVar = {first: first + b" complete" for first in (b"-- PostgreSQL database dump", CLUSTER)}
    _GAP = pattern(rb"\s{1,999}|--|/\*")
    _LINE = pattern(rb"\\[^\r\n]*")
    _marks = pattern(
        rb"""(?P<end>;|\\[a-z][^\r\n]*)|['"]|--|/\*|(?<![\w$\x80-\xff])(?:E'|\$(?!\d)[\w\x80-\xff]{0,63}\$)"""
    )
    _COPY = pattern(rb"\\?COPY\s.*\bFROM stdin\b")
    _LAST_ROW = pattern(rb"\n\\\.(?=\r?\n|\Z)")
    _NESTING = pattern(rb"/\*|\*/")
    _STANDARD = pattern(rb"SET standard_conforming_strings\W+(?:TO\W+)?(\w+)")

    def _reset(self) -> None:
        self._escapes = False

    def _follow(self, text: bytes, end: int) -> int:
        if standard := self._STANDARD.match(text):
            self._escapes = standard[1].lower() in (b"off", b"false")
        if not self._COPY.match(text):
            return end
        if not (last := self._LAST_ROW.search(self._data, end)):
            raise self._cut(b"\\.", end)
        return last.end()

    def _after(self, mark: bytes, at: int) -> int:
        if mark.upper() == b"E'" or (mark == b"'" and self._escapes):
            return self._after_escaped(b"'", at)
        if mark != b"/*":
            return self._after_line(at) if mark == b"--" else self._after_next(mark, at)
        depth = 1
        for each in self._NESTING.finditer(self._data, at):
            if not (depth := depth + (1 if each[0] == mark else -1)):
                return each.end()
        raise self._cut(b"*/", at)


class MariaDBScript(Script):
    """Reads like the client `mariadb`. A comment with an exclamation mark is code, unless no version can run it."""

    _FRAMES: ClassVar = dict.fromkeys((b"-- MariaDB dump", b"-- MySQL dump"), b"-- Dump completed")
    _COMMENT = rb"--(?=\s)|#|/\*(?!M?!(?!999999))"
    _GAP = pattern(rb"\s{1,999}|--|" + _COMMENT)
    _LINE = pattern(rb"DELIMITER \S+|USE [^\s;]+[^\S\n]*\n")
    _MODE = pattern(rb"(?:/\*!\d+ )?SET\s.*\bsql_mode\s*=")

    def _reset(self) -> None:
        self._escapes = True
        self._delimit(b";")

    def _delimit(self, delimiter: bytes) -> None:
        self.delimiter = delimiter
        self._marks = pattern(rb"""(?P<end>%b)|['"`]|%b""" % (re.escape(delimiter), self._COMMENT))

    def _follow(self, text: bytes, end: int) -> int:
        if text[:9].upper() == b"DELIMITER":
            self._delimit(text.split()[-1])
        elif self._MODE.match(text):
            self._escapes = b"NO_BACKSLASH_ESCAPES" not in text.upper()
        return end

    def _after(self, mark: bytes, at: int) -> int:
        if mark in _INSIDE and self._escapes:
            return self._after_escaped(mark, at)
        return self._after_line(at) if mark in (b"--", b"#") else self._after_next(b"*/" if mark == b"/*" else mark, at)
