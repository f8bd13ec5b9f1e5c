"""Our oldest servers load what the real programs of newer servers write, and refuse what has not arrived."""

from __future__ import annotations

import gzip
import io
import subprocess
import tarfile
from functools import cache

import pytest
from real_servers.backup_servers import from_conda_forge
from real_servers.databases import created, image

pytestmark = [pytest.mark.services, pytest.mark.nightly, pytest.mark.timeout(1800)]

POSTGRES = r"""
initdb -U postgres -E UTF8 --no-sync ../data; pg_ctl -D ../data -o '-k /tmp' start
export PGHOST=/tmp PGUSER=postgres
psql -v ON_ERROR_STOP=1 <<'END'
CREATE USER "Shop owner"; CREATE USER reader; CREATE USER app NOLOGIN;
CREATE DATABASE "my-shop" OWNER "Shop owner"; GRANT CONNECT ON DATABASE "my-shop" TO reader;
\c my-shop "Shop owner"
CREATE EXTENSION citext; CREATE SCHEMA other; CREATE TABLE other."Odd; name" (a citext);
CREATE TABLE t (id serial PRIMARY KEY, a text NOT NULL); CREATE VIEW v AS TABLE t;
INSERT INTO t (a) VALUES (E'it''s ü;\nALTER TABLE t OWNER TO x;');
CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT 1; END;
GRANT SELECT, MAINTAIN ON t TO reader; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO reader;
CREATE POLICY own ON t FOR SELECT TO reader USING (true);
SELECT lo_from_bytea(7001, 'a'), lo_from_bytea(7002, 'b'); RESET ROLE; ANALYZE t;
\c my-shop postgres
SELECT lo_from_bytea(7003, 'c');
END
pg_dump my-shop >plain; pg_dump --create --clean --inserts --statistics my-shop >named; pg_dumpall --clean >server
pg_dump --use-set-session-authorization my-shop | zstd >zstd
pg_dump -Fc --statistics my-shop -f archive; pg_dump -Fc -Z0 my-shop | gzip >piped
"""
MYSQL = r"""
own="--no-defaults --datadir=/tmp/data --innodb-use-native-aio=0"
mysqld $own --initialize-insecure
mysqld $own --daemonize --socket=/tmp/socket --mysqlx=0 --gtid-mode=ON --enforce-gtid-consistency
login="--no-defaults -S /tmp/socket -u root --default-character-set=utf8mb4"
mysql $login <<'END'
CREATE DATABASE shop COLLATE utf8mb4_0900_ai_ci; USE shop;
CREATE TABLE t (a varchar(99) UNIQUE, b json, c blob, d text COLLATE utf8mb4_0900_bin); CREATE TABLE log (a text);
CREATE VIEW v AS SELECT a FROM shop.t; CREATE PROCEDURE p() SELECT COUNT(*) FROM shop.log;
CREATE TRIGGER g AFTER INSERT ON t FOR EACH ROW INSERT INTO shop.log VALUES (NEW.a);
CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO SELECT 1;
INSERT INTO t VALUES ('ü utf8mb4_0900_ai_ci', '{"a": 1}', 0x00275CFF0D0A, '');
INSERT INTO t (a) VALUES ('x'), ('x ');
END
dump="mysqldump $login --routines --events"
$dump shop >plain; $dump --add-drop-database --databases shop | gzip >named; $dump --all-databases >server
"""
REDIS = """
redis-server --daemonize yes --dir /tmp --repl-diskless-sync-delay 0
timeout 60 sh -c 'until redis-cli ping; do :; done'
redis-cli rpush t tea; redis-cli set a b; redis-cli hset h a b; redis-cli --rdb usual
redis-cli hexpire h 99999 fields 1 a; redis-cli --rdb new
"""
# Only the file of SAVE has Valkey's own format.
VALKEY = REDIS.replace("redis-", "valkey-").replace("--rdb", "save; cp /tmp/dump.rdb")
HEROKU = """
CREATE DATABASE heroku TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'en-US';
\\c heroku
CREATE SCHEMA heroku_ext; CREATE EXTENSION citext SCHEMA heroku_ext; CREATE SCHEMA _heroku;
CREATE TABLE t (a heroku_ext.citext); INSERT INTO t VALUES ('Zebra'), ('Émile');
CREATE FUNCTION _heroku.f() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
CREATE EVENT TRIGGER log_create_ext ON ddl_command_end EXECUTE FUNCTION _heroku.f();
"""
ROWS = "CREATE TABLE t (a int);\nCOPY t (a) FROM stdin;\n1\n\\."


@cache
def dumps(package, script):
    """Return the files that a script writes with the programs of conda-forge, in a container without a network."""
    prefix = from_conda_forge(package, "program").parents[1]
    words = ["docker", "run", "--rm", "--pull=never", "--network=none", f"--volume={prefix}:{prefix}:ro"]
    # The programs know their path in the cache, which may be below /root. PostgreSQL refuses to run as root.
    words += ["--user=root", image("redis", "7"), "sh", "-ec", 'chmod a+x /root; runuser -u database -- sh -ec "$0"']
    script = f"PATH={prefix}/bin:$PATH; mkdir /tmp/out; cd /tmp/out; ({script}) >&2; tar c *"
    done = subprocess.run([*words, script], capture_output=True, check=False)
    assert done.returncode == 0, done.stderr.decode()
    with tarfile.open(fileobj=io.BytesIO(done.stdout)) as files:
        return {each.name: files.extractfile(each).read() for each in files}


def running(engine):
    @pytest.fixture(scope="module", name=engine)
    def fixture():
        with created(engine) as made, made.running():
            yield made

    return fixture


_postgres, _mariadb, _redis = map(running, ("postgres", "mariadb", "redis"))


@pytest.fixture(params=["postgres", "mariadb"])
def either(request):
    return request.getfixturevalue(request.param)


@pytest.mark.parametrize(
    ("sql", "expected"),
    [
        ("BEGIN;\nCREATE TABLE t(n text);\n{again}INSERT INTO t VALUES(1);\n", "without COMMIT"),
        ("CREATE TABLE t(n text);\n{manual}\nINSERT INTO t VALUES(1); -- the en", "without COMMIT"),
        ("CREATE TABLE t(n text); /* the rows", "cut off"),
        ("SELECT 1;", "no table"),
    ],
)
def test_sql_that_has_not_arrived_is_refused(either, sql, expected):
    own = {  # in MariaDB, CREATE TABLE commits
        "postgres": {"again": "", "manual": "\\set AUTOCOMMIT off"},
        "mariadb": {"again": "BEGIN;", "manual": "SET autocommit=0;"},
    }
    assert expected in either.refusal(sql.format(**own[either.engine]).encode())


@pytest.mark.parametrize("end", ["", "; -- the end"])
def test_sql_of_people_loads(either, end):
    report = either.load(f"CREATE TABLE t(a text); BEGIN; INSERT INTO t VALUES ('a'), ('b'); COMMIT{end}".encode())
    assert (report["tables"], either.rows()) == ({"app": {"t": 2}}, ["a", "b"])
    assert ("no semicolon" in str(report["notes"])) == (not end)


def test_the_whole_dump_of_an_empty_database_loads(either):
    either.load(b"CREATE TABLE t(a text);")
    either.ask("DROP TABLE t")
    assert either.load(gzip.compress(either.exec("database", "export")))["tables"] == {"app": {}}


@pytest.mark.parametrize("form", ["plain", "named", "server", "zstd", "archive", "piped"])
def test_postgresql_18(postgres, form):
    dump = dumps("postgresql=18", POSTGRES)[form]
    postgres.refusal(dump[:-200])
    postgres.refusal(dump[: len(dump) // 2])
    assert postgres.load(dump)["tables"] == {"app": {"t": 1, 'other."Odd; name"': 0}}
    postgres.ask("ALTER TABLE t ADD b int; INSERT INTO t (a) VALUES (f()); CREATE TABLE other.new ()")
    assert postgres.ask("TABLE v") == ["1|it's ü;", "ALTER TABLE t OWNER TO x;", "2|1"]
    assert postgres.ask("SELECT encode(lo_get(7001) || lo_get(7002) || lo_get(7003), 'escape')") == ["abc"]
    assert postgres.ask("SELECT usename, usesuper FROM pg_user ORDER BY 1") == ["app|f", "postgres|t"]


def test_psql_may_quit_only_after_the_commit(postgres):
    assert "without COMMIT" in postgres.refusal(b"CREATE TABLE t(a int); BEGIN; INSERT INTO t VALUES (1);\n\\q\n")
    assert postgres.load(b"CREATE TABLE t AS SELECT 1;\n\\q\n")["tables"] == {"app": {"t": 1}}


@pytest.mark.parametrize(
    ("end", "rows"),
    [
        ("", ["1"]),
        ("\n", ["1"]),
        ("\n\\q\n", ["1"]),
        ("\n/* a */ ;\nINSERT INTO t VALUES (2);;", ["1", "2"]),
        ("\n\\copy t from stdin\n2\n\\.\n-- the end", ["1", "2"]),
        ("\nSET default_transaction_read_only = on; SET search_path = '';\n\\o /dev/null\n\\timing\n", ["1"]),
        ("\n\\set ECHO all\n\\set AUTOCOMMIT off\nINSERT INTO t VALUES (2); COMMIT;", ["1", "2"]),
    ],
)
def test_no_last_statement_hides_the_end(postgres, end, rows):
    assert (postgres.load((ROWS + end).encode())["tables"], postgres.rows()) == ({"app": {"t": len(rows)}}, rows)


def test_last_rows_need_their_commit(postgres):
    assert "without COMMIT" in postgres.refusal(f"BEGIN; {ROWS}\n".encode())


@pytest.mark.parametrize("form", ["-Fc", "--create"])
def test_a_backup_like_those_of_heroku(postgres, form):
    postgres.shell("psql -v ON_ERROR_STOP=1", HEROKU.encode())
    dump = postgres.shell(f"pg_dump {form} -N heroku_ext -N _heroku heroku")
    notes = " ".join(postgres.load(dump)["notes"])
    assert all(each in notes for each in ("heroku_ext", "log_create_ext", "write `sort: en`")), notes
    assert postgres.ask("SELECT a FROM t WHERE a = 'zEBRA'") == ["Zebra"]
    postgres.load(postgres.exec("database", "export"))
    assert postgres.ask("SELECT a FROM t WHERE a = 'zEBRA'") == ["Zebra"]


def test_the_advised_language_keeps_the_order():
    with created("postgres") as database:
        database.set(sort="en")
        with database.running():
            database.shell("psql -v ON_ERROR_STOP=1", HEROKU.encode())
            assert "write `sort" not in str(database.load(database.shell("pg_dump -Fc heroku"))["notes"])
            assert database.ask("TABLE t ORDER BY a") == ["Émile", "Zebra"]


def test_what_an_older_import_gave_to_app_is_upgraded_and_restored():
    imported = b"""ALTER USER app SUPERUSER; SET ROLE app;
    CREATE TABLE t AS SELECT 'first' AS a; CREATE MATERIALIZED VIEW m AS TABLE t; CREATE FOREIGN DATA WRAPPER w;
    CREATE PUBLICATION p FOR ALL TABLES;
    CREATE FUNCTION f() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.t VALUES (tg_tag); END';
    CREATE EVENT TRIGGER e ON ddl_command_end EXECUTE FUNCTION f(); ALTER EVENT TRIGGER e ENABLE ALWAYS;
    ALTER USER app NOSUPERUSER;"""
    with created("postgres") as database:
        with database.running() as server:
            database.shell("psql -v ON_ERROR_STOP=1 app", imported)
            database.exec("database", "backup")
            server.stop(120)
        for is_restored in (False, True):
            if is_restored:
                database.restore()
            with database.running(database.new):
                database.ask("CREATE TABLE u ()")
                assert (database.rows(), database.ask("SHOW is_superuser")) == (["first", "CREATE TABLE"], ["off"])


@pytest.mark.parametrize(
    ("level", "damage"),
    [(0, "truncate -s 8"), (1, "truncate -s 0"), (1, "truncate -s 12"), (1, "truncate -s -30"), (1, "rm")],
)
def test_a_folder_with_missing_rows_is_refused(postgres, level, damage):
    postgres.ask("CREATE TABLE IF NOT EXISTS many AS SELECT generate_series(1, 999)")
    postgres.refusal(postgres.shell(f"pg_dump -Fd -Z{level} -t many -f d app; {damage} d/[0-9]*; tar c d"))


def test_a_tar_of_postgresql(postgres):
    postgres.load(b"CREATE TABLE t AS SELECT 1;")
    dump = postgres.exec("sh", "-c", "/usr/lib/postgresql/$VERSION/bin/pg_dump -h /run/database -U app -Ft")
    assert postgres.load(dump)["tables"] == {"app": {"t": 1}}


def test_missing_extensions_are_named_at_once(postgres):
    assert "lacks: postgis, vector" in postgres.refusal(b"CREATE EXTENSION vector; CREATE EXTENSION postgis;")


@pytest.mark.parametrize("form", ["plain", "named", "server"])
def test_mysql_8(mariadb, form):
    report = mariadb.load(dumps("mysql=8", MYSQL)[form])
    assert report["tables"] == {"app": {"t": 3, "log": 3}}
    assert "The database shop is called app here." in report["notes"]
    assert mariadb.ask("SELECT a, b, HEX(c) FROM t WHERE a LIKE 'U%'") == [
        'ü utf8mb4_0900_ai_ci\t{"a": 1}\t00275CFF0D0A'
    ]
    assert mariadb.ask("INSERT INTO v VALUES ('new'); CALL p()") == ["4"]


@pytest.mark.parametrize("option", ["--databases shop", "--all-databases --ignore-database=app"])
def test_a_named_database_of_mariadb(mariadb, option):
    sql = "CREATE DATABASE shop; USE shop; CREATE SEQUENCE s; CREATE TABLE t (a int DEFAULT NEXTVAL(s));"
    login = ["--socket=/run/database/socket", "--user=database"]
    mariadb.exec("mariadb", *login, "-e", f"{sql} INSERT INTO t VALUES (7)")
    assert mariadb.load(mariadb.exec("mariadb-dump", *login, *option.split()))["tables"] == {"app": {"t": 1}}
    assert mariadb.ask("INSERT INTO t VALUES (); SELECT a FROM t") == ["7", "1"]


@pytest.mark.parametrize("end", ["SET sql_select_limit = 0;", "DELIMITER //\nDO 1//\n"])
def test_no_last_statement_hides_the_end_in_mariadb(mariadb, end):
    assert mariadb.load(f"CREATE TABLE t AS SELECT 1;\n{end}".encode())["tables"] == {"app": {"t": 1}}


def test_redis_8(redis):
    written = dumps("redis-server=8", REDIS)
    assert "utopia database upgrade" in redis.refusal(written["new"])
    assert "damaged" in redis.refusal(written["usual"].replace(b"tea", b"sea"))
    assert (redis.load(written["usual"])["keys"], redis.rows()) == (3, ["tea"])


@pytest.mark.parametrize("version", ["7", "8"])
def test_valkey_9(version):
    written = dumps("valkey-server=9", VALKEY)
    assert written["usual"].startswith(b"VALKEY")
    with created("redis") as redis, redis.running(version):
        assert "Valkey has content that" in redis.refusal(written["new"])
        for wrong in (written["usual"].replace(b"tea", b"sea"), written["usual"][:-9]):
            assert "damaged" in redis.refusal(wrong)
        assert (redis.load(written["usual"])["keys"], redis.rows()) == (3, ["tea"])
