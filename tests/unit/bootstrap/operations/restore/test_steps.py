"""A repeated restore overwrites nothing that services may have written since."""

import pytest

from bootstrap.backups import service
from bootstrap.base.errors import BusyError, RefusedError
from bootstrap.operations.restore import steps
from bootstrap.operations.restore.plans import RestorePhase
from bootstrap.state import unfinished_restore
from bootstrap.topology import config, plan

BACKUP = "20260101-000000"


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    context = steps.Restoration(plan.make(config.load("small")), print, None, {})
    functions = {step.name: step.function for step in (steps.STATE, steps.HOLD, steps.END_HOLD, *steps.LOAD.values())}
    return lambda name: functions[name](context, RestorePhase(name, "restore.steps", (), ("admin-1",), backup=BACKUP))


def test_a_load_waits_for_that_of_a_killed_attempt_and_is_not_repeated(run, monkeypatch):
    calls = []

    def call(_context, *words, **_options):
        calls.append(words)
        if len(calls) == 1:
            raise BusyError("a load is running")
        return {"facts": {"notes": ["shop/db: not restored"]}}

    monkeypatch.setattr(service, "call", call)
    monkeypatch.setattr(steps, "_BUSY_SECONDS", 0)
    unfinished_restore.keep("small", unfinished_restore.Record(BACKUP, "mark"))
    assert run("load-data").warnings == ("shop/db: not restored",)
    assert run("load-data").changes == {}
    assert calls == [("load", BACKUP, "data")] * 2


def test_a_restore_that_another_operator_has_completed_stops_before_its_loads(run):
    with pytest.raises(RefusedError) as refused:
        run("hold")
    assert refused.value.lines == ("another run has completed the restore",)


def test_only_the_load_of_data_gets_the_newest_states(run, monkeypatch):
    calls = []
    monkeypatch.setattr(service, "call", lambda _context, *words, **_: calls.append(words[2:]) or {"facts": {}})
    monkeypatch.setattr(steps.Restoration, "newest", True)
    unfinished_restore.keep("small", unfinished_restore.Record(BACKUP, "mark", ("state",)))
    for name in ("state", "load-images", "load-data"):
        run(name)
    assert calls == [("images",), ("data", "--newest")]
    with pytest.raises(RefusedError) as refused:
        unfinished_restore.refuse("small")
    assert refused.value.next_step.endswith(f"bootstrap restore {BACKUP} --newest")
