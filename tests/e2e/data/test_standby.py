"""A PostgreSQL with a standby keeps each confirmed row. The tests are the steps of a story.

UTOPIA_TEST_SEED chooses the faults and their order. tests/bench/bench_standby.py prints the recorded figures.
"""

from __future__ import annotations

import json
import os
import random
import time
from functools import partial

import pytest
from harness.limits import stretched
from labs import lab, standby
from labs.standby import DATABASE, EVENTS, FAULTS, HOSTS, OPERATIONS, TEAM

from utopia_lib.base.errors import Exit
from utopia_lib.model.names import data_folder

pytestmark = [pytest.mark.e2e, pytest.mark.nightly, pytest.mark.local]

FAILOVERS = ("the primary's host is cut off", "the primary's host is frozen")  # the last two of the faults


def _faults(count=20):
    """Return each fault, and more of those that need no boot."""
    chance = random.Random(os.environ.get("UTOPIA_TEST_SEED", "1"))
    quick = [each for each in FAULTS if each.endswith(("killed", "frozen", "cut off"))]
    found = [*FAULTS, *chance.choices(quick, k=count - len(FAULTS) - len(FAILOVERS))]
    chance.shuffle(found)
    return [pytest.param(each, id=f"{number}-{each}") for number, each in enumerate(found, 1)]


@pytest.fixture(scope="module")
def pair(story):
    story.at_end("topology", partial(standby.bootstrap, lab.SPEC, "cluster"))
    made = story.once("pair", lambda: standby.Pair(story.folder))
    story.at_end("applications", made.remove)
    return made


@pytest.fixture
def survive(pair, record_property):
    """Return the function that brings the pair through an event while clients write, and checks all rows so far."""

    def run(event):
        with pair.writing():
            seconds = pair.suffer(event, partial(needs_no_command, pair) if event.endswith("lost") else lambda: None)
        wrong = pair.wrong()
        lab.say(f"{event}: no writes for {seconds:.1f} s")
        record_property(event, (len(wrong), seconds))
        assert not wrong
        assert seconds < stretched(EVENTS[event].goal + 15)  # on a busy machine; the benchmark has the goal itself

    return run


def needs_no_command(pair):
    def explained():
        shown = pair.app.utopia(f"why -a {DATABASE}", status=None)
        return "no standby" in shown and shown

    shown = lab.wait_for("`why` names the lost standby", explained, within=120, every=3)
    assert "database restore" not in shown and "data restore" not in shown


def test_one_line_turns_it_on(pair, record_property):
    pair.deploy(version=15, memory=384, standby=False)  # the memory is for a client inside
    pair.single_release = pair.app.document(f"releases -a {DATABASE}")["releases"][0]["release"]
    pair.sql("CREATE TABLE IF NOT EXISTS t (n bigint)")
    record_property("one server", pair.cost(pair.listed()["host"]))
    with pair.writing():
        pair.deploy(standby=True)
        hosts = pair.whole()
        pair.wait_for_rows()
    assert sorted(hosts) == list(HOSTS)
    record_property("with a standby", pair.cost(*hosts))
    assert not pair.wrong()


@pytest.mark.parametrize("fault", _faults())
def test_a_fault(survive, fault):
    survive(fault)


def test_the_records_that_members_read_each_second_do_not_grow(pair):
    read = "import urllib.request as r; print(r.urlopen('http://127.0.0.1:8008/history').read().decode())"
    history = json.loads(pair.in_member(pair.whole()[0], f'python3 -c "{read}"'))
    assert 0 < len(history) <= 3 < pair.rows[-1].timeline


def test_a_restore_to_a_time_before_between_and_after_two_failovers(pair, survive):
    moments = [pair.periods()[-1]["until"]]
    for fault in FAILOVERS:
        survive(fault)
        with pair.writing():
            moments.append(pair.periods(until=time.time())[-1]["until"])
            pair.wait_for_rows()
    rows, pair.rows = pair.rows, []
    for period in pair.periods():  # a former primary must not claim the time of its successor
        inside = (row for row in rows if period["from"] <= row.sent and row.confirmed <= period["until"])
        assert len({row.timeline for row in inside}) <= 1, period
    for moment in moments:
        pair.app.utopia(f"database restore --at {moment} --yes")
        stored = pair.stored()
        assert not [row for row in rows if row.confirmed < moment and stored[row.number] != 1]
        assert not [row for row in rows if row.sent > moment and stored[row.number]]
        pair.whole()


def test_the_same_check_fails_with_asynchronous_replication(pair):
    primary, other = pair.whole()
    try:
        with pair.writing():
            pair.configure(primary, synchronous_mode=False)
            lab.wait_for("asynchronous replication", lambda: pair.replication(primary) == "async", within=60)
            timeline = pair.rows[-1].timeline
            with standby.cut_off(primary):
                lab.wait_for("the next primary", lambda: pair.rows[-1].timeline > timeline, within=120)
    finally:
        pair.configure(other, synchronous_mode=True)
    pair.whole()
    assert pair.wrong()


@pytest.mark.parametrize("operation", OPERATIONS)
def test_an_operation(survive, operation):
    survive(operation)


@pytest.mark.parametrize("way", ["a rollback", "without the line"])
def test_a_single_server_keeps_the_rows_of_the_twin(pair, way):
    pair.lead_with_twin()
    with pair.writing():
        if way == "a rollback":
            pair.app.utopia(f"rollback {pair.single_release} -a {DATABASE} --yes")
        else:
            pair.deploy()
        pair.wait_for_rows()
    listed, wrong = pair.listed(), pair.wrong()
    pair.deploy(standby=True)
    assert not listed["standby"] and "pair" not in listed["health"]
    assert not wrong


@pytest.mark.parametrize("command", ["password", "export and import", "upgrade"])
def test_a_command_while_the_twin_is_the_primary(pair, command):
    pair.lead_with_twin()
    if command == "export and import":
        pair.app.utopia("database export --to ../dump")
        pair.sql("CREATE TABLE later ()")
        pair.app.utopia("database import --yes --from ../dump")
        assert pair.sql("SELECT to_regclass('later')") == []
    else:
        with pair.writing():
            pair.app.utopia(f"database {command} --yes")
            pair.wait_for_rows(*HOSTS)
    pair.whole()
    assert not pair.missing()  # not `wrong`: other files count their timelines anew
    assert pair.sql("SHOW server_version_num")[0].startswith("15") == (command != "upgrade")


def test_a_removal_leaves_nothing_of_either_member(pair):
    pair.lead_with_twin()
    assert pair.remove().returncode == Exit.OK
    assert not pair.listed()
    for host in HOSTS:
        assert not pair.in_member(host, "echo runs", check=False)
        assert not lab.on_node(host, f"ls -d {data_folder(TEAM)}/db*", check=False)
