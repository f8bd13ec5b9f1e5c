"""Give Django its database. It keeps the engine that its settings have, unless workers cannot share SQLite."""

from __future__ import annotations

import re

from utopia.init.frameworks import edits, folders, servers, sqlite
from utopia.init.frameworks.code import Code
from utopia.init.frameworks.django_settings import Settings
from utopia.init.frameworks.proposal import DATA, Proposal

_BACKENDS = {"postgres": "django.db.backends.postgresql", "mariadb": "django.db.backends.mysql"}
_KEYS = {"HOST": "host", "PORT": "port", "USER": "user", "PASSWORD": "password", "NAME": "name"}
_FILE = f"{DATA}/db.sqlite3"


def add(code: Code, settings: Settings, proposal: Proposal) -> list[str]:
    """Ask for the database. Return the lines that the settings need."""
    text, names = settings.text("DATABASES"), settings.variables("DATABASES")
    if not text:
        return []
    urls = servers.url_names(code, names)
    if given := [name for name in names if proposal.is_given(name) and name in (*urls, *servers.parts(names))]:
        proposal.note(f"you set {given[0]}, so the file has no `databases`")
        return []
    installed = [each for each in servers.drivers(code) if each in _BACKENDS]
    named = [engine for engine, sign in (("postgres", "postg"), ("mariadb", "mysql")) if sign in text]
    is_open = urls or "host" in servers.parts(names).values()
    engines = [each for each in installed if each in named] or (installed if is_open else [])
    if not engines and "sqlite" not in text and not urls:
        if not named:
            proposal.note("Django's database is not one that `databases` has; check that the platform reaches it")
            return []
        engines = named
    if engine := next(iter(engines), "postgres" if proposal.has_workers else ""):
        return _server(code, settings, proposal, engine, urls)
    return _sqlite(code, settings, proposal, urls)


def _is_followed(settings: Settings, urls: list[str]) -> bool:
    """Return whether the URL certainly takes effect: no `if` depends on anything else."""
    return bool(urls) and all(urls[0] in each.upper() for each in settings.conditions("DATABASES"))


def _sqlite(code: Code, settings: Settings, proposal: Proposal, urls: list[str]) -> list[str]:
    text = settings.text("DATABASES")
    fixed = re.search(r"(?m)(?:'NAME': |^)'(/[^']+)/[^/']+'", text)
    if fixed and folders.can_be_data(code, fixed[1]) and sqlite.keep(proposal, fixed[1]):
        return []
    sqlite.keep(proposal, DATA)
    if urls:
        proposal.config(urls[0], f"sqlite:///{_FILE}", sqlite.WHAT, over_image=True)
    if _is_followed(settings, urls) and "ssl_require=True" not in text:
        return []
    if text.count("'ENGINE'") == 1 and "backends.sqlite3" in text and not urls:  # its options stay
        return [f'DATABASES["default"]["NAME"] = "{_FILE}"  # in `data`, so a restart keeps it']
    return [f'DATABASES["default"] = {{"ENGINE": "django.db.backends.sqlite3", "NAME": "{_FILE}"}}']


def _server(code: Code, settings: Settings, proposal: Proposal, engine: str, urls: list[str]) -> list[str]:
    text, names = settings.text("DATABASES"), settings.variables("DATABASES")
    if engine not in servers.drivers(code) and not code.uses("psycopg", "psycopg2"):
        edits.install(code, proposal, "psycopg2-binary" if engine == "postgres" else "mysqlclient", "for the database")
    is_spatial = "postgis" in text or "contrib.gis" in settings.text("INSTALLED_APPS")
    options = {"extensions": ["postgis"]} if is_spatial and engine == "postgres" else {}
    variables = servers.parts(names)
    for key, part in _KEYS.items():  # the key says more than the variable's name
        variables |= dict.fromkeys(re.findall(rf"'{key}': [\w.(]+[(\[]'([A-Z]\w*)'", text), part)
    backend = "django.contrib.gis.db.backends.postgis" if options else _BACKENDS[engine]
    for name in (each for each in names if each.endswith("ENGINE")):
        proposal.config(
            name,
            backend if "backends." in code.default(name) or not code.default(name) else backend.rpartition(".")[2],
            "the database",
            over_image=True,
        )
    is_complete = {"host", "user", "password", "name"} <= set(variables.values()) and not settings.conditions(
        "DATABASES"
    )
    is_read = _is_followed(settings, urls) or is_complete
    lines = []
    if not is_read:
        known = {part: name for name, part in variables.items()}
        variables |= {known.setdefault(part, f"DB_{key}"): part for key, part in _KEYS.items()}
        fields = [f'    "{key}": os.environ["{known[part]}"],' for key, part in _KEYS.items()]
        lines = ['DATABASES["default"] = {', f'    "ENGINE": "{backend}",', *fields, "}"]
    elif re.search(r"ssl_require=(?!False)|'sslmode'", text):
        lines = ['DATABASES["default"].get("OPTIONS", {}).pop("sslmode", None)  # the platform\'s database has no TLS']
    why = "workers cannot share SQLite" if proposal.has_workers and "sqlite" in text else "Django's settings use it"
    scheme = (
        "postgis" if options else "postgres" if urls and engine == "postgres" else ""
    )  # old parsers know only these
    proposal.database(next(iter(urls), "DATABASE_URL"), engine, why, scheme=scheme, variables=variables, **options)
    return lines
