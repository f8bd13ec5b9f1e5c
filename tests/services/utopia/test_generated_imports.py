"""A dump of generated tables gives the same result as with the server's own tool, or the report names the difference.

One container writes the dumps, and loads each with that tool. Another imports it. Then both are dumped again.
"""

from __future__ import annotations

import re
from contextlib import contextmanager
from random import Random

import pytest
from real_servers.databases import created
from samples import generated_schemas

pytestmark = [pytest.mark.services, pytest.mark.nightly, pytest.mark.timeout(1800)]

SORTED = "SELECT a FROM words ORDER BY a"
LOCALES = ("", "LOCALE_PROVIDER icu ICU_LOCALE 'en-US'", "ENCODING LATIN1 LOCALE 'C'")
PSQL, RESTORE = "psql shop", "pg_restore -d shop"
POSTGRES = {  # how to write it, and how to load it
    "plain": ("pg_dump shop", PSQL),
    "clean": ("pg_dump --clean --column-inserts --disable-dollar-quoting shop", PSQL),
    "named": ("pg_dump --create --clean --if-exists --quote-all-identifiers -Z1 shop", "gzip -d | psql"),
    "schemas": ("pg_dump -n public -n other -e 'c*|plpgsql' --use-set-session-authorization shop", PSQL),
    "server": ("pg_dumpall", "psql"),
    "custom": ("pg_dump -Fc shop", RESTORE),
    "custom-schemas": ("pg_dump -Fc -Z0 -n public -n other -e 'c*|plpgsql' --rows-per-insert=7 shop", RESTORE),
    "tar": ("pg_dump -Ft shop", RESTORE),
    "folder": ("pg_dump -Fd -f d shop; tar c d", f"tar x; {RESTORE} d"),
    "plain-folder": ("pg_dump -Fd -Z0 --inserts -f d shop; tar cz -C d .", f"tar xz; {RESTORE} ."),
}
MARIADB = {
    "plain": "shop",
    "named": "--add-drop-database --hex-blob --no-autocommit --databases shop",
    "server": "--all-databases --flush-privileges",
    "rows": "--skip-extended-insert --complete-insert --replace --order-by-primary shop",
    "bare": "--skip-comments --skip-add-locks --default-character-set=latin1 shop",
    "ansi": "--compatible=ansi --skip-events --skip-routines --databases shop",  # MariaDB cannot read those back
}
LOGIN = "-S /run/database/socket -u database --default-character-set=utf8mb4"


def cases(engine, forms, usual):
    """Seed 1 has each kind of object, and gets all forms. Each import takes seconds, so other seeds get fewer."""
    chosen = [(seed, form) for seed in range(3) for form in (forms if seed == 1 else usual)]
    return pytest.mark.parametrize((engine, "form"), chosen, indirect=[engine], scope="module")


@contextmanager
def pair(engine, seed):
    with created(engine) as theirs, created(engine) as ours:
        version = ours.new if seed % 3 == 2 else ours.old
        with theirs.running(version), ours.running(version):
            yield theirs, ours


@pytest.fixture(scope="module")
def postgres(request):
    with pair("postgres", seed := request.param) as (theirs, ours):
        empty = f"DROP DATABASE IF EXISTS shop; CREATE DATABASE shop TEMPLATE template0 {LOCALES[seed % 3]};"
        sql = f'CREATE USER keeper SUPERUSER; CREATE USER "Léa"; {empty}\n\\c shop\n\\encoding UTF8\n'
        theirs.shell("psql -v ON_ERROR_STOP=1", (sql + generated_schemas.postgres(seed)).encode())
        yield theirs, ours, empty.encode(), {form: theirs.shell(write) for form, (write, _) in POSTGRES.items()}


@pytest.fixture(scope="module")
def mariadb(request):
    with pair("mariadb", seed := request.param) as (theirs, ours):
        collation = ("utf8mb4_general_ci", "utf8mb4_swedish_ci", "latin1_german2_ci")[seed % 3]
        sql = f"CREATE DATABASE shop COLLATE {collation}; USE shop; CREATE ROLE keeper; GRANT ALL ON * TO keeper;\n"
        theirs.shell(f"mariadb {LOGIN} --binary-mode", (sql + generated_schemas.mariadb(seed)).encode())
        yield theirs, ours, {form: theirs.shell(f"mariadb-dump {LOGIN} -RE {each}") for form, each in MARIADB.items()}


def of_postgres(server, name):
    dump = server.shell(f"pg_dump --no-owner --no-acl -E UTF8 {name}").decode()
    return [line for line in dump.split("\n") if line and not re.match(r"\\(un)?restrict |--$", line)]


def of_mariadb(server, name):
    options = "--routines --events --compact --hex-blob --skip-extended-insert"
    dump = server.shell(f"mariadb-dump {LOGIN} {options} {name}").decode()
    own = r"DEFINER=`\w+`(@`[^`]*`)?|`?\b(shop|app)`?(?=\.`?words)|(?<=\nALTER DATABASE) \S+"
    layout = r" \*/\n/\*!\d+(?= DEFINER| VIEW)"  # the view of a role has only one line
    return re.sub(f"{own}|{layout}", "", dump).split("\n")


def cut(dump):
    """Return the first lines. The end of a tar is left out for certain, because that only repeats the schema."""
    return dump[: dump.index(b"\n", Random(len(dump)).randrange(200, len(dump) // 3)) + 1]


@cases("postgres", POSTGRES, ("plain", "server", "custom", "tar", "folder"))
def test_postgresql(postgres, form):
    theirs, ours, empty, dumps = postgres
    theirs.shell("psql -v ON_ERROR_STOP=1", empty)
    # pg_restore goes on after "schema public already exists", and then exits with 1.
    theirs.shell(POSTGRES[form][1] + (" || [ $? = 1 ]" if form == "custom-schemas" else ""), dumps[form])
    report = ours.load(dumps[form])
    ours.refusal(cut(dumps[form]))
    notes, expected = " ".join(report["notes"]), of_postgres(theirs, "shop")
    if "event triggers are left out" in notes:
        expected = [line for line in expected if not re.search(r"EVENT TRIGGER|EXECUTE FUNCTION public\.e\(", line)]
    assert of_postgres(ours, "app") == expected
    assert report["tables"]["app"]["words"] == 8
    order = theirs.shell(f"PGCLIENTENCODING=UTF8 psql shop -Atc '{SORTED}'").decode().splitlines()
    if form in ("plain", "clean", "schemas"):
        assert "The order of texts in app may change" in notes
    else:
        assert ("The order of texts" in notes) == (ours.ask(SORTED) != order)


@cases("mariadb", MARIADB, ("plain", "named"))
def test_mariadb(mariadb, form):
    theirs, ours, dumps = mariadb
    empty = "DROP DATABASE shop;" + ("" if "-databases" in MARIADB[form] else "CREATE DATABASE shop; USE shop;")
    theirs.shell(f"mariadb {LOGIN}", f"{empty}\n".encode() + dumps[form])
    report = ours.load(dumps[form])
    if form != "bare":
        assert "cut off" in ours.refusal(cut(dumps[form]))
    if "lose their rows" in " ".join(report["notes"]):
        theirs.shell(f"mariadb {LOGIN} -e 'TRUNCATE shop.volatile'")
    assert of_mariadb(ours, "app") == of_mariadb(theirs, "shop")
    assert report["tables"]["app"]["words"] == 8
    assert ours.ask(SORTED) == theirs.shell(f"mariadb {LOGIN} shop -Ne '{SORTED}'").decode().splitlines()
