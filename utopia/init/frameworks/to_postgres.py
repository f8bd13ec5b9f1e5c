"""Move Django or SQLAlchemy from SQLite to PostgreSQL. Without the new variables, the code keeps its file."""

from __future__ import annotations

import re

from utopia.client.screen import dangers
from utopia.init.frameworks import edits, migrations, servers
from utopia.init.frameworks.code import Code
from utopia.init.frameworks.django_settings import Settings
from utopia.init.frameworks.proposal import Proposal
from utopia.init.frameworks.result import Change

_URL = "DATABASE_URL"
_WHY = dangers.marked("or the services do not share their database, and each restart DELETES it")
_FACT = "applications cannot share SQLite"
_ONLY_SQLITE = r"sqlite3?\.connect\(|\bPRAGMA\b|dialects\.sqlite"
_THREADS = r"""\{\s*["']check_same_thread["']: *False\s*\}(?! if )"""


def add(code: Code, settings: Settings, proposal: Proposal, name: str) -> bool:
    """Ask for the database `name`, its driver and the lines. Return False if the code depends on SQLite."""
    if code.language != "Python" or code.first(_ONLY_SQLITE):
        return False
    return _of_django(code, settings, proposal, name) if settings.file else _of_sqlalchemy(code, proposal, name)


def _of_django(code: Code, settings: Settings, proposal: Proposal, name: str) -> bool:
    proposal.database(_URL, "postgres", _FACT, name=name, variables=servers.OF_LIBPQ)
    if "postgres" not in servers.drivers(code):
        edits.install(code, proposal, "psycopg2-binary", "for the database")
    if (test := 'if "PGDATABASE" in os.environ:') not in code.files[settings.file]:
        lines = (
            "",
            "import os  # noqa: E402,F811",
            "",
            f"{test}  # the driver reads PGHOST and the login",
            '    DATABASES["default"] = {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}',
        )
        proposal.change(Change(settings.file, _WHY, lines))
    return True


def _of_sqlalchemy(code: Code, proposal: Proposal, name: str) -> bool:
    if not code.uses("sqlalchemy", "flask-sqlalchemy", "sqlmodel"):
        return False
    urls = servers.url_names(code, (each.name for each in code.reads)) or _from_literal(code, proposal)
    if len(urls) != 1:
        return False
    for line in code.lines(_THREADS):  # PostgreSQL rejects this option
        url = edits.lookup(code, proposal, line.file, urls[0], '"sqlite"')
        edits.replace(proposal, line, line.match.span(), f'{line.match[0]} if "sqlite" in {url} else {{}}', _WHY)
    driver, package = ("asyncpg", "asyncpg") if code.first("create_async_engine") else ("psycopg2", "psycopg2-binary")
    if not code.uses(driver, package):
        edits.install(code, proposal, package, "for the database")
    proposal.database(urls[0], "postgres", _FACT, name=name, scheme=f"postgresql+{driver}")
    migrations.alembic(code, proposal)
    return True


def _from_literal(code: Code, proposal: Proposal) -> list[str]:
    """Let the only assignment of a fixed URL read a variable, and return that variable."""
    lines = list(code.lines(r"sqlite[\w+]*:///(?!:memory:)"))
    found = re.fullmatch(r"""[^=(]+= *(f?["']sqlite[^#]*[\w"')]) *(#.*)?""", lines[0].text) if len(lines) == 1 else None
    if not found or found[1].count("(") != found[1].count(")"):
        return []
    edits.replace(proposal, lines[0], found.span(1), edits.lookup(code, proposal, lines[0].file, _URL, found[1]), _WHY)
    return [_URL]
