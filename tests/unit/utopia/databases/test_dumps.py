"""A dump is unpacked and fitted to our server, and its rows stay as they are."""

import bz2
import gzip
import io
import lzma
import shutil
import tracemalloc
import zipfile
from unittest import mock

import pytest

from utopia.databases.image.database._dumps import postgres_archive, unpacking
from utopia.databases.image.database._dumps.mariadb_sql import MariaDBSql
from utopia.databases.image.database._dumps.postgres_sql import PostgresSql
from utopia.databases.image.database.engine import FailedError

READERS = {
    "postgres": lambda dump: PostgresSql(dump, ["app", "queue"], "15"),
    "mariadb": lambda dump: MariaDBSql(dump, ["app", "queue"]),
}


@pytest.fixture
def received(tmp_path):
    return lambda content: unpacking.received(io.BytesIO(content), tmp_path)


@pytest.fixture
def fitted(received):
    def fit(engine, sql):
        with received(sql.encode()) as dump:
            *pieces, _end = READERS[engine](dump).pieces()
        return b"".join(pieces).decode()

    return fit


def zipped(*contents):
    with zipfile.ZipFile(file := io.BytesIO(), "w") as archive:
        for number, content in enumerate(contents):
            archive.writestr(str(number), content)
    return file.getvalue()


@pytest.mark.parametrize("pack", [gzip.compress, bz2.compress, lzma.compress, zipped])
def test_only_a_whole_file_is_unpacked(received, pack):
    with received(packed := pack(b"SELECT 1;")) as dump:
        assert dump.read() == b"SELECT 1;"
    for wrong in (pack(b""), *(packed[:size] for size in range(6, len(packed)))):
        with pytest.raises(FailedError), received(wrong):
            pass


def test_no_file_of_several_is_guessed(received):
    with pytest.raises(FailedError, match="2 files"), received(zipped(b"a", b"b")):
        pass


def test_a_dump_does_not_fill_the_disk(received, monkeypatch):
    monkeypatch.setattr(shutil, "disk_usage", lambda _: mock.Mock(free=1 << 20))
    with pytest.raises(FailedError, match="no space"), received(b"SELECT 1;"):
        pass


@pytest.mark.parametrize(
    ("engine", "opening", "closing"),
    [
        ("postgres", "COPY t (a) FROM stdin;\nit's\n\\\\.", "\\.\n"),
        ("postgres", "\\copy t from stdin", "\\.\r\n"),
        ("postgres", "SELECT 'it''s", "\\';"),
        ("postgres", "SELECT E'it''s \\'", "';"),
        ("postgres", "SET standard_conforming_strings = off; SELECT '\\'", "';"),
        ("postgres", "SELECT a$b$, $x$ $$", "$x$;"),
        ("postgres", 'SELECT "', '";'),
        ("postgres", "-- it's\n/* /* */", "*/"),
        ("mariadb", "INSERT INTO t VALUES ('\\'", "\\\\');"),
        ("mariadb", "CREATE TABLE t (a int) # it's\nCOMMENT '", "';"),
        ("mariadb", 'SELECT 1--1, "', '";'),
        ("mariadb", "SET sql_mode='NO_BACKSLASH_ESCAPES'; INSERT INTO t VALUES ('\\', '", "');"),
        ("mariadb", "DELIMITER ;;\nCREATE PROCEDURE p() BEGIN DO 1; FLUSH TABLES; DO '", "'; END;;\nDELIMITER ;\n"),
        ("mariadb", "/*M!999999\\- enable the sandbox mode */\n/*", "*/"),
    ],
)
def test_texts_stay_and_must_end(fitted, engine, opening, closing):
    start = f"{opening}\n;\nDROP DATABASE x;\nUSE x;\n\\connect x\nutf8mb4_0900_ai_ci DEFINER=a@b OWNER TO x;\n"
    assert fitted(engine, f"{start}{closing}DROP DATABASE x;") == start + closing
    with pytest.raises(FailedError, match="cut off"):
        fitted(engine, start)


@pytest.mark.parametrize(
    ("engine", "sql", "expected"),
    [
        ("postgres", '\ufeffalter table t owner to "My ""own";', "alter table t owner to app;"),
        ("postgres", "ALTER TABLE t OWNER TO postgres;", "ALTER TABLE t OWNER TO app;"),
        ("postgres", "CREATE ROLE r; ALTER TABLE t OWNER TO r;", None),
        ("postgres", "ALTER TABLE t RENAME COLUMN owner TO keeper; ALTER TABLE u RENAME owner TO keeper;", None),
        ("postgres", "ALTER TABLE t RENAME CONSTRAINT owner TO keeper;", None),
        ("postgres", "SET\ntransaction_timeout = 0;\nSELECT 1;", "\n\nSELECT 1;"),
        ("postgres", "GRANT SELECT,MAINTAIN ON t TO r;", "GRANT SELECT ON t TO r;"),
        ("postgres", "\\c shop\nTABLE t;\n\\c queue\nTABLE t;", "\\connect app\nTABLE t;\n\\connect queue\nTABLE t;"),
        ("postgres", "ALTER DATABASE shop SET search_path TO s;", 'ALTER DATABASE "app" SET search_path TO s;'),
        ("mariadb", "CREATE DATABASE shop CHARSET latin1;", "ALTER DATABASE `app` CHARSET latin1;"),
        ("mariadb", "use shop\nSELECT shop.a FROM shop.shop;", "USE `app`;\nSELECT shop.a FROM `app`.shop;"),
        ("mariadb", "USE shop; DO EXTRACT(DAY FROM shop.a);", "USE `app`; DO EXTRACT(DAY FROM shop.a);"),
        ("mariadb", "USE mysql;DROP TABLE user;USE queue;DO 1;", "USE `app`;USE `queue`;DO 1;"),
        ("mariadb", "CREATE DEFINER='a'@'%' VIEW v AS SELECT 1;", "CREATE  VIEW v AS SELECT 1;"),
        ("mariadb", "SET NAMES utf8mb4 COLLATE 'utf8mb4_0900_bin';", "SET NAMES utf8mb4 COLLATE utf8mb4_nopad_bin;"),
        ("mariadb", "UPDATE t SET a = 'utf8mb4_0900_bin';", None),
    ],
)
def test_statements(fitted, engine, sql, expected):
    assert fitted(engine, sql) == (expected or sql)


@pytest.mark.parametrize(("engine", "use"), [("postgres", "\\connect"), ("mariadb", "USE")])
@pytest.mark.parametrize("first", ["", "app", "blog"])
def test_two_databases_are_never_merged(fitted, engine, use, first):
    with pytest.raises(FailedError, match=rf"several databases \({first or 'app'}, shop\)"):
        fitted(engine, f"{first and use} {first}\nCREATE TABLE a (a int);\n{use} shop\nCREATE TABLE b (a int);")


@pytest.mark.parametrize("engine", READERS)
def test_a_long_row_needs_little_memory(received, engine):
    with received(b"INSERT INTO t VALUES (E'" + b"some more text\\n" * (1 << 20) + b"');") as dump:
        tracemalloc.start()
        try:
            assert sum(map(len, READERS[engine](dump).pieces())) > 16 << 20
            assert tracemalloc.get_traced_memory()[1] < 8 << 20
        finally:
            tracemalloc.stop()


@pytest.mark.parametrize("head", [b"\1\21\0\4\10\1\1", b"\1\20\0\4\10\1\3"])
def test_an_unknown_archive_gets_a_way_out(received, head):
    with received(b"PGDMP" + head) as dump, pytest.raises(FailedError, match="pg_dump -Fp"):
        list(postgres_archive.pieces(dump, "15"))
