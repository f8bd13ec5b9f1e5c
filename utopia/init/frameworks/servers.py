"""Give the code the database servers that it calls, in the variables that it reads."""

from __future__ import annotations

import re
from collections.abc import Iterable

from utopia.init.frameworks import edits
from utopia.init.frameworks.code import Code, Line
from utopia.init.frameworks.proposal import Proposal
from utopia.init.frameworks.result import Change

_DRIVERS = {
    "postgres": r"psycopg.*|asyncpg|pg8000|pg|pg-promise|postgres"
    r"|@prisma/(adapter-pg|orm-postgres)|.*/(pq|pgx|driver/postgres)",
    "mariadb": r"mysqlclient|pymysql|aiomysql|asyncmy|mysql-connector.*|flask-mysql.*|mysql2?|mariadb|.*/mysql"
    r"|@prisma/orm-(mysql|mariadb)",
    "redis": r"(aio|io|django-|flask-|channels-)?redis|a?rq|bull(mq)?|.*/(go-redis|redis|redigo)",
}
_ELSEWHERE = (
    r"mongoose|mongodb|pymongo|motor|mongoengine|flask-(pymongo|mongoengine)|djongo|.*/(mongo-driver|orm-mongo)"
)
_SCHEMES = {"postgres": "postgres", "mysql": "mariadb", "mariadb": "mariadb", "redis": "redis", "sqlite": "sqlite"}
_OF_SQL = r"(?:\w+_)?(?:DATABASE|DB|POSTGRES(?:QL)?|PG|MYSQL|MARIADB|SQL|SQLALCHEMY|RDS)_{0,2}(?:DEFAULT_)?"
_URL = r"(?:\w+_)?(?:URL|URI|DSN|SOURCE|CONN(?:ECTION)?(?:_?STR(?:ING)?)?)"
_NOT_IN_PRODUCTION = re.compile(r"(^|_)(TEST|TESTING|DEV|DEVELOPMENT|LOCAL|SHADOW|CI|MONGO|MONGODB)(_|$)")
_PARTS = {
    "host": "HOST|HOSTNAME|SERVER",
    "port": "PORT",
    "user": "USER|USERNAME|USER_NAME",
    "password": "PASSWORD|PASS|PASSWD|PWD",
    "name": "NAME|DB|DATABASE|DBNAME|DB_NAME",
}
_SWITCH = rf"{_OF_SQL}(?:TYPE|DIALECT|CLIENT|ENGINE|DRIVER|BACKEND|VENDOR)"
OF_LIBPQ = {"PGHOST": "host", "PGPORT": "port", "PGUSER": "user", "PGPASSWORD": "password", "PGDATABASE": "name"}
_LOOKUP = r"""["']?\s*[:=]\s*(?:\w+\()?(?:process\.env\.|os\.(?:getenv\(|environ\.get\(|environ\[)["'])(\w+)"""
_VALUE = rf"""["'\]]*\s*[:=]\s*({edits.STRING}|\d+\b)"""
# Otherwise the scheme names even psycopg2: from version 2.1 on, SQLAlchemy takes psycopg for postgresql://.
_NEEDS_PLAIN_URL = r"""psycopg2\.connect\(|(?<!, )["']postgresql://["']"""
_BY_POSITION = rf"new Sequelize\( *(?:{edits.STRING}, *){{2}}"  # the database, the user, then the password
_WINDOW = 6  # lines around the host of a connection


def engine_of(url: str) -> str:
    """Return the engine of a URL or of a driver's name, or an empty text."""
    if url.startswith("file:") or re.search(r"\.(db|sqlite3?)$", url):
        return "sqlite"
    return "mariadb" if "@tcp(" in url else next((_SCHEMES[key] for key in _SCHEMES if url.startswith(key)), "")


def drivers(code: Code) -> list[str]:
    """Return the engines whose driver is a dependency. Prisma's schema has the last word."""
    schema = code.first(r'^[ \t]*provider\s*=\s*"(postgres|mysql|sqlite)')
    found = [name for name, known in _DRIVERS.items() if any(re.fullmatch(known, each) for each in code.packages)]
    return [_SCHEMES[schema.match[1]], *(each for each in found if each == "redis")] if schema else found


def url_names(code: Code, among: Iterable[str]) -> list[str]:
    """Return those variables that have the URL of an SQL database."""
    return [
        name
        for name in in_production(among)
        if (re.fullmatch(_OF_SQL + _URL, name) and "REDIS" not in name)
        or re.match(r"(postgres|mysql|sqlite)[\w+]*://", code.default(name))
    ]


def parts(among: Iterable[str], prefix: str = _OF_SQL) -> dict[str, str]:
    """Return the part of a connection that each variable has."""
    names = in_production(among)
    found = {name: part for name in names for part, ends in _PARTS.items() if re.fullmatch(f"{prefix}(?:{ends})", name)}
    return found | ({"DATABASE": "name"} if found and prefix == _OF_SQL and "DATABASE" in names else {})


def add_sql(code: Code, proposal: Proposal) -> bool:
    """Ask for PostgreSQL or MariaDB. Return whether the code has such a server. A driver alone does not show that."""
    known = [each for each in drivers(code) if each != "redis"]
    names = [each.name for each in code.reads]
    urls, variables = url_names(code, names), parts(names)
    if not known or known == ["sqlite"]:
        return False
    if given := [name for name in (*urls, *variables) if proposal.is_given(name)]:
        if not proposal.engines.keys() & set(given):
            proposal.note(f"you set {given[0]}, so the file has no `databases`")
        return True
    switches = [name for name in in_production(names) if re.fullmatch(_SWITCH, name)]
    chosen = [engine_of(proposal.settings.get("config", {}).get(name) or code.default(name)) for name in switches]
    if "sqlite" in chosen:
        _set_switches(code, proposal, "sqlite", [switches[chosen.index("sqlite")]])
        return False
    engine = next(
        (each for each in (*chosen, *(engine_of(code.default(name)) for name in urls)) if each in known), known[0]
    )
    if not urls:
        urls, variables = _address(code, proposal, engine, variables)
    if not urls and "host" not in variables.values():
        if not code.first(r"(?i)sqlite"):
            proposal.note(
                f"found a driver of {engine}, but no variable for its address, so the code may not use it. "
                f"If it needs one, let the code read DATABASE_URL, and add `databases: {{DATABASE_URL: {engine}}}`. "
                "If it stores files instead, add `data: FOLDER`",
                settled_by=engine,
            )
        return False
    if known[1:]:
        proposal.note(f"the dependencies have drivers of PostgreSQL and MySQL; check the choice of {engine}")
    if missing := [each for each in ("user", "password", "name") if not urls and each not in variables.values()]:
        proposal.note(f"no variable was found for the {' and '.join(missing)} of the database; add it in `variables`")
    _set_switches(code, proposal, engine, switches)
    _add(code, proposal, engine, urls, variables)
    if engine == "postgres" and (line := code.first(r"rejectUnauthorized|ssl[\"']?: *(true|\{)|sslmode=require")):
        _without_tls(code, proposal, line)
    if line := code.first(r"""(sqlite3\.(connect|Database)|new Database)\((?!["']:memory:)"""):
        proposal.danger(
            f"{line} also opens SQLite; if that runs here, each restart DELETES its file. Keep it in `data`"
        )
    return True


def _address(code: Code, proposal: Proposal, engine: str, named: dict[str, str]) -> tuple[list[str], dict[str, str]]:
    """Return the variables for the URL and for its parts, where no usual name of a URL is read."""
    variables = _from_literals(code, proposal, _from_keys(code) | named)
    if "host" not in variables.values() and (urls := _from_literal_url(code, proposal)):
        return urls, variables
    # The code may build the names, or read them through a library.
    listed = {name: part for name, part in parts(code.examples).items() if part not in variables.values()}
    if "host" in variables.values() or not code.first(r"(?i)sqlite"):
        variables |= listed
        if "host" not in variables.values() and (urls := url_names(code, code.examples)):
            return [name for name in urls if engine_of(code.default(name)) != "sqlite"], variables
    if engine == "postgres" and code.first(r"new (pg\.)?(Pool|Client)\(\)|\bpostgres\(\)"):
        variables |= {name: part for name, part in OF_LIBPQ.items() if part not in variables.values()}
    if "host" not in variables.values() and not code.first(r"(?i)sqlite"):
        return _from_opening(code, proposal), variables
    return [], variables


def _from_opening(code: Code, proposal: Proposal) -> list[str]:
    """Ask for DATABASE_URL where a Go program opens a connection that it puts together from fixed parts."""
    opening = r"""\b(?:(?:sqlx?|gorm)\.(?:Open|\w*Connect)\("(?:postgres|pgx|mysql)", *|(?:postgres|mysql)\.Open\()"""
    fixed_host = r'(?i)host *:?= *"[\w.-]+"'  # otherwise its own settings choose the store
    lines = [line for line in code.lines(rf"{opening}(\w+)\)") if code.first(fixed_host, line.file)]
    for line in lines:
        value = edits.lookup(code, proposal, line.file, "DATABASE_URL", line.match[1])
        edits.replace(proposal, line, line.match.span(1), value, "to reach the platform's database")
    return ["DATABASE_URL"] if lines else []


def _set_switches(code: Code, proposal: Proposal, engine: str, names: list[str]) -> None:
    """Set variables such as DB_DIALECT, unless the code's own default names the engine."""
    settled = {each.name for each in code.reads if engine_of(each.default) == engine}
    for name in names:
        if name not in settled:
            usual = code.default(name)
            proposal.config(
                name, usual if engine_of(usual) == engine else _dialect(code, engine), "the kind of database"
            )


def _dialect(code: Code, engine: str) -> str:
    if engine == "postgres":
        return "postgresql" if code.language == "Python" else "postgres"
    return "mysql2" if code.uses("knex") and code.uses("mysql2") else "mysql"


def _without_tls(code: Code, proposal: Proposal, first: Line) -> None:
    """Ask for lines that do not demand TLS, which the platform's PostgreSQL lacks."""
    lines = list(code.lines(r"sslmode=(require)|\bssl: *(true|\{[^{}]*\})"))
    for line in lines:
        span, value = (line.match.span(1), "disable") if line.match[1] else (line.match.span(2), "false")
        if "://" in line.text:  # the line may have a password
            proposal.note(f"{line} demands TLS, which the platform's PostgreSQL lacks; switch that off")
        else:
            edits.replace(proposal, line, span, value, "because the platform's PostgreSQL has no TLS")
    if not lines:
        advice = "write `ssl: false` there" if code.language == "Node" else "switch that off"
        proposal.note(f"{first} may demand TLS, which the platform's PostgreSQL lacks; {advice}")


def keep_driver(code: Code, proposal: Proposal) -> None:
    """Ask for an SQLAlchemy that takes psycopg2 for postgresql://, unless the URL names that driver."""
    if not (code.uses("psycopg2", "psycopg2-binary") and code.uses("sqlalchemy", "flask-sqlalchemy")):
        return
    is_named = "+psycopg2" in str(proposal.settings) or code.first(r"\+(psycopg|asyncpg)")
    is_used = proposal.only_web or "postgres" in proposal.engines.values()
    if is_used and not (code.is_pinned("sqlalchemy") or is_named or code.uses("psycopg", "sqlmodel")):
        edits.install(code, proposal, "SQLAlchemy<2.1", "because later versions do not choose psycopg2")


def add_redis(code: Code, proposal: Proposal) -> None:
    """Ask for Redis, and name the stores that the platform lacks."""
    if other := sorted(each for each in code.packages if re.fullmatch(_ELSEWHERE, each)):
        proposal.note(f"{other[0]} needs MongoDB, which `databases` lacks; run it with `private: true` and `data`")
    names = in_production(each.name for each in code.reads)
    variables = {name: part for name, part in parts(names, r"(?:\w+_)?REDIS__?").items() if part != "name"}
    queues = code.uses("celery", "rq", "arq", "dramatiq", "bull", "bullmq", "django-rq")
    urls = [
        name
        for name in names
        if re.fullmatch(r"(\w+_)?REDIS_{0,2}(URL|URI|DSN)", name)
        or code.default(name).startswith("redis://")
        or (re.fullmatch(r"(CELERY_)?BROKER(_URL)?", name) and not code.default(name) and "redis" in drivers(code))
    ]
    if not ("redis" in drivers(code) or (queues and urls)) or any(map(proposal.is_given, (*urls, *variables))):
        return
    if not urls and "password" not in variables.values():
        proposal.note(
            "found a client of Redis, but no variable for its URL or password; let the code read REDIS_URL, "
            "and add `REDIS_URL: redis` to `databases`"
        )
        return
    options = {"name": f"{proposal.settings.get('name', 'app')}-redis"} if urls[1:] else {}
    for name in urls or ["REDIS_URL"]:
        proposal.database(name, "redis", "the code calls it", variables=variables, **options)


def _add(code: Code, proposal: Proposal, engine: str, urls: list[str], variables: dict[str, str]) -> None:
    host = f"{proposal.settings.get('name', 'app')}-{engine}"
    if code.language == "Go" and engine == "mariadb" and urls:  # its driver takes no URL
        proposal.database("MARIADB_SERVER", engine, "the code calls it", variables=variables)
        for name in urls:
            value = f"app:${{MARIADB_SERVER_PASSWORD}}@tcp({host}:3306)/app?parseTime=true"
            proposal.config(name, value, "the database, as Go's driver names it", over_image=True)
        return
    if code.language == "Go" and engine == "postgres":
        for name in ("PGSSLMODE", *(each.name for each in code.reads if re.search("SSL_?MODE$", each.name))):
            proposal.config(name, "disable", "the platform's PostgreSQL has no TLS")
    for name in urls or ["DATABASE_URL"]:
        options = {"scheme": _scheme(code, engine, name) if urls else "", "name": host if urls[1:] else ""}
        proposal.database(name, engine, "the code calls it", variables=variables, **options)


def _scheme(code: Code, engine: str, name: str) -> str:
    """Return the scheme by which SQLAlchemy finds the installed driver."""
    if code.uses("tortoise-orm") or code.first(r"""\.replace\(\s*["']://["'],\s*["']ql://"""):  # it completes it
        return "postgres" if engine == "postgres" else ""
    if code.language != "Python" or not any(re.search("sqlalchemy|sqlmodel|alembic", each) for each in code.packages):
        return ""
    written = code.default(name).partition("://")[0]
    if engine_of(written) == engine and re.fullmatch(r"[a-z]{1,20}\+[a-z0-9_]{1,20}", written):
        return written
    is_async = bool(code.first(r"create_async_engine|async_engine_from_config"))
    if is_async and code.first(r"\.replace\([^)]*\+(asyncpg|aiomysql|asyncmy)[^,]*\)"):
        return ""  # the code adds the driver itself
    order = ("psycopg2", "psycopg", "pg8000") if engine == "postgres" else ("mysqlclient", "pymysql", "mysql-connector")
    first = ("asyncpg", "psycopg") if engine == "postgres" else ("aiomysql", "asyncmy")
    installed = {re.sub("-(binary|python|c)$", "", each) for each in code.packages}
    driver = next((each for each in (*(first if is_async else ()), *order) if each in installed), "")
    if driver in ("", "mysqlclient") or (driver == "psycopg2" and code.first(_NEEDS_PLAIN_URL)):
        return ""
    return f"{'postgresql' if engine == 'postgres' else 'mysql'}+{driver.replace('-', '')}"


def in_production(names: Iterable[str]) -> list[str]:
    """Return the variables that are not for tests or development, each once."""
    return [name for name in dict.fromkeys(names) if not _NOT_IN_PRODUCTION.search(name)]


def _from_literal_url(code: Code, proposal: Proposal) -> list[str]:
    """Ask for DATABASE_URL in the place of a connection that the code spells out."""
    why = "to reach the platform's database"
    text = code.project.text("config/config.json").splitlines()  # of Sequelize
    if at := next((at for at, each in enumerate(text, 1) if re.fullmatch(r'\s*"production": *\{\s*', each)), 0):
        if named := re.findall(r'"use_env_variable": *"(\w+)"', "".join(text[at:]).partition("}")[0]):
            return named[:1]
        proposal.change(Change("config/config.json", why, ('    "use_env_variable": "DATABASE_URL",',), at + 1))
        return ["DATABASE_URL"]
    form = r"""(?:postgres|mysql)[\w+]*://[^"'`]*/\w|\w+:[^"'`]*@tcp\(|host=[^"'`]*dbname="""
    lines = list(code.lines(rf"""(?:\bf)?(["'`])(?:{form})[^"'`]*\1(?!\s*(?:[%+]|\.format))"""))
    lines = [line for line in lines if "Sprintf" not in line.text]
    for line in lines:
        edits.replace(proposal, line, line.match.span(), edits.lookup(code, proposal, line.file, "DATABASE_URL"), why)
    return ["DATABASE_URL"] if lines else []


def _from_keys(code: Code) -> dict[str, str]:
    """Return the variables in the options of a connection. The key says more than a name such as USER."""
    keys = _PARTS | {"name": "database|db|dbname"}
    for anchor in code.lines(rf"(?i)\b(?:{keys['name']}){_LOOKUP}"):
        lines = code.rows(anchor.file)[max(anchor.number - 1 - _WINDOW, 0) : anchor.number + _WINDOW]
        found = {
            name: part
            for part, key in keys.items()
            for name in in_production(re.findall(rf"(?i)\b(?:{key}){_LOOKUP}", "\n".join(lines)))[:1]
            if not re.search("REDIS|MAIL|SMTP", name)
        }
        if in_production([anchor.match[1]]) and {"user", "name"} <= set(found.values()):
            return found
    return {}


def _from_literals(code: Code, proposal: Proposal, variables: dict[str, str]) -> dict[str, str]:
    """Ask for variables in the place of the host, user and so on that the code spells out. Return all variables."""
    keys = {part: re.compile(rf"(?i)\b(?:(?:mysql|db|pg)_)?(?:{ends}){_VALUE}") for part, ends in _PARTS.items()}
    keys["name"] = re.compile(rf"(?i)\b(?:(?:mysql_|db_|pg_)?(?:database|db|dbname)|db_name){_VALUE}")
    if code.first(_BY_POSITION):
        for at, part in enumerate(("name", "user", "password")):
            keys[part] = re.compile(rf"new Sequelize\( *(?:[^,]+, *){{{at}}}({edits.STRING}|null)")
    wanted = {part: key for part, key in keys.items() if part not in variables.values()}
    found = dict(variables)
    for anchor in code.lines(r"""(?i)\b((mysql|db|pg)_)?host["'\]]*\s*[:=](?!=)(?!\s*["']0\.0\.0\.0)"""):
        start = max(anchor.number - 1 - _WINDOW, 0)
        window = code.rows(anchor.file)[start : anchor.number + _WINDOW]
        named = r"""(?i)(\b|_)(database|db|dbname|db_name)["'\]]*\s*[:=]\s*(["']|process|os)"""
        if code.language == "Go" or not re.search(f"{named}|{_BY_POSITION}", "\n".join(window)):
            continue
        for number, text in enumerate(window, start + 1):
            new = text
            for part, key in wanted.items():
                is_own_port = part == "port" and not re.search(r"\b(5432|3306)\b", text)
                if not is_own_port and (literal := key.search(new)):
                    found[name := f"DB_{part.upper()}"] = part
                    value = edits.lookup(code, proposal, anchor.file, name, "" if part == "password" else literal[1])
                    value = f"{'int' if code.language == 'Python' else 'Number'}({value})" if part == "port" else value
                    new = f"{new[: literal.start(1)]}{value}{new[literal.end(1) :]}"
            if new != text:
                why = "to reach the platform's database"
                why += ". On your machine, then set DB_PASSWORD too" if "DB_PASSWORD" in new else ""
                line = Line(anchor.file, number, text, anchor.match)
                edits.replace(proposal, line, (0, len(text)), new, why)
    return found
