"""A client that is killed leaves no statement or lock in its database."""

from __future__ import annotations

import subprocess
from contextlib import contextmanager

import pytest
from harness.waiting import eventually
from real_servers import databases

from services.agent.executor import database_settings
from utopia.client.machine import container, docker
from utopia_lib.model.definition.databases import ENGINES

pytestmark = [pytest.mark.services, pytest.mark.nightly, pytest.mark.timeout(900)]

CLIENTS = {  # an image for an upgrade has two versions of PostgreSQL
    "postgres": "PGPASSWORD=first-password $(ls /usr/lib/postgresql/*/bin/psql | tail -n 1) -h $0 -U app -c",
    "mariadb": "MYSQL_PWD=first-password mariadb -h $0 -u app app -e",
}
LOCKS = {"postgres": "BEGIN; ALTER TABLE t ADD b int", "mariadb": "LOCK TABLES t WRITE"}
ENDLESS = {  # MariaDB's SLEEP would notice the client's end by itself
    "postgres": "SELECT pg_sleep(9000) AS {}",
    "mariadb": "SELECT BENCHMARK(1000000000000, MD5(RAND())) AS {}",
}
INTERVAL, READ_ONLY = "SHOW client_connection_check_interval", "default_transaction_read_only = on"
SESSIONS = {"postgres": "SELECT query FROM pg_stat_activity", "mariadb": "SHOW FULL PROCESSLIST"}


@contextmanager
def client(database, sql):
    """Run a statement in a container of its own, which the end of the block kills."""
    address = docker.run(["inspect", "--format={{.NetworkSettings.IPAddress}}", database.now.id], what="no address")
    command = ["sh", "-c", f'{CLIENTS[database.engine]} "$1"', address.strip(), sql]
    image = docker.run(["inspect", "--format={{.Image}}", database.now.id], what="no image").strip()
    with container.started(image, container.Options(ports={}, variables={}, command=command)) as running:
        yield
        subprocess.run(["docker", "kill", running.id], check=True, capture_output=True)


@pytest.mark.parametrize(("engine", "version"), [(name, each) for name in CLIENTS for each in ENGINES[name].versions])
def test_only_the_statement_of_the_killed_client_ends(engine, version):
    with databases.created(engine) as database, database.running(version):
        kill_one_of_two_clients(database)


def test_the_agent_corrects_an_older_postgres_without_a_restart(monkeypatch, capfd):
    def settings():
        return database.shell("psql -Atc 'SELECT pg_conf_load_time()'; cat /data/*_*/postgresql.auto.conf")

    def apply():
        database_settings.apply("/var/run/docker.sock", database.now.id)

    older = older_image(databases.image("postgres", next(iter(ENGINES["postgres"].versions))))
    monkeypatch.setattr(databases, "image", lambda *_: older)
    with databases.created("postgres") as database, database.running():
        started = database.ask("SELECT pg_postmaster_start_time()")
        assert database.ask(INTERVAL) == ["0"]
        database.shell(f"psql -c 'ALTER ROLE postgres SET {READ_ONLY}' -c 'ALTER SYSTEM SET tcp_keepalives_count = 3'")
        database.shell("psql -c 'SELECT pg_reload_conf()'")
        apply()
        eventually(lambda: database.ask(INTERVAL) == ["2s"], 60, "the setting is missing")
        before = settings()
        assert b"tcp_keepalives_count = '3'" in before
        assert b"tcp_keepalives_idle = '60'" in before
        apply()
        assert settings() == before
        assert "cannot set" not in "".join(capfd.readouterr())
        kill_one_of_two_clients(database)
        assert database.ask("SELECT pg_postmaster_start_time()") == started


def test_the_timer_visits_only_older_databases_of_the_platform(monkeypatch):
    older = {"utopia.database.program": "2", "MESOS_TASK_ID": "a"}
    labels = {
        "older": older,
        "current": {**older, "utopia.database.ends-statements": "1"},
        "local": {"utopia.database.program": "2"},
        "application": {"MESOS_TASK_ID": "b"},
        "plain": None,
    }
    visited = []
    monkeypatch.setattr("services.agent.engine.call", lambda *_: [{"Id": key, "Labels": labels[key]} for key in labels])
    monkeypatch.setattr(database_settings, "apply", lambda _socket, name: visited.append(name))
    database_settings.apply_to_running("")
    assert visited == ["older"]


def older_image(image):
    """Return an image whose server starts without the settings, as in release 0.6.0."""
    lines = (
        f"FROM {image}\nUSER root\nRUN sed -i 's/[*]_WATCH_CLIENTS, //' /opt/utopia/database/postgres.py\nUSER database"
    )
    words = ["docker", "build", "--quiet", "--tag=utopia-test-older-postgres", "-"]
    subprocess.run(words, input=lines, text=True, check=True, capture_output=True)
    return "utopia-test-older-postgres"


def kill_one_of_two_clients(database):
    def runs(name):
        return any(f"AS {name}" in row for row in database.ask(SESSIONS[engine]))

    engine = database.engine
    database.add("first")
    with client(database, ENDLESS[engine].format("report")):
        with client(database, f"{LOCKS[engine]}; {ENDLESS[engine].format('migration')}"):
            eventually(lambda: runs("report") and runs("migration"), 60, "the statements do not start")
        eventually(lambda: not runs("migration"), 60, "the statement outlasts its client")
        assert database.rows() == ["first"]
        assert runs("report")
