"""Fit SQL of another MariaDB or of MySQL to this server: its databases, users, replication and collations."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from typing import BinaryIO

from ..engine import ends
from . import names
from .statements import MariaDBScript, pattern

# The client succeeds if its input ends inside a transaction. Then its output does not end with this line.
COMMITTED = b"end of the dump\t0\n"
_END = b"SELECT 'end of the dump', @@in_transaction LIMIT 1"  # the limit overrides sql_select_limit
_SYSTEM = {b"mysql", b"sys", b"performance_schema", b"information_schema"}
_COLLATIONS = {
    b"utf8mb4_0900_bin": b"utf8mb4_nopad_bin",
    **{b"utf8mb4_0900_" + each: b"utf8mb4_uca1400_nopad_" + each for each in (b"ai_ci", b"as_ci", b"as_cs")},
}

_NAME = rb"(?:(?:`[^`]*`)+|[\w$\x80-\xff]+)"
_DATABASE_NAME = rb'(?:%b|"[^"]*")' % _NAME  # also with ANSI_QUOTES
_QUOTES = b'`"'
_TEXT = rb"""'[^'\\]*(?:\\.[^'\\]*)*'?|"[^"\\]*(?:\\.[^"\\]*)*"?"""
_CODE = rb"(?:/\*M?!\d*\s*)?"
_USE = pattern(rb"USE\b\s*(%b)" % _DATABASE_NAME)
_SOURCE = re.compile(rb"^-- Host: .* Database: (\S+)", re.MULTILINE)
_SESSION = pattern(_CODE + rb"(?:SET|DELIMITER|COMMIT)\b")
_TABLE = pattern(rb"CREATE (?:OR REPLACE )?TABLE\b")
_ROWS = pattern(rb"(?:INSERT|REPLACE)\b.{0,999}?\bVALUES\b")
_DATABASE = pattern(
    rb"(?:CREATE(?: OR REPLACE)?|ALTER) (?:DATABASE|SCHEMA) (?:%bIF NOT EXISTS\s*(?:\*/\s*)?)?"
    rb"(?!(?:DEFAULT|CHARACTER|CHARSET|COLLATE)\b)(%b)" % (_CODE, _DATABASE_NAME)
)
_OPTION = pattern(rb"(?:CHARACTER SET|CHARSET|COLLATE)[\s=]+['`]?\w+['`]?")
_OF_SERVER = pattern(
    _CODE + rb"(?:SET (?:@@GLOBAL\.|GLOBAL\s|(?:@@(?:SESSION\.)?)?SQL_LOG_BIN\b)|CHANGE (?:MASTER|REPLICATION)\s"
    rb"|(?:START|STOP) (?:SLAVE|REPLICA)|(?:CREATE|ALTER|DROP) (?:USER|ROLE)\b|GRANT\s|REVOKE\s|FLUSH\s)"
)
_LOCK = pattern(rb"(?:UN)?LOCK TABLES?\b")
_DROP = pattern(_CODE + rb"DROP (?:DATABASE|SCHEMA)\b")
# A name before a dot may be a table or an alias. It is a database only after these words, or before two dots.
_PARTS = pattern(
    rb"(?P<definer>\bDEFINER\s*=\s*(?:%(database)b|'[^']*')"  # a role has no host
    rb"(?:@(?:'[^']*'|[\w.]+|%(database)b)|(?=\s*\*/\s*/\*|\s+(?:SQL|VIEW|TRIGGER|EVENT|FUNCTION|PROCEDURE)\b)))"
    rb"|COLLATE[\s=]+['`](?P<collation>utf8mb4_0900\w+)['`]|(?:EXTRACT|TRIM)\s*\(\s*\w+ FROM"
    rb"|(?P<lead>\b(?:FROM|JOIN|INTO|(?<!KEY\s)UPDATE|TABLES?|EXISTS|REFERENCES|VIEW|CALL|TRIGGER|FUNCTION|PROCEDURE"
    rb"|NEXTVAL|(?:INSERT|UPDATE|DELETE) ON)[\s(]+)(?P<first>%(database)b)(?=\.)"
    rb"|(?P<second>%(name)b)(?=\.%(name)b[.(])|%(name)b|%(text)b|(?:--(?=\s)|#)[^\n]*|/\*(?!M?!).*?\*/"
    % {b"name": _NAME, b"database": _DATABASE_NAME, b"text": _TEXT}
)


class MariaDBSql:
    """Reads the dump once to check it. `is_whole`: it has the first and the last comment of mariadb-dump."""

    def __init__(self, dump: BinaryIO, databases: Collection[str]) -> None:
        self._script = MariaDBScript(dump)
        self._current = b""
        self._visited: set[bytes] = set()
        self._targets = names.targets(self._filled(), databases, "mariadb-dump")
        self.is_whole = bool(self._script.header)
        if not self._visited and (source := _SOURCE.search(ends(dump)[0])):  # its triggers may name it
            self._targets[source[1]] = b"app"
        self._notes = set(names.notes(self._targets))

    def pieces(self) -> Iterator[bytes]:
        """Yield the input of the client."""
        self._current = b""
        yield from self._script.changed(self._changed)
        yield b"\n" + (self._script.delimiter if self._script.is_open else b"") + _END

    def notes(self) -> list[str]:
        """Return what a developer should know after the load."""
        return [*sorted(self._notes), *self._script.notes]

    def _filled(self) -> set[bytes]:
        found = set()
        for _, _, text in self._script:
            if self._uses(text) or not text:
                continue
            if not self._current:
                found |= {b"app"} if _TABLE.match(text) else set()
            elif not any(each.match(text) for each in (_SESSION, _DATABASE, _DROP, _OF_SERVER)):
                found.add(self._current)
        return found - _SYSTEM

    def _uses(self, text: bytes) -> bool:
        if found := _USE.match(text):
            self._current = found[1].strip(_QUOTES)
            self._visited.add(self._current)
        return bool(found)

    def _changed(self, text: bytes) -> bytes | None:
        if self._uses(text):
            ending = self._script.delimiter + b"\n" if text.endswith(b"\n") else b""  # --binary-mode needs it
            return b"USE `%b`%b" % (self._targets.get(self._current, b"app"), ending)
        if found := _DATABASE.match(text):
            return self._altered(found[1].strip(_QUOTES), b" ".join(_OPTION.findall(text, found.end())))
        if _OF_SERVER.match(text) or (self._current in _SYSTEM and not _SESSION.match(text)):
            self._notes.add("The users, rights and replication settings of the other server are left out.")
            return None
        if _DROP.match(text):
            return None
        if _LOCK.match(text):  # dumps forget to lock a table's sequences, and no other client is connected
            return b"COMMIT"
        end = rows.end() if (rows := _ROWS.match(text)) else len(text)
        return _PARTS.sub(self._part, text[:end]) + text[end:]

    def _altered(self, name: bytes, options: bytes) -> bytes | None:
        """Keep the character set of a database, because its tables may name none."""
        if not options or name in self._visited - self._targets.keys():
            return None
        return b"ALTER DATABASE `%b` %b" % (self._targets.get(name, b"app"), _PARTS.sub(self._part, options))

    def _part(self, found: re.Match[bytes]) -> bytes:
        if found["definer"]:
            return b""
        if (name := found["first"] or found["second"]) and (new := self._targets.get(name.strip(_QUOTES))):
            return b"%b`%b`" % (found["lead"] or b"", new)
        if not (new := _COLLATIONS.get(old := found["collation"] or found[0])):
            return found[0]
        self._notes.add(f"MySQL's collation {old.decode()} became {new.decode()}.")
        return b"COLLATE " + new if found["collation"] else new
