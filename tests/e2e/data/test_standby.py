"""A PostgreSQL with a standby keeps each confirmed row. The tests build on each other.

UTOPIA_TEST_SEED chooses the order of the faults.
"""

from __future__ import annotations

import math
import os
import random
import time
from functools import partial

import pytest
from harness.limits import stretched
from labs import lab, standby
from labs.standby import DATABASE, FAULTS, HOSTS

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

ON = {"standby": True, "memory": 384}  # with a client inside


def _faults(count=20):
    chance = random.Random(os.environ.get("UTOPIA_TEST_SEED", "1"))
    found = [*FAULTS, *chance.choices([each for each in FAULTS if "host" in each], k=count - len(FAULTS))]
    chance.shuffle(found)
    return [pytest.param(each, id=f"{number}-{each}") for number, each in enumerate(found, 1)]


def _cluster(spec):
    lab.bootstrap("cluster", "--env", spec).expect()


@pytest.fixture(scope="module")
def pair(local, story):
    story.at_end("topology", partial(_cluster, lab.SPEC))
    _cluster(lab.changed_copy(story.folder, lab.SPEC, standby.with_backups))
    made = story.once("pair", lambda: standby.Pair(story.folder))
    story.at_end("applications", made.remove)
    return made


def test_one_line_turns_it_on(pair):
    pair.deploy(version=15)
    pair.sql("CREATE TABLE IF NOT EXISTS t (n bigint)")
    with pair.writing():
        pair.deploy(**ON)
        assert sorted(pair.whole()) == list(HOSTS)
        pair.wait_for_rows()
    assert not pair.wrong()


@pytest.mark.parametrize("fault", _faults())
def test_a_fault(pair, fault):
    with pair.writing():
        seconds = pair.suffer(fault)
    lab.say(f"{fault}: no writes for {seconds:.1f} s")
    assert not pair.wrong()
    assert seconds < stretched(FAULTS[fault].goal + 15)  # on a busy machine; the benchmark has the goal itself


def test_a_lost_host_needs_no_command(pair):
    primary, _ = pair.whole()
    with pair.writing(), standby.killed(primary):
        pair.wait_for_rows()

        def explained():
            shown = pair.app.utopia(f"why -a {DATABASE}", status=None)
            return "no standby" in shown and shown

        assert "restore" not in lab.wait_for("`why` names the lost standby", explained, within=120, every=3)
    pair.whole()
    assert not pair.wrong()


@pytest.mark.parametrize("command", ["password", "export and import", "upgrade"])
def test_a_command_while_the_twin_is_the_primary(pair, command):
    pair.lead_with_twin()
    if command == "export and import":
        pair.app.utopia("database export --to dump")
        pair.sql("CREATE TABLE later ()")
        pair.app.utopia("database import --yes --from dump")
        assert pair.sql("SELECT to_regclass('later')") == []
    else:
        with pair.writing():
            pair.app.utopia(f"database {command} --yes")
            pair.wait_for_rows()
    pair.whole()
    assert not pair.missing()
    pair.rows.clear()  # other files count their timelines anew


def test_a_restore_to_a_time_before_between_and_after_two_failovers(pair):
    def is_saved():
        archive = pair.app.document("database backups")["archive"]
        return archive["state"] == "archiving" and (archive["saved"] or 0) >= moments[-1]

    moments = []
    with pair.writing():
        for fault in ("", "the primary's host is lost", "the primary's host is frozen"):
            if fault:
                pair.suffer(fault)
            for _ in range(2):  # the first waits for the base of this timeline
                moments.append(math.ceil(time.time()))
                lab.wait_for("the archive has these writes", is_saved, within=300, every=5)
    for moment in moments[1::2]:
        pair.app.utopia(f"database restore --at {moment} --yes")
        stored = pair.stored()
        assert all(stored[row.number] for row in pair.rows if row.confirmed < moment)
        assert not any(stored[row.number] for row in pair.rows if row.sent > moment)
        pair.whole()
    pair.rows.clear()


def test_the_same_check_fails_with_asynchronous_replication(pair):
    primary, other = pair.whole()
    with pair.writing():
        pair.configure(primary, synchronous_mode=False)
        lab.wait_for("asynchronous replication", lambda: pair.replication(primary) == "async", within=60)
        with standby.cut_off(primary):
            timeline = pair.rows[-1].timeline
            lab.wait_for("the next primary", lambda: pair.rows[-1].timeline > timeline, within=120)
    pair.configure(other, synchronous_mode=True)
    pair.whole()
    assert pair.wrong()
    pair.rows.clear()


def test_without_the_line_it_keeps_the_rows_of_the_twin(pair):
    pair.lead_with_twin()
    with pair.writing():
        pair.deploy()
        pair.wait_for_rows()
    assert "pair" not in pair.listed()["health"]
    assert not pair.wrong()
