"""The members of a pair, with the real Patroni, PostgreSQL and etcd."""

from __future__ import annotations

import signal
import time

import pytest
from harness.waiting import eventually
from real_servers import database_pair
from real_servers.database_pair import APP, FIRST, TWIN

from bootstrap.drivers.docker_cli import docker

pytestmark = [pytest.mark.services, pytest.mark.timeout(1800)]


@pytest.fixture
def pair(tmp_path):
    """Yield a pair that was a single server with the row 1."""
    with database_pair.created(tmp_path) as made:
        made.start(FIRST, standby=False)
        eventually(lambda: made.ask(FIRST, "CREATE TABLE t AS SELECT 1 AS n") == [], 60, "no single server")
        made.start(FIRST)
        made.wait_for(FIRST)
        made.start(TWIN)
        made.wait_for(FIRST, TWIN)
        yield made


def add(pair, name, number):
    assert pair.ask(name, f"INSERT INTO t VALUES ({number})") == []


def rows(pair, name):
    return "".join(pair.ask(name, "SELECT n FROM t ORDER BY n"))


def test_a_single_server_gets_a_standby_switches_and_goes_on_alone(pair):
    assert pair.ask(TWIN, "INSERT INTO t VALUES (9)") is None
    pair.switch()
    pair.wait_for(TWIN, FIRST)
    add(pair, TWIN, 2)
    pair.stop(TWIN)
    pair.wait_for(FIRST)
    pair.start(FIRST, standby=False)
    eventually(lambda: pair.ask(FIRST, "INSERT INTO t VALUES (3)") == [], 60, "no single server")
    assert rows(pair, FIRST) == "123"


@pytest.mark.nightly
def test_a_thawed_primary_confirms_nothing_and_rejoins(pair):
    docker("pause", pair.container(FIRST))
    try:
        pair.wait_for(TWIN)
        add(pair, TWIN, 2)
    finally:
        docker("unpause", pair.container(FIRST))
    assert pair.ask(FIRST, "INSERT INTO t VALUES (9)") is None
    pair.wait_for(TWIN, FIRST)
    pair.switch()
    pair.wait_for(FIRST, TWIN)
    assert rows(pair, FIRST) == "12"


@pytest.mark.nightly
def test_a_copy_that_lacks_rows_waits_also_with_an_empty_store(pair):
    pair.switch()
    pair.wait_for(TWIN, FIRST)
    pair.stop(FIRST)
    pair.wait_for(TWIN)
    add(pair, TWIN, 2)
    pair.stop(TWIN)
    pair.as_console(lambda console: console.failover.revoke(APP))
    eventually(lambda: "pair" in pair.records.texts and not pair.records.id, 60, "no new login")
    pair.start(FIRST)
    eventually(lambda: pair.records.state(FIRST), 60, "no state")
    time.sleep(10)
    assert pair.ask(FIRST, "INSERT INTO t VALUES (9)") is None
    pair.start(TWIN)
    pair.wait_for(TWIN, FIRST)
    assert rows(pair, TWIN) == "12"


@pytest.mark.nightly
def test_a_new_pair_of_the_newest_version_serves_without_the_store(tmp_path):
    with database_pair.created(tmp_path, "17") as pair:
        pair.start(FIRST)
        pair.wait_for(FIRST)
        pair.start(TWIN)
        pair.wait_for(FIRST, TWIN)
        [store] = pair.store.members
        store.signal(signal.SIGSTOP)
        try:
            end = time.monotonic() + 35  # longer than the lease
            while time.monotonic() < end:
                assert pair.ask(FIRST, "CREATE TABLE t (); DROP TABLE t") == []
                time.sleep(1)
        finally:
            store.signal(signal.SIGCONT)
        pair.switch_until(TWIN)
        pair.wait_for(TWIN, FIRST)
