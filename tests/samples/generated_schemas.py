"""Seeded SQL for a database `shop`, with names and rows that look like the parts of a dump."""

from __future__ import annotations

from random import Random

WORDS = "('apple'), ('Zebra'), ('Émile'), ('banana'), ('Äpfel'), ('a b'), ('ab'), ('_z')"
_NAMES = ("t", "shop", "app", "owner", "stdin", "Odd; name", "it's", 'a"b', "a`b", "ü", "values", "a -- b", "$x$")
_NAMES += ("a.b", "delimiter", "a\\b", "TO x")
_TEXTS = (
    *("", " ", "'", '"', "`", "\\", "\n", "\r\n", "\t", ";", ";;", "ü", "$$", "/*", "*/", "#", "\\N", "\n\\.\n"),
    *("\n-- PostgreSQL database dump\n", "\n-- PostgreSQL database cluster dump\n", "\n-- MySQL dump\n"),
    *("\n-- PostgreSQL database dump complete\n", "\n-- Dump completed\n", "\nCOPY t FROM stdin;\n", "\nUSE shop;\n"),
    *("\n\\connect shop\n", "\nDELIMITER ;;\n", " OWNER TO x;", "FROM shop.t", "utf8mb4_0900_bin", "DEFINER=a@b"),
)
_COMMON = {"int": ("0", "-2147483648"), "decimal(30,9)": ("1e20", "-0.000000001"), "date": ("'2024-02-29'",)}
_POSTGRES_TYPES = _COMMON | {
    "bytea": (r"'\x00275c0d0aff'", "''"),
    "float8": ("'NaN'", "0.1", "1e-300"),
    "timestamptz": ("'2020-10-25 02:30+02'", "'infinity'"),
    "jsonb": ("""'{"a;": [1, null]}'""",),
    "text[]": ("ARRAY['a,b', NULL, '}']",),
    "mood": ("'it''s'", "'a;'"),
}
_MARIADB_TYPES = _COMMON | {
    "blob": ("0x00275C0D0AFF1A", "0xE25C", "''"),
    "double": ("0.1", "1e-300"),
    "timestamp(6) NULL": ("'2020-10-25 02:30:00.5'",),
    "json": ("""'{"a;": [1, null]}'""",),
    "bit(8)": ("39", "92"),
    "enum('it''s', 'a;')": ("1", "2"),
    "point": ("POINT(1, 2)",),
}
_POSTGRES_EXTRAS = (
    "CREATE INDEX ON {table} (a); COMMENT ON TABLE {table} IS {text}",
    "CREATE MATERIALIZED VIEW m AS SELECT a, {text} AS b FROM {table}",
    "CREATE TABLE k (id serial PRIMARY KEY, up int REFERENCES k); INSERT INTO k (up) VALUES (2), (1);"
    "CREATE VIEW v AS SELECT * FROM k GROUP BY id",
    "CREATE TABLE p (a int, b int GENERATED ALWAYS AS IDENTITY) PARTITION BY LIST (a);"
    "CREATE TABLE p1 PARTITION OF p DEFAULT; INSERT INTO p VALUES (1)",
    "CREATE TABLE child () INHERITS ({table}); INSERT INTO child (a) VALUES ({text})",
    "CREATE FUNCTION f() RETURNS text BEGIN ATOMIC SELECT 1; SELECT {text}; END",
    "CREATE RULE r AS ON DELETE TO {table} DO (NOTIFY a; NOTIFY b)",
    "CREATE FUNCTION g() RETURNS trigger LANGUAGE plpgsql AS $f$BEGIN NEW.a = {text}; RETURN NEW; END$f$;"
    "CREATE TRIGGER g BEFORE INSERT ON {table} FOR EACH ROW EXECUTE FUNCTION g()",
    'GRANT SELECT ON {table} TO "Léa"; CREATE POLICY own ON {table} TO "Léa" USING (a = {text})',
    "SELECT lo_from_bytea(7001, 'a'), lo_create(7002)",
    "CREATE EXTENSION citext SCHEMA other; CREATE TABLE other.mails AS SELECT 'A'::other.citext",
    "CREATE FUNCTION e() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';"
    "CREATE EVENT TRIGGER e ON sql_drop EXECUTE FUNCTION e(); COMMENT ON EVENT TRIGGER e IS 'a'",
    "ALTER ROLE keeper IN DATABASE shop SET work_mem = '5MB'; ALTER DATABASE shop SET lock_timeout = '1h'",
    "CREATE FOREIGN DATA WRAPPER w; CREATE SERVER s FOREIGN DATA WRAPPER w; CREATE USER MAPPING FOR keeper SERVER s",
)
_MARIADB_EXTRAS = (
    "CREATE INDEX i ON {table} (a(9)); ALTER TABLE {table} COMMENT {text}",
    "CREATE VIEW v AS SELECT shop.a, SUBSTRING('abc' FROM LENGTH(shop.a)) AS b FROM shop.words shop",
    "CREATE DEFINER=keeper VIEW w AS SELECT a FROM words",
    "CREATE TABLE k (id serial, up bigint unsigned REFERENCES k (id)); INSERT INTO k (up) VALUES (NULL), (1)",
    "CREATE TABLE p (a int, b int AS (a + 1)) PARTITION BY HASH (a) PARTITIONS 2; INSERT INTO p (a) VALUES (1), (2)",
    "CREATE TABLE h (a int) WITH SYSTEM VERSIONING; INSERT INTO h VALUES (1); UPDATE h SET a = 2",
    "CREATE SEQUENCE s; DO NEXTVAL(s)",
    "DELIMITER //\nCREATE PROCEDURE f() BEGIN SELECT {text}; SELECT a FROM shop.words; END//\nDELIMITER ;\nDO 1",
    "CREATE TRIGGER g BEFORE INSERT ON {table} FOR EACH ROW SET NEW.a = 'a;'",
    "SET sql_mode = 'NO_BACKSLASH_ESCAPES'; CREATE FUNCTION b() RETURNS text RETURN '\\'; SET sql_mode = DEFAULT",
    "CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO SELECT 1",
    "CREATE TABLE volatile ENGINE=MEMORY AS SELECT 1 AS a",
)


def postgres(seed: int) -> str:
    """Return SQL that needs the roles keeper and Léa."""
    random = Random(seed)
    names = ['"' + name.replace('"', '""') + '"' for name in _NAMES]
    tables = [random.choice(("", "other.")) + name for name in random.sample(names, 8)]
    sql = ["SET ROLE keeper; CREATE SCHEMA other; CREATE TYPE mood AS ENUM ('it''s', 'a;')"]
    for table in tables:
        sql += _table(random, table, names, _POSTGRES_TYPES, "\\")
    return _joined(sql, _extras(random, seed, _POSTGRES_EXTRAS, tables, "\\"))


def mariadb(seed: int) -> str:
    """Return SQL that needs the role keeper."""
    random = Random(seed)
    names = ["`" + name.replace("`", "``") + "`" for name in _NAMES]
    sql = []
    for table in (tables := random.sample(names, 8)):
        creation, *rows = _table(random, table, names, _MARIADB_TYPES, "\\\\")
        options = ("", "ENGINE=MyISAM", "ENGINE=Aria", "CHARSET latin1", "COLLATE utf8mb4_bin")
        sql += [f"{creation} {random.choice(options)}", *rows]
    return _joined(sql, _extras(random, seed, _MARIADB_EXTRAS, tables, "\\\\"))


def _joined(tables, extras):
    return ";\n".join([*tables, "CREATE TABLE words (a text)", f"INSERT INTO words VALUES {WORDS}", *extras, ""])


def _extras(random, seed, extras, tables, backslash):
    """Seed 0 has none, so that its dump ends with rows. Seed 1 has all."""
    chosen = random.sample(extras, {0: 0, 1: len(extras)}.get(seed, len(extras) // 2))
    return [each.format(table=random.choice(tables), text=_text(random, backslash)) for each in chosen]


def _table(random, table, names, types, backslash):
    columns = {name: random.choice(list(types)) for name in random.sample(names, random.randrange(5))}
    definitions = [f"a varchar(200) DEFAULT {_text(random, backslash)}", *map(" ".join, columns.items())]
    yield f"CREATE TABLE {table} ({', '.join(definitions)})"
    for _ in range(random.choice((0, 1, 30))):
        values = [_text(random, backslash), *(random.choice((*types[each], "NULL")) for each in columns.values())]
        yield f"INSERT INTO {table} VALUES ({', '.join(values)})"


def _text(random, backslash):
    text = "".join(random.choices(_TEXTS, k=random.randrange(4)))
    return "'" + text.replace("\\", backslash).replace("'", "''") + "'"
