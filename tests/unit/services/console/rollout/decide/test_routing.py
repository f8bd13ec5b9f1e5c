"""A route that the router rejects ends the change, in each step that sets routes."""

from dataclasses import replace

import pytest
from samples.release_documents import FILE, spec_of
from unit.services.console.rollout.decide.snapshots import APP, JOB, answered, app, snapshot

from services.console.platform.marathon import Sent
from services.console.platform.router import RouteError
from services.console.records import steps
from services.console.rollout import effects, questions
from services.console.rollout.decide import forward
from services.console.rollout.decide.rules import decide, of_step
from services.console.rollout.snapshot import Part, Role

CHANGE = replace(JOB, routes=["new.x"], routes_before=["a.x", "b.x"])
ANSWERS = {
    questions.Settings: spec_of(FILE).application,
    questions.StopSeconds: 10,
    questions.Deployments: [],
    questions.RefusedRoutes: {},
    effects.Put: Sent("2", "d"),
}
FAILURE = {"failure": {"cause": "it crashes", "advice": ""}}


def played(given, *taken, rule=of_step, broken=False):
    """Return the journal after one turn, and the accepted rules. Another application has the names in `taken`."""
    accepted = []
    while True:
        decision = decide(given, rule)
        for request in decision.requests:
            if isinstance(request, effects.Route):
                reasons = [f"{each} belongs to /pay/cart" for each in request.hosts if each in taken]
                if broken or reasons:
                    given = answered(given, (request, RouteError("not now" if broken else reasons[0])))
                    break
                accepted.append(request.hosts)
            given = answered(given, (request, ANSWERS.get(type(request))))
        else:
            if decision.journal:
                return decision.journal, accepted


def completed(job=CHANGE, **journal):
    given = snapshot(steps.WATCHING, app(deployments=()), job, {"version": "2", **journal})
    given = replace(given, parts=(*given.parts, Part(Role.DROPPED, "mail", f"{APP}.mail")))
    return played(given, "new.x", rule=lambda turn: forward._complete(turn, turn.main.app))[0]


def test_a_name_lost_during_the_deployment_rolls_it_back_before_a_worker_is_removed():
    journal = completed()
    assert (journal.step, journal.final) == (steps.REVERTING, False)
    assert journal.failure["cause"] == "new.x belongs to /pay/cart"


@pytest.mark.parametrize(("job", "final"), [(CHANGE, True), (replace(CHANGE, rolls_back=False), False)])
def test_it_also_ends_without_a_rollback(job, final):
    end = completed(job, final=final).end
    assert (end["status"], end["error"]["cause"]) == (22, "new.x belongs to /pay/cart")
    assert "utopia " in end["error"]["next"][0]


@pytest.mark.parametrize(("name", "step"), [("shop/cart", "utopia deploy"), ("shop/cart-preview--1", "utopia preview")])
def test_a_new_name_of_another_owner_changes_nothing(name, step):
    journal, accepted = played(snapshot(steps.SENDING, app("1", 1, ()), replace(CHANGE, app=name)), "new.x")
    assert (journal.end["status"], accepted) == (3, [["a.x", "b.x"]])
    assert step in journal.end["error"]["next"][0]


def test_a_lost_former_name_does_not_block_the_release_that_drops_it():
    journal, accepted = played(snapshot(steps.SENDING, app("1", 1, ()), CHANGE), "a.x")
    assert (journal.step, accepted) == (steps.WATCHING, [["b.x", "new.x"]])


@pytest.mark.parametrize(("taken", "rule"), [(["a.x"], ["b.x"]), (["a.x", "b.x"], ["cart.shop"])])
def test_a_rollback_restores_the_names_that_are_still_free(taken, rule):
    journal, accepted = played(snapshot(steps.BACK, app("1", 1, ()), CHANGE, FAILURE), *taken)
    assert (journal.end["status"], accepted) == (21, [rule])
    assert "a.x belongs to /pay/cart" in str(journal.events)


def test_a_rollback_ends_although_the_router_rejects_each_rule():
    journal, _ = played(snapshot(steps.BACK, app("1", 1, ()), CHANGE, FAILURE), broken=True)
    assert journal.end["status"] == 21
    assert "not now" in str(journal.events)


def test_a_removal_ends_although_the_router_keeps_its_rule():
    journal, _ = played(snapshot(steps.WATCHING, None, replace(CHANGE, do="remove", definition=None)), broken=True)
    assert (journal.end["status"], journal.end["error"]["cause"]) == (22, "not now")
