"""Which variables a release gets, after changes that wait, fail, or are rolled back."""

import random
import time
from asyncio import run

import pytest
from stand_ins.planning_console import APP, Planning, file, lines

from services.console.api import config as api
from services.console.config import reports, revisions
from services.console.config.revisions import Revision
from services.console.errors import ConsoleError
from services.console.records import history, spec
from services.console.records.documents import FAILED, LIVE, NOT_STARTED, ROLLED_BACK, STOPPED
from services.console.releases.request import Request


class Platform(Planning):
    def set(self, result=LIVE, **edits):
        return run(self.do("config", result, config=edits))

    def later(self, text="", **edits):
        return run(api.store_for_later(self.console, APP, Request(do="config", config=edits, file=text), "dev2"))

    def release(self, result=LIVE, **settings):
        """Deploy something new."""
        self.memory = getattr(self, "memory", 100) + 1
        return run(self.deploy(result, memory=self.memory, **settings))

    @property
    def variables(self):
        return {name: value for name, value in self.live["env"].items() if name != "PORT"}

    def listed(self, key):
        rows = run(reports.variables(self.console, APP))["variables"]
        return {each["name"]: each[key] for each in rows if each[key] is not None}

    def results(self):
        return [(each["revision"], each["result"]) for each in run(reports.history(self.console, APP))]


@pytest.fixture
def platform():
    made = Platform()
    made.release(config={"CURRENCY": "EUR"})
    return made


def refusal(action):
    with pytest.raises(ConsoleError) as caught:
        action()
    return " ".join([caught.value.what, *caught.value.lines, *caught.value.next_steps])


def test_several_variables_are_one_release_and_stay_in_later_ones(platform):
    plan = platform.set(A="1", B="")
    assert (plan["title"], lines(plan)) == ("release 1 -> 2, config 1", ["config: A  1 (new)", 'config: B  "" (new)'])
    assert platform.set(A="2", B=None)["title"] == "release 2 -> 3, config 1 -> 2"
    assert lines(platform.release(config={"CURRENCY": "EUR"})) == ["memory: 101 -> 102 MiB"]
    assert platform.variables == {"A": "2", "CURRENCY": "EUR"}
    assert not platform.set(A="2")["changed"]
    assert platform.results() == [(2, "applied by release 3"), (1, "applied by release 2")]


def test_config_before_the_first_deployment_survives_its_failure():
    platform = Platform()
    platform.later(A="1")
    assert "config: A from `utopia config`" in lines(platform.release(ROLLED_BACK))
    assert platform.results() == [(1, "release 1 was rolled back; stays for the next deployment")]
    platform.release()
    assert platform.variables == {"A": "1"}


@pytest.mark.parametrize("result", [ROLLED_BACK, STOPPED, FAILED])
@pytest.mark.parametrize("waits", [False, True])
def test_a_value_leaves_with_the_release_that_failed(platform, result, waits):
    platform.set(A="good")
    if waits:
        platform.later(A="bad")
        platform.release(result)
    else:
        platform.set(result, A="bad")
    assert (platform.listed("value")["A"], platform.listed("next")["A"]) == ("good", "good")
    assert result in platform.results()[0][1]
    note = (
        "note: the change of A is left out: release 3 did not succeed with it. `utopia config redo 2` applies it again"
    )
    assert note in lines(platform.release())
    assert platform.variables == {"A": "good"}
    assert note not in lines(platform.release())


def test_a_failed_release_that_still_runs_passes_nothing_on(platform):
    platform.set(A="good")
    platform.set(A="bad")
    run(history.change(platform.console.store, APP, 3, result=FAILED))
    assert (platform.listed("value")["A"], platform.listed("next")["A"]) == ("bad", "good")
    assert platform.results()[0] == (2, "release 3 failed and still runs")
    platform.release()
    assert platform.variables == {"A": "good"}


def test_a_release_that_never_started_takes_only_its_own_change_with_it(platform):
    platform.later(A="waits")
    platform.set(NOT_STARTED, B="lost")
    assert platform.results() == [(2, "not applied: its release did not start"), (1, "waits for the next deployment")]
    platform.release()
    assert platform.variables == {"A": "waits"}


def test_a_rollback_restores_the_config_and_keeps_what_waits(platform):
    platform.set(A="good")
    platform.set(A="bad", B="new")
    platform.later(C="waits")
    assert run(platform.do("rollback"))["title"].endswith("config 2 -> 1")
    assert platform.variables == {"A": "good", "CURRENCY": "EUR"}
    assert platform.results()[0] == (None, "applied by release 4")
    platform.release()
    assert platform.variables == {"A": "good", "C": "waits"}


def test_a_name_has_one_source(platform):
    assert "CURRENCY is set in the utopia.yaml of release 1 (`config`)" in refusal(lambda: platform.set(CURRENCY="USD"))
    assert "CURRENCY is set in the utopia" in refusal(lambda: platform.later(CURRENCY=None))
    text = "name: cart\nteam: shop\nport: 80\nconfig:\n  X: 1\nsecrets: [KEY]\n"
    said = refusal(lambda: platform.later(text, X="2", KEY="2", PORT="2"))
    assert all(place in said for place in ("(`config`, line 5)", "(`secrets`, line 6)", "(`port`, line 3)"))
    platform.set(A="1")
    assert "utopia config unset --later A" in refusal(lambda: platform.release(config={"A": "1"}))
    assert platform.results() == [(1, "applied by release 2")]


def test_a_variable_moves_between_the_sources_in_one_release(platform):
    platform.later(file(), CURRENCY="EUR")
    assert "waits for a deployment of utopia.yaml" in refusal(lambda: platform.set(A="1"))
    assert "config: CURRENCY  comes from `utopia config` now" in lines(run(platform.deploy(memory=101)))
    platform.set(CURRENCY="USD")
    platform.later(file(config={"CURRENCY": "CHF"}), CURRENCY=None)
    platform.release(config={"CURRENCY": "CHF"})
    assert (platform.variables, platform.listed("source")) == ({"CURRENCY": "CHF"}, {"CURRENCY": "file"})


def test_a_plan_is_stale_when_another_change_waits(platform):
    base = run(platform.plan("deploy", file=file()))["base"]
    platform.later(A="1")
    assert "was changed since this plan" in refusal(lambda: run(platform.do("deploy", file=file(), base=base)))


def test_of_two_changes_from_one_state_the_second_fails(platform):
    platform.later(A="1")
    second = Revision(revision=1, new={"A": "2"}, later=True)
    assert "changed in the meantime" in refusal(lambda: run(revisions.add(platform.console.store, APP, second, 0)))
    assert platform.listed("next")["A"] == "1"


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        ({"A-B": "1", "LD_PRELOAD": "x", "C": "\0"}, "this change has 3 errors"),
        ({"A": "x" * 70_000}, "A: the value has more than 64 KiB"),
        (dict.fromkeys("ABC", "x" * 50_000), "the limit is 128 KiB"),
        ({f"A{n}": "" for n in range(501)}, "the limit is 500"),
        ({"MISSING": None}, "MISSING is not set"),
    ],
)
def test_a_wrong_change_stores_nothing(platform, edits, expected):
    assert expected in refusal(lambda: platform.set(**edits))
    assert expected in refusal(lambda: platform.later(**edits))
    assert platform.results() == []


def test_config_stays_after_a_removal(platform):
    platform.set(A="1")
    platform.set(ROLLED_BACK, A="bad")
    assert "config: 1 variable stays for a new deployment; `utopia config unset NAME` removes it" in lines(
        run(platform.do("remove"))
    )
    platform.release()
    assert platform.variables == {"A": "1"}


def test_what_another_tool_has_set_and_scaled_stays(platform):
    platform.put({**platform.live, "instances": 3, "backoffSeconds": 7, "env": {**platform.live["env"], "B": "2"}})
    assert lines(platform.set(A="1")) == ["config: A  1 (new)"]
    assert (platform.live["instances"], platform.live["backoffSeconds"]) == (3, 7)
    assert platform.variables == {"A": "1", "B": "2", "CURRENCY": "EUR"}


def test_workers_get_the_variables(platform):
    platform.release(processes={"mail": "send"})
    platform.set(A="1")
    stored = spec.load(run(history.read(platform.console.store, APP, 3)).spec)
    assert stored.workers()["mail"].definition()["env"]["A"] == "1"


def test_a_console_that_knows_no_config_still_restores_the_values(platform):
    platform.set(A="1")
    document = run(history.read(platform.console.store, APP, 2)).spec
    older = {key: value for key, value in document.items() if key not in ("stored", "config_revision")}
    assert spec.load(older).definition()["env"]["A"] == "1"


@pytest.mark.parametrize("seed", range(4))
def test_any_sequence_agrees_with_a_simple_model(seed, monkeypatch):
    """Few records are kept, so that nothing may depend on a deleted one."""
    monkeypatch.setattr(history, "KEPT", 6)
    monkeypatch.setattr(revisions, "KEPT", 12)
    chance, platform = random.Random(seed), Platform()
    platform.release()
    runs, waits, good = {}, {}, {1: {}}
    for step in range(40):
        wanted = revisions.applied(runs, waits)
        name, result = chance.choice("ABC"), chance.choice([LIVE, LIVE, ROLLED_BACK])
        edit = {name: None if name in wanted and chance.random() < 0.3 else str(step)}
        do = chance.choice(["set", "later", "deploy", "rollback"])
        if do == "later":
            platform.later(**edit)
            waits |= edit
        elif do == "rollback":
            kept = run(history.numbers(platform.console.store, APP))
            target = chance.choice([number for number in good if number in kept])
            plan = run(platform.do("rollback", result, release=target))
            if plan["changed"] and result == LIVE:
                runs = good[plan["release"]] = good[target]
        else:
            plan, edit = (platform.set(result, **edit), edit) if do == "set" else (platform.release(result), {})
            waits = {} if plan["changed"] else waits | edit
            if plan["changed"] and result == LIVE:
                runs = good[plan["release"]] = revisions.applied(wanted, edit)
        run(history.prune(platform.console.store, APP))
        assert (platform.variables, platform.listed("value")) == (runs, runs), step
        assert platform.listed("next") == revisions.applied(runs, waits), step


@pytest.mark.parametrize(("age", "result"), [(0, "is starting"), (3600, "did not start")])
def test_a_change_is_stored_a_moment_before_its_release(platform, age, result):
    made = Revision(revision=1, at=time.time() - age, new={"A": "1"}, old={"A": None})
    run(revisions.add(platform.console.store, APP, made, 0))
    assert platform.results()[0][1].endswith(result)


@pytest.mark.parametrize(("name", "step"), [("KEY", "utopia secret set KEY"), ("PORT", "leave PORT out")])
def test_neither_a_secret_nor_the_port_should_move_to_config(platform, name, step):
    said = refusal(lambda: platform.later("name: cart\nteam: shop\nport: 80\nsecrets: [KEY]\n", **{name: "2"}))
    assert (step in said, "move it" in said) == (True, False)
