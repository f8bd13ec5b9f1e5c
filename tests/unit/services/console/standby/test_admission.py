"""Which data a pair starts from, where Patroni has no records to go by."""

from __future__ import annotations

import json

import pytest

from services.console.records.pairs import Records
from services.console.releases import standby
from services.console.standby import admission

FIRST, TWIN = "db", "db-twin"
EMPTIED = {"pair": {"id": ""}, "sync": {"leader": "-"}}


def records(first=None, twin=None, **others):
    states = {f"states/{name}": {"offer": name, **own} for name, own in ((FIRST, first), (TWIN, twin)) if own}
    return Records({key: each if key == "leader" else json.dumps(each) for key, each in (states | others).items()})


def decide(seen, *, has_twin=True, twin_is_lost=False, is_busy=False):
    """Return the id of the pair and the only member that may lead it, or None."""
    found = admission.decide(seen, FIRST, has_twin=has_twin, twin_is_lost=twin_is_lost, is_busy=is_busy)
    return (found["pair"]["id"], found.get("sync", {}).get("leader")) if found else None


def waiting(pair="old", **more):
    return {"id": pair, "waits": True, **more}


def test_a_single_server_founds_a_pair():
    assert decide(records(waiting(""), **EMPTIED), has_twin=False) == (FIRST, FIRST)


def test_an_offer_is_taken_once():
    assert decide(records(waiting(""), pair={"id": FIRST}), has_twin=False) is None


def test_a_removed_twin_that_was_the_primary_is_awaited():
    assert decide(records(waiting(), pair={"id": "new"}, sync={"leader": TWIN}), has_twin=False) is None


@pytest.mark.parametrize(
    ("first", "twin", "expected"),
    [
        (waiting(led=2), None, None),
        (None, waiting(led=2), None),
        (waiting(led=2), waiting(led=3), ("old", TWIN)),
        (waiting(led=4), waiting(led=3), ("old", FIRST)),
        (waiting(led=3), waiting(led=3), None),
        (waiting(led=4), waiting("another", led=3), None),
        (waiting("", has_data=False), waiting(), (TWIN, TWIN)),
        (waiting("", has_data=False), None, None),
    ],
)
def test_an_empty_store_lets_no_older_or_empty_copy_win(first, twin, expected):
    assert decide(records(first, twin, **EMPTIED)) == expected


def test_a_primary_that_has_run_through_the_loss_of_the_store_goes_on():
    assert decide(records(None, {"id": "old"}, pair={"id": ""}, sync={"leader": TWIN})) == ("old", None)


@pytest.mark.parametrize("is_lost", [False, True])
def test_a_restored_folder_leads_only_without_the_twin(is_lost):
    assert decide(records(waiting(""), **EMPTIED), twin_is_lost=is_lost) == ((FIRST, FIRST) if is_lost else None)


@pytest.mark.parametrize("is_busy", [False, True])
def test_the_twin_returns_after_a_change(is_busy):
    seen = records({"id": "old"}, pair={"id": "", "alone": True}, sync={"leader": FIRST}, leader=FIRST)
    assert decide(seen, has_twin=False, is_busy=is_busy) == (None if is_busy else ("old", None))


@pytest.mark.parametrize(
    ("sync", "has_all"),
    [
        ({"leader": FIRST}, True),
        ({"leader": TWIN, "sync_standby": FIRST}, True),
        ({"leader": TWIN}, False),
        ({}, False),
    ],
)
def test_only_a_member_with_all_rows_goes_on_alone(sync, has_all):
    assert (not standby.obstacle(f"shop/{FIRST}", records(sync=sync))) == has_all


@pytest.mark.parametrize("text", ["", "[]", "{", '{"offer": 1}'])
def test_what_a_team_writes_is_no_state(text):
    assert Records({f"states/{FIRST}": text}).state(FIRST) is None
