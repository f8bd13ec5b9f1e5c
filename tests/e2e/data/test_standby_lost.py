"""A PostgreSQL with a standby loses every machine, and later both members in turn. The tests build on each other."""

from __future__ import annotations

import time

import pytest
from clients.marathon_api import IMAGE, SERVER
from labs import backup_lab, lab, restore_lab
from labs.applications import Application

from bootstrap.drivers.docker_cli import docker
from utopia_lib.base.errors import Exit

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

NAME, DATABASE = "pair", "lost/db"
NO_TAKEOVER = 30  # s, longer than a failover takes


def with_store(topology):
    """The edge moves too, so that the console stays in reach without either agent."""
    topology["nodes"]["agent-1"]["roles"].remove("ingress")
    topology["nodes"]["control-1"]["roles"] += ["ingress", "failover-store"]
    topology["driver"]["publish"]["control-1"] = topology["driver"]["publish"].pop("agent-1")


@pytest.fixture(scope="module")
def env(story):
    return backup_lab.running(story, NAME, restore_lab.OLD, agents=2, change=with_store)


@pytest.fixture(scope="module")
def app(env):
    return Application(NAME, env.folder / "app").write(
        **{"name": "app", "team": "lost", "image": IMAGE, "command": ["sh", "-c", SERVER], "port": 8080},
        **{"health": "/", "cpu": 0.05, "memory": 32, "update": {"watch": 0, "stop": "1s"}},
        databases={"DATABASE_URL": {"engine": "postgres", "version": 15, "name": "db", "standby": True}},
    )


def sql(app, text):
    return app.utopia("database connect", "-qAtc", text).split()


def members(app):
    (listed,) = app.document("database list", status=None)["databases"]
    return listed.get("health", {}).get("pair") or {}


def whole(app):
    """Wait for a synchronous standby, and return both members."""
    found = lab.wait_for(
        "a synchronous standby", lambda: (each := members(app)).get("synchronous") and each, within=240
    )
    return found["primary"], found["standby"]


def test_the_twin_takes_rows_before_and_after_a_backup(env, app):
    app.utopia("deploy")
    whole(app)
    app.utopia("database switch --yes")
    assert whole(app)[0]["app"] == f"{DATABASE}-twin"
    sql(app, "CREATE TABLE t AS SELECT 'before' AS word")
    env.run("backup").expect()
    sql(app, "INSERT INTO t VALUES ('after')")
    moment = time.time()

    def is_saved():
        return (app.document("database backups")["archive"]["saved"] or 0) >= moment

    lab.wait_for("the archive has these rows", is_saved, within=300, every=3)


def test_a_whole_restore_at_other_addresses_brings_back_both_members(env, app):
    env.destroy()
    restore_lab.move(env)
    restore_lab.restore(env).expect()
    assert sql(app, "SELECT word FROM t ORDER BY word") == ["after", "before"]
    primary, _ = whole(app)
    app.utopia("database switch --yes")
    assert whole(app)[1]["host"] == primary["host"]
    assert sql(app, "SELECT word FROM t ORDER BY word") == ["after", "before"]


def test_no_switch_comes_after_a_release_is_live(app):
    def started():
        """Return the start of the primary, and its timeline."""
        return sql(app, "SELECT pg_postmaster_start_time(), left(pg_walfile_name(pg_current_wal_lsn()), 8)")

    def twin():
        return app.attempt(f"exec -a {DATABASE}-twin", "printenv", "MEMORY").stdout.strip()

    former = whole(app)[0]["app"]
    database = {"engine": "postgres", "version": 15, "name": "db", "standby": True, "memory": 320}
    assert "switches" in app.write(databases={"DATABASE_URL": database}).utopia("deploy")
    before = started()
    lab.wait_for("the twin follows", lambda: twin() == "320", within=180, every=2)
    assert whole(app)[0]["app"] == DATABASE
    assert started() == before
    if former != DATABASE:  # the twin's deployment may still refuse it
        lab.wait_for("a switch back", lambda: not app.attempt("database switch --yes").returncode, within=60, every=2)


def test_a_standby_that_lacks_rows_is_promoted_only_by_force(env, app):
    first, second = (each["host"] for each in whole(app))
    docker("kill", lab.container(NAME, second))
    sql(app, "INSERT INTO t VALUES ('alone')")
    docker("kill", lab.container(NAME, first))
    docker("start", lab.container(NAME, second))
    lab.wait_for("the former standby", lambda: env.on(second, "pgrep -x postgres", check=False), within=240, every=3)
    time.sleep(NO_TAKEOVER)
    shown = app.utopia(f"why -a {DATABASE}", status=Exit.PROBLEM)
    assert "has no primary" in shown and f"database switch {DATABASE} --force" in shown
    app.utopia(f"database switch --force {second} --yes")
    assert sql(app, "SELECT word FROM t ORDER BY word") == ["after", "before"]
    docker("start", lab.container(NAME, first))
    assert whole(app)[0]["host"] == second
