"""The last failure of each application."""

from __future__ import annotations

import asyncio

import pytest
from unit.services.scheduler.instances.recording import MemoryStore, make_instance

from services.scheduler import clock
from services.scheduler.instances.failures import Failures
from services.scheduler.metrics import Metrics


def test_the_last_one_counts_and_is_stored() -> None:
    async def run() -> None:
        store = MemoryStore()
        failures = Failures(store, {"/old": {"message": "before"}})
        seen: list[str] = []
        failures.listen(seen.append)
        failures.record(make_instance(), "TASK_FAILED", "first")
        failures.record(make_instance(), "TASK_ERROR", "second")
        await failures.flush()
        assert {app_id: failure["message"] for app_id, failure in store.failures.items()} == {"/web": "second"}
        assert seen == ["/web", "/web"]
        failures.record(make_instance("/gone"), "TASK_FAILED", "")
        failures.keep_only({"/web"})
        await failures.flush()
        assert failures.of("/old") is None
        assert failures.of("/web") == store.failures["/web"]
        assert "/gone" not in store.failures

    asyncio.run(run())


def test_crashes_are_counted_and_lost_hosts_are_not() -> None:
    failures, metrics = Failures(MemoryStore()), Metrics()
    metrics.count_by_app("crashes_total", lambda: failures.crashes)
    for state in ("TASK_FAILED", "TASK_GONE", "TASK_LOST", "TASK_KILLED"):
        failures.record(make_instance(), state, "")
    assert metrics.prometheus() == '# TYPE crashes_total counter\ncrashes_total{app="/web"} 2\n'


def test_exits_count_for_some_minutes_and_for_one_configuration(monkeypatch: pytest.MonkeyPatch) -> None:
    failures, now = Failures(MemoryStore()), 0
    monkeypatch.setattr(clock, "now", lambda: str(now))
    monkeypatch.setattr(clock, "since", lambda moment: now - int(moment))
    for now in range(0, 2000, 100):  # noqa: B007 - the clock reads it
        failures.record_exit("/web", "v1")
    assert failures.exits("/web", "v1") == {"count": 10, "seconds": 900, "last": "1900"}
    assert (failures.exits("/web", "v2"), failures.of("/web"), failures.crashes) == (None, None, {})
    failures.record_exit("/web", "v2")
    failures.record_exit("/gone", "v2")
    failures.keep_only({"/web"})
    assert failures.exits("/web", "v2") == {"count": 1, "seconds": 900, "last": "1900"}
    assert failures.exits("/gone", "v2") is None
    now += 901
    assert failures.exits("/web", "v2") is None
