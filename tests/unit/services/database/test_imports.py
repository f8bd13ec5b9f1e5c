"""A dump is unpacked and fitted to our server, and its rows stay as they are."""

import bz2
import gzip
import io
import lzma
import shutil
import tarfile
import tracemalloc
import zipfile
from contextlib import nullcontext
from unittest import mock

import pytest

from services.database.engine import FailedError
from services.database.imports import postgres_archive, postgres_folder, postgres_order, unpacking
from services.database.imports.mariadb_sql import MariaDBSql
from services.database.imports.postgres_sql import PostgresSql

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
        ("postgres", "ALTER ROLE app IN DATABASE shop SET a = 1;", 'ALTER ROLE app IN DATABASE "app" SET a = 1;'),
        ("postgres", "ALTER ROLE r IN DATABASE shop SET a = 1;GRANT MAINTAIN ON t TO r;TABLE t;", "TABLE t;"),
        ("postgres", "COPY t FROM stdin;\n\\.\n;TABLE t;", "COPY t FROM stdin;\n\\.\nTABLE t;"),
        ("postgres", "TABLE t\n\\if true\nLIMIT 1\n\\endif\n;", None),
        ("postgres", "CREATE EXTENSION e SCHEMA s;", "CREATE SCHEMA IF NOT EXISTS s; CREATE EXTENSION e SCHEMA s;"),
        ("postgres", "CREATE SCHEMA s; CREATE EXTENSION e SCHEMA s; CREATE EXTENSION f WITH SCHEMA pg_catalog;", None),
        ("postgres", 'CREATE EVENT TRIGGER e ON a EXECUTE f();ALTER EVENT TRIGGER "e" DISABLE;TABLE t;', "TABLE t;"),
        ("mariadb", "CREATE DEFINER=`role` FUNCTION f() RETURN 1;", "CREATE  FUNCTION f() RETURN 1;"),
        ("mariadb", "UPDATE t SET definer = 'a' WHERE definer = b;", None),
        ("mariadb", 'USE "shop";DO NEXTVAL("shop"."s");', 'USE `app`;DO NEXTVAL(`app`."s");'),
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


@pytest.mark.parametrize(
    ("engine", "first", "last"),
    [
        ("postgres", "-- PostgreSQL database dump", "-- PostgreSQL database dump complete"),
        ("postgres", "-- PostgreSQL database cluster dump", "-- PostgreSQL database cluster dump complete"),
        ("mariadb", "-- MariaDB dump", "-- Dump completed"),
    ],
)
def test_only_its_own_comments_show_where_a_dump_ends(fitted, engine, first, last):
    whole = f"{first}\nSET a = '\n{last}\n{first}\n';\n{last}"
    for sql in (whole, whole + "\nSET a = 1;" * 500, f"SET a = '\n{first}\n';"):
        assert fitted(engine, sql) == sql
    for size in range(len(first), len(whole)):
        for before in ("", f"{whole}\n"):
            with pytest.raises(FailedError, match="cut off"):
                fitted(engine, before + whole[:size])


def test_only_the_first_drops_of_a_dump_are_left_out(fitted):
    first, rest = "-- PostgreSQL database dump\n", "CREATE TABLE t ();DROP TABLE t;-- PostgreSQL database dump complete"
    assert fitted("postgres", f"{first}ALTER TABLE t DROP CONSTRAINT c;DROP TABLE t;{rest}") == first + rest


@pytest.mark.parametrize(
    ("options", "sort", "expected"),
    [
        ("ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'en_US.UTF-8'", "", "write `sort: en`"),
        ("LC_COLLATE = 'sv_SE' LC_CTYPE = 'C'", "de", "write `sort: sv`"),
        ("LOCALE = 'German_Germany.1252'", "", "Write its language"),
        ("LOCALE = 'en_US.utf8'", "en", "in details"),
        ("LOCALE_PROVIDER = icu LOCALE = 'C' ICU_LOCALE = 'de-u-kn'", "de", "in details"),
        ("LOCALE = 'C'", "en", "changes"),
        ("ENCODING = 'WIN1252' LOCALE = 'C'", "", "bytes of WIN1252"),
        ("", "", "the dump names none"),
        ("LOCALE_PROVIDER = icu LOCALE = 'C' ICU_LOCALE = 'de-AT'", "de-AT", ""),
        ("LOCALE_PROVIDER = builtin LOCALE = 'en_US' BUILTIN_LOCALE = 'C.UTF-8'", "", ""),
        ("LC_COLLATE = 'C' LC_CTYPE = 'en_US'", "", ""),
    ],
)
def test_another_order_of_texts_is_named(options, sort, expected):
    note = postgres_order.note("app", options, sort)
    assert expected in note if expected else not note


def test_the_order_is_that_of_the_filled_database(received):
    sql = rb"""CREATE DATABASE "it's ""a" LOCALE = 'sv_SE'; CREATE DATABASE empty LOCALE = 'de_DE';
    \connect -reuse-previous=on "dbname='it\'s ""a'"
    CREATE TABLE t ();"""
    with received(sql) as dump:
        _name, order = READERS["postgres"](dump).notes("")
    assert "`sort: sv`" in order


@pytest.mark.parametrize(
    ("names", "error"),
    [(["../toc.dat", "a/other"], ""), (["a/toc.dat", "b/toc.dat"], "several"), (["a"], "no toc"), (["1.dat"], "1.dat")],
)
def test_a_tar_must_have_one_whole_folder(received, tmp_path, names, error):
    with tarfile.open(fileobj=(file := io.BytesIO()), mode="w") as archive:
        for name in names:
            archive.addfile(tarfile.TarInfo(name))
    with received(file.getvalue()) as dump, pytest.raises(FailedError, match=error) if error else nullcontext():
        assert postgres_folder.is_folder(dump)
        postgres_folder.unpack(dump, tmp_path / "dump")
    assert error or sorted(tmp_path.rglob("*")) == [tmp_path / "dump", tmp_path / "dump/toc.dat"]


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


@pytest.mark.parametrize("size", [514, 600, 1023, 1540, 2047])
def test_a_cut_tar_never_reaches_pg_restore(received, size):
    with tarfile.open(fileobj=(file := io.BytesIO()), mode="w") as archive:
        for member in map(tarfile.TarInfo, ("toc.dat", "1.dat")):
            member.size = 7
            archive.addfile(member, io.BytesIO(b"PGDMP\1\16"))
    with received(file.getvalue()[:size]) as dump, pytest.raises(FailedError, match="cut off"):
        next(postgres_archive.pieces(dump, "15"))


@pytest.mark.parametrize("head", [b"\1\21\0\4\10\1\1", b"\1\20\0\4\10\1\3"])
def test_an_unknown_archive_gets_a_way_out(received, head):
    with received(b"PGDMP" + head) as dump, pytest.raises(FailedError, match="pg_dump -Fp"):
        list(postgres_archive.pieces(dump, "15"))
