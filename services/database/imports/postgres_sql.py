"""Fit SQL of another PostgreSQL to this one: its databases, owners, tablespaces and newer settings."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import BinaryIO

from ..engine import FailedError, ends
from . import names, postgres_order
from .statements import PostgresScript, pattern

# psql succeeds if its input ends inside a transaction. Only a transaction's first statement has the time of its start.
_END = rb"""
\set AUTOCOMMIT on
SELECT pg_catalog.now() = pg_catalog.statement_timestamp() AS committed \gset
\echo end of the dump :committed
"""

_NAME = rb'(?:(?:"[^"]*")+|[\w$\x80-\xff]+)'
_NAMES = rb"%b(?:\s*,\s*%b)*" % (_NAME, _NAME)
_CONNECT = pattern(rb"""\\c(?:onnect)? (?:-reuse-previous=\w+ )?(?:"dbname='(.*)'"|"([^"]*)"|([^\s;]+))""")
_QUIT = pattern(rb"\\q(?:uit)?\b")
_SESSION = pattern(rb"\\(?!copy)|(?:RE)?SET\s|SELECT pg_catalog\.set_config|\Z")
_NO_CONTENT = pattern(rb"GRANT|REVOKE|COMMENT|(?:CREATE|DROP) EXTENSION|ALTER (?:SCHEMA|DEFAULT)")
_TABLE = pattern(rb"CREATE (?:UNLOGGED )?TABLE\s")
_EXTENSION = pattern(rb"CREATE EXTENSION (?:IF NOT EXISTS )?(%b)(?:\s.*?\bSCHEMA (%b))?" % (_NAME, _NAME))
_SCHEMA = pattern(rb"CREATE SCHEMA (?:IF NOT EXISTS )?(%b)" % _NAME)
_PUBLIC = pattern(rb'CREATE SCHEMA (?:public|(?-i:"public"))\s*')  # of `pg_dump --schema`
_OWN_SCHEMA = pattern(rb"(?-i:public|information_schema|pg_.*)")
_EVENT_TRIGGER = pattern(rb"(CREATE|ALTER|DROP|COMMENT ON) EVENT TRIGGER (%b)" % _NAME)
_ENCODING = pattern(rb"SET client_encoding\b")
_NEW_DATABASE = pattern(rb"CREATE DATABASE (%b)(.*)" % _NAME)
_SETTING = pattern(rb"ALTER (?:ROLE (%b) IN )?DATABASE (%b) SET (%b)" % (_NAME, _NAME, _NAME))
# `pg_dump --clean` starts with these. They fail in an empty database, and psql goes on.
_CLEANING = pattern(
    rb"DROP\s(?!.*\sCASCADE\s*\Z)|ALTER (?:FOREIGN )?TABLE\s.*\sDROP\s|SELECT pg_catalog\.lo_unlink"
    rb"|CREATE OR REPLACE VIEW\s.*\sAS SELECT NULL::"
)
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
_MAPPING = pattern(rb"CREATE USER MAPPING FOR (?!USER\s)(%b)" % _NAME)
_PRESENT = pattern(rb"app|postgres|public|current_user|current_role|session_user|default|pg_.*")
_MAINTAIN = pattern(rb",MAINTAIN(?=[,\s])|(?<=\s)MAINTAIN,")  # a right since PostgreSQL 17
_ONLY_MAINTAIN = pattern(rb"(?:ALTER DEFAULT PRIVILEGES\s.*)?(?:GRANT|REVOKE) MAINTAIN ON\s")
_LEFT_OUT = pattern(
    rb"(?:CREATE|DROP) DATABASE\s|UPDATE pg_catalog\.pg_database\s|SET (?:transaction_timeout|default_tablespace)\b"
    rb"|SELECT \* FROM pg_catalog\.pg_restore_\w+_stats\("
)


class PostgresSql:
    """Reads the dump once to check it. `is_whole`: it has the first and the last comment of pg_dump."""

    def __init__(self, dump: BinaryIO, databases: Collection[str], version: str) -> None:
        self._script, self._version = PostgresScript(dump), int(version)
        self.extensions: set[str] = set()
        self._created: set[bytes] = set()
        self._grantees: set[bytes] = set()
        self._visited: set[bytes] = set()
        self._owners: set[bytes] = set()
        self._triggers: set[bytes] = set()
        self._schemas: set[tuple[bytes, bytes]] = set()  # with their databases
        self._homes: set[tuple[bytes, bytes]] = set()  # the schemas of extensions
        self._options: dict[bytes, bytes] = {}  # of CREATE DATABASE
        self._lost_settings: set[bytes] = set()
        self._encoding = b""
        self._is_cleaning = self._follows_copy = False
        self._current = b""
        self._filled = self._survey()
        self._targets = names.targets(self._filled, databases, "pg_dump -Fc")
        self._missing = {name for name in self._grantees if self._is_missing(name)}
        self.is_whole = bool(self._script.header)

    def describe(self, database: BinaryIO) -> None:
        """Read the SQL for the database of an archive, which pg_restore does not run."""
        for _, _, text in PostgresScript(database):
            if found := _NEW_DATABASE.match(text):
                self._options[b"app"] = found[2]
            elif found := _SETTING.match(text):
                self._lost_settings.add(_plain(found[3]))

    def preparation(self, *, for_archive: bool) -> Iterator[bytes]:
        """Yield SQL for the roles and schemas that the dump names, but does not create."""
        yield self._encoding
        yield from (b"CREATE ROLE %b;\n" % _quoted(name) for name in sorted(self._missing))
        for database, schemas in self._searched().items():
            path = b", ".join(map(_quoted, schemas))
            yield b'ALTER DATABASE "%b" SET search_path TO "$user", public, %b;\n' % (database, path)
        if for_archive:
            yield from (b"CREATE SCHEMA %b;\n" % _quoted(name) for _, name in self._homes - self._schemas)

    def pieces(self) -> Iterator[bytes]:
        """Yield the input of psql."""
        self._current, self._is_cleaning = b"", self.is_whole
        yield from self._script.changed(self._changed)
        yield (b"\n;" if self._script.is_open else b"") + _END

    def notes(self, sort: str) -> list[str]:
        """Return what a developer should know after the load."""
        found = {
            "The user app owns what belonged to {}.": self._owners,
            "Rights or policies name these roles, which get no login: {}.": self._missing,
            "These event triggers are left out, because only a superuser may own one: {}.": self._triggers,
            "These settings of the other database are left out: {}. ALTER DATABASE sets them.": self._lost_settings,
            "These schemas of extensions are added, also to the search path: {}.": {
                name for schemas in self._searched().values() for name in schemas
            },
        }
        return [
            *names.notes(self._targets),
            *(text.format(names.listed(each)) for text, each in found.items() if each),
            *(["The users and passwords of the other server are left out."] if self._is_cluster else []),
            *self._script.notes,
            *filter(None, (self._order(name, sort) for name in sorted(self._filled))),
        ]

    @property
    def _is_cluster(self) -> bool:
        return self._script.header == PostgresScript.CLUSTER

    def _order(self, database: bytes, sort: str) -> str:
        options = self._options.get(database, b"").decode(errors="replace")
        return postgres_order.note(self._targets[database].decode(), options, sort) if options or self.is_whole else ""

    def _searched(self) -> dict[bytes, list[bytes]]:
        """Return the schemas that a provider has put into the search path of each database.

        Without that, a query finds no function of their extensions, and compares citext like any text.
        """
        found: dict[bytes, list[bytes]] = {}
        for database, name in sorted(self._homes):
            target = self._targets.get(database or b"app")
            if target and (name == b"heroku_ext" or (database, name) not in self._schemas):
                found.setdefault(target, []).append(name)
        return found

    def _survey(self) -> set[bytes]:
        """Note the names in the dump, and return the databases that it fills."""
        filled = set()
        for _, _, text in self._script:
            if found := _NEW_DATABASE.match(text):
                self._options[_plain(found[1])] = found[2]
            if self._connects(text) or (self._is_cluster and not self._current):
                continue
            self._note_names(text)
            if (name := self._current or b"app") not in filled and self._fills(text):
                filled.add(name)
        return filled

    def _note_names(self, text: bytes) -> None:
        if found := _EXTENSION.match(text):
            self.extensions.add(_plain(found[1]).decode(errors="replace"))
            if found[2] and not _OWN_SCHEMA.fullmatch(_plain(found[2])):
                self._homes.add((self._current, _plain(found[2])))
        elif found := _SCHEMA.match(text):
            self._schemas.add((self._current, _plain(found[1])))
        elif (found := _EVENT_TRIGGER.match(text)) and found[1].upper() == b"CREATE":
            self._triggers.add(_plain(found[2]))
        elif _ENCODING.match(text):
            self._encoding = text + b";\n"
        elif found := _GRANTEES.match(text) or _MAPPING.match(text):
            self._grantees.update(map(_plain, pattern(_NAME).findall(found[1] or found[2])))
        elif _ROLE.match(text) or text[:2].upper() == b"DO":
            self._created.update(_plain(name) for verb, name in _ROLE.findall(text) if verb.upper() == b"CREATE")
            self._schemas.update((self._current, _plain(name)) for name in _SCHEMA.findall(text))

    def _fills(self, text: bytes) -> bool:
        if not self._current:
            return bool(_TABLE.match(text))
        return not any(each.match(text) for each in (_SESSION, _NO_CONTENT, _DATABASE, _ROLE, _LEFT_OUT))

    def _connects(self, text: bytes) -> bool:
        if (found := _CONNECT.match(text)) and (name := b"".join(found.groups(b""))) != b"-":
            self._current = pattern(rb'[\\"](.)').sub(rb"\1", name) if found[1] else name
            self._visited.add(self._current)
        return bool(found)

    def _changed(self, text: bytes) -> bytes | None:
        if self._connects(text):
            return b"\\connect " + self._targets.get(self._current, b"app")
        if _QUIT.match(text):
            return _END + text
        if (found := _SETTING.match(text)) and found[1] and (self._is_cluster or self._is_missing(_plain(found[1]))):
            self._lost_settings.add(_plain(found[3]))
            return None
        if found := found or _DATABASE.match(text):
            start, end = found.span(2 if found.re is _SETTING else 1)
            if (name := _plain(text[start:end])) in self._visited - self._targets.keys():
                return None
            return self._owned(b'%b"%b"%b' % (text[:start], self._targets.get(name, b"app"), text[end:]))
        return None if self._is_left_out(text) else self._fitted(text)

    def _is_left_out(self, text: bytes) -> bool:
        if self._is_cleaning and not _SESSION.match(text):
            self._is_cleaning = bool(_CLEANING.match(text))
            if self._is_cleaning:
                return True
        if (found := _EVENT_TRIGGER.match(text)) and _plain(found[2]) in self._triggers:
            return True
        if self._version < 17 and _ONLY_MAINTAIN.match(text):
            return True
        if not text:  # after a COPY, psql may ignore all that follows an empty statement
            return self._follows_copy
        return bool(_LEFT_OUT.match(text)) or self._is_elsewhere(text)

    def _fitted(self, text: bytes) -> bytes:
        if not text.startswith(b"\\"):
            self._follows_copy = text[:4].upper() == b"COPY"
        if _PUBLIC.fullmatch(text):  # IF NOT EXISTS would need a right that the schema's owner lacks
            return b"DO $$BEGIN IF to_regnamespace('public') IS NULL THEN CREATE SCHEMA public; END IF; END$$"
        if (found := _EXTENSION.match(text)) and found[2]:
            is_missing = (self._current, _plain(found[2])) in self._homes - self._schemas
            return b"CREATE SCHEMA IF NOT EXISTS %b; %b" % (found[2], text) if is_missing else text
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


def check_end(output: BinaryIO) -> None:
    """Raise FailedError unless this output of psql shows that all pieces have run, and are committed."""
    _, reached, committed = ends(output)[1].rpartition(b"end of the dump ")
    if not reached:
        raise FailedError("psql has stopped before the end of the dump, without an error: check its backslash commands")
    if committed != b"t\n":
        raise FailedError("the dump is cut off: it ends inside a transaction, without COMMIT")


def _quoted(name: bytes) -> bytes:
    return b'"%b"' % name.replace(b'"', b'""')


def _plain(name: bytes) -> bytes:
    return name[1:-1].replace(b'""', b'"') if name[:1] in b"\"'" else name.lower()
