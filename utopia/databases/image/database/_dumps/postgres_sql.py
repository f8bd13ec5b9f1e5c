"""Fit SQL of another PostgreSQL to this one: its databases, owners, tablespaces and newer settings."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import BinaryIO

from ..engine import FailedError, check_whole, ends
from . import names
from .statements import PostgresScript, pattern

# psql succeeds if its input ends inside a transaction. This role exists only if the end was reached and committed.
END_ROLE = "utopia_end_of_dump"
_END = f"\n;\n\\set AUTOCOMMIT on\nRESET SESSION AUTHORIZATION; RESET ROLE; CREATE ROLE {END_ROLE};\n".encode()
_ONE, _ALL = b"-- PostgreSQL database dump", b"-- PostgreSQL database cluster dump"

_NAME = rb'(?:(?:"[^"]*")+|[\w$\x80-\xff]+)'
_NAMES = rb"%b(?:\s*,\s*%b)*" % (_NAME, _NAME)
_CONNECT = pattern(rb"""\\c(?:onnect)? (?:-reuse-previous=\w+ )?(?:"dbname='(.*)'"|"([^"]*)"|([^\s;]+))""")
_QUIT = pattern(rb"\\q(?:uit)?\b")
_SESSION = pattern(rb"\\(?!copy)|(?:RE)?SET\s|SELECT pg_catalog\.set_config|\Z")
_NO_CONTENT = pattern(rb"GRANT|REVOKE|COMMENT|(?:CREATE|DROP) EXTENSION|ALTER (?:SCHEMA|DEFAULT)")
_TABLE = pattern(rb"CREATE (?:UNLOGGED )?TABLE\s")
_EXTENSION = pattern(rb"CREATE EXTENSION (?:IF NOT EXISTS )?(%b)" % _NAME)
_DATABASE = pattern(rb"(?:ALTER|(?:COMMENT|(?:GRANT|REVOKE)\s[\w\s,]*?\w) ON) DATABASE (%b)" % _NAME)
_ROLE = pattern(rb"(CREATE|ALTER|DROP) (?:ROLE|USER) (?!MAPPING\s)(%b)" % _NAME)
_OWNER = pattern(
    rb"(?:ALTER\s.*\sOWNER TO|CREATE SCHEMA\s.*\S AUTHORIZATION|SET SESSION AUTHORIZATION) (%b|'[^']*')\s*\Z"
    rb"|ALTER DEFAULT PRIVILEGES FOR (?:ROLE|USER) (%b)" % (_NAME, _NAME)
)
_RENAME = pattern(rb"\sRENAME (?:\w+ )?owner TO\s")  # a column with that name
_GRANTEES = pattern(
    rb'(?:GRANT|REVOKE|ALTER DEFAULT PRIVILEGES)\s(?:[^"]|"[^"]*")*?\b(?:TO|FROM) (?:GROUP )?(%b)'
    rb"|CREATE POLICY %b ON %b(?:\.%b)? (?:AS \w+ )?(?:FOR \w+ )?TO (%b)" % (_NAMES, _NAME, _NAME, _NAME, _NAMES)
)
_PRESENT = pattern(rb"app|postgres|public|current_user|current_role|session_user|default|pg_.*")
_MAINTAIN = pattern(rb",MAINTAIN(?=[,\s])|(?<=\s)MAINTAIN,")  # a right since PostgreSQL 17
_LEFT_OUT = pattern(
    rb"(?:CREATE|DROP) DATABASE\s|UPDATE pg_catalog\.pg_database\s|SET (?:transaction_timeout|default_tablespace)\b"
    rb"|SELECT \* FROM pg_catalog\.pg_restore_\w+_stats\("
)


class PostgresSql:
    """Reads the dump once to check it. `is_whole`: it has the first and the last comment of pg_dump."""

    def __init__(self, dump: BinaryIO, databases: Collection[str], version: str) -> None:
        head, tail = ends(dump)
        self._is_cluster, self.is_whole = _ALL in head, _ALL in head or _ONE in head
        first = _ALL if self._is_cluster else _ONE
        check_whole(dump, [first], first + b" complete")
        if self.is_whole and tail.rfind(_ONE) > tail.rfind(_ONE + b" complete"):
            raise FailedError("the dump is cut off in its last database")
        self._script, self._version = PostgresScript(dump), int(version)
        self.extensions: set[str] = set()
        self._created: set[bytes] = set()
        self._grantees: set[bytes] = set()
        self._visited: set[bytes] = set()
        self._owners: set[bytes] = set()
        self._current = b""
        self._targets = names.targets(self._survey(), databases, "pg_dump -Fc")
        self._missing = {name for name in self._grantees if self._is_missing(name)}

    def roles(self) -> Iterator[bytes]:
        """Yield SQL for the missing roles that rights and policies name."""
        return (b'CREATE ROLE "%b";\n' % name.replace(b'"', b'""') for name in sorted(self._missing))

    def pieces(self) -> Iterator[bytes]:
        """Yield the input of psql."""
        self._current = b""
        yield from self._script.changed(self._changed)
        yield _END

    def notes(self) -> list[str]:
        """Return what a developer should know after the load."""
        found = {
            f"The user app owns what belonged to {names.listed(self._owners)}.": self._owners,
            f"Rights or policies name these roles, which get no login: {names.listed(self._missing)}.": self._missing,
            "The users and passwords of the other server are left out.": self._is_cluster,
        }
        return [*names.notes(self._targets), *(text for text, applies in found.items() if applies), *self._script.notes]

    def _survey(self) -> set[bytes]:
        """Note the names in the dump, and return the databases that it fills."""
        filled = set()
        for _, _, text in self._script:
            if self._connects(text) or (self._is_cluster and not self._current):
                continue
            if found := _EXTENSION.match(text):
                self.extensions.add(_plain(found[1]).decode(errors="replace"))
            elif found := _GRANTEES.match(text):
                self._grantees.update(map(_plain, pattern(_NAME).findall(found[1] or found[2])))
            elif _ROLE.match(text) or text[:2].upper() == b"DO":
                self._created.update(_plain(name) for verb, name in _ROLE.findall(text) if verb.upper() == b"CREATE")
            if (name := self._current or b"app") not in filled and self._fills(text):
                filled.add(name)
        return filled

    def _fills(self, text: bytes) -> bool:
        if not self._current:
            return bool(_TABLE.match(text))
        return not any(each.match(text) for each in (_SESSION, _NO_CONTENT, _DATABASE, _ROLE, _LEFT_OUT))

    def _connects(self, text: bytes) -> bool:
        if (found := _CONNECT.match(text)) and (name := b"".join(found.groups(b""))) != b"-":
            self._current = name
            self._visited.add(name)
        return bool(found)

    def _changed(self, text: bytes) -> bytes | None:
        if self._connects(text):
            return b"\\connect " + self._targets.get(self._current, b"app")
        if _QUIT.match(text):
            return _END + text
        if found := _DATABASE.match(text):
            if (name := _plain(found[1])) in self._visited - self._targets.keys():
                return None
            text = b'%b"%b"%b' % (text[: found.start(1)], self._targets.get(name, b"app"), text[found.end(1) :])
        elif _LEFT_OUT.match(text) or self._is_elsewhere(text):
            return None
        if self._version < 17 and _GRANTEES.match(text):
            text = _MAINTAIN.sub(b"", text)
        return self._owned(text)

    def _is_elsewhere(self, text: bytes) -> bool:
        """Return whether it is about the users of a whole server, or about an empty database such as template1."""
        if _ROLE.match(text):
            return self._is_cluster
        return (self._current not in self._targets if self._current else self._is_cluster) and not _SESSION.match(text)

    def _owned(self, text: bytes) -> bytes:
        if not (found := _OWNER.match(text)) or _RENAME.search(text):
            return text
        start, end = found.span(1 if found[1] else 2)
        if (name := _plain(text[start:end])) != b"postgres" and not self._is_missing(name):
            return text
        self._owners.add(name)
        return text[:start] + b"app" + text[end:]

    def _is_missing(self, role: bytes) -> bool:
        return role not in self._created and not _PRESENT.fullmatch(role)


def _plain(name: bytes) -> bytes:
    return name[1:-1].replace(b'""', b'"') if name[:1] in b"\"'" else name.lower()
