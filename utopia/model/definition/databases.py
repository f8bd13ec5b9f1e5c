"""List the kinds of databases, and derive what an application gets for its `databases`. Pure.

The only secret is PASSWORD of the database's own application. Its users name that secret, so no one copies the value.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from utopia.model.definition.application import Application, Database

PASSWORD = "PASSWORD"  # noqa: S105 - the name of the secret


@dataclass(frozen=True, slots=True, kw_only=True)
class Engine:
    """`versions`: the Debian release that has each major version, the oldest first. `memory`: the default in MiB."""

    title: str
    versions: Mapping[str, str]
    packages: tuple[str, ...]
    port: int
    url: str
    health: str  # it must end by itself: Docker cannot stop a check that waits for a hung server
    memory: int
    least_memory: int

    def version_in(self, release: str) -> str:
        """Return the version of a Debian release, or the oldest one for another system."""
        return next((each for each, own in self.versions.items() if own == release), next(iter(self.versions)))


ENGINES = {
    "postgres": Engine(
        title="PostgreSQL",
        versions={"15": "bookworm", "17": "trixie"},
        packages=("postgresql-{version}", "postgresql-client-{version}"),
        port=5432,
        url="postgresql://app:{password}@{address}/app",
        health="/usr/lib/postgresql/$VERSION/bin/pg_isready -h 127.0.0.1 -U app",
        memory=256,
        least_memory=128,
    ),
    "mariadb": Engine(
        title="MariaDB",
        versions={"10.11": "bookworm", "11.8": "trixie"},
        packages=("mariadb-server-core", "mariadb-server", "mariadb-client-core", "mariadb-client", "mariadb-backup"),
        port=3306,
        url="mysql://app:{password}@{address}/app",
        health="timeout -s KILL 9 mariadb-admin --defaults-file=/run/database/app.cnf -h 127.0.0.1 --skip-ssl ping",
        memory=512,
        least_memory=384,
    ),
    "redis": Engine(
        title="Redis",
        versions={"7": "bookworm", "8": "trixie"},
        packages=("redis-server", "redis-tools"),
        port=6379,
        url="redis://default:{password}@{address}/0",
        # PING fails on a full disk. Used-up connections have no code of their own.
        health="REDISCLI_AUTH=$PASSWORD timeout 9 redis-cli dbsize 2>&1 | grep -E '^[0-9]|max number of clients'",
        memory=128,
        least_memory=64,
    ),
}


def password_name(variable: str) -> str:
    """Return the name under which `config` can use the password alone."""
    return f"{variable}_{PASSWORD}"


def sources(app: Application) -> dict[str, str]:
    """Return where the scheduler finds each password."""
    return {password_name(name): f"/{app.team}/{each.name}/{PASSWORD}" for name, each in app.databases.items()}


def secret_names(app: Application) -> list[str]:
    """Return all secrets that are replaced inside variables."""
    return [*app.secrets, *sources(app)]


def urls(app: Application) -> dict[str, str]:
    """Return all variables that `databases` sets. They have references in the place of passwords."""
    return {key: value for name, each in app.databases.items() for key, value in _variables(name, each).items()}


def _variables(variable: str, database: Database) -> dict[str, str]:
    engine, password = ENGINES[database.engine], f"${{{password_name(variable)}}}"
    address = f"{database.name}:{engine.port}"
    usual, _, rest = engine.url.format(password=password, address=address).partition("://")
    start, _, name = f"{database.scheme or usual}://{rest}".rpartition("/")
    parts = {
        "host": database.name,
        "port": str(engine.port),
        "user": rest.partition(":")[0],
        "password": password,
        "name": name,
        "jdbc": f"jdbc:{database.scheme or usual}://{address}/{name}",
    }
    whole = {key: f"{start}/{each}" for key, each in {variable: name, **database.further}.items()}
    return whole | {key: parts[part] for key, part in database.variables.items()}


def other_uses(app: Application) -> tuple[str, ...]:
    """Return `uses` without the databases."""
    own = {each.name for each in app.databases.values()}
    return tuple(name for name in app.uses if name not in own)
