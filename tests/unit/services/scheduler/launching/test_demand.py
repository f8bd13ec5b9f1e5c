"""Test when the scheduler requests offers from Mesos."""

from __future__ import annotations

import asyncio

import pytest
from unit.services.scheduler.instances.recording import RecordingMesos, make_app

from services.scheduler.launching.demand import Demand
from services.scheduler.launching.queue import Item


class Parts:
    def __init__(self) -> None:
        self.now = 100.0
        self.mesos = RecordingMesos()
        self.demand = Demand(self.mesos, revive_interval=5.0, now=lambda: self.now)

    def update(self, **counts: int) -> tuple[list[tuple[object, ...]], float | None]:
        """Report how many instances are wanted. Return the calls to Mesos, and when to report again."""
        self.mesos.calls.clear()
        ready = [Item(make_app(f"/{name}", role="dev" if name == "dev" else "*"), n, "") for name, n in counts.items()]
        again = asyncio.run(self.demand.update(ready))
        return self.mesos.calls, again


def test_suppressed_when_nothing_is_wanted() -> None:
    parts = Parts()
    assert parts.update() == ([("suppress", ["*"])], None)
    assert parts.update() == ([], None), "it is reported once"


def test_revived_at_once_from_suppression() -> None:
    parts = Parts()
    parts.update()
    assert parts.update(web=1) == ([("revive", ["*"])], None)
    parts.update()
    assert parts.update(web=1) == ([("revive", ["*"])], None), "no interval has to pass"


def test_revived_for_more_but_not_all_the_time() -> None:
    parts = Parts()
    assert parts.update(web=1) == ([("revive", ["*"])], None)
    assert parts.update(web=1) == ([], None), "offers that did not fit are not asked for again"
    parts.now += 1
    assert parts.update(web=1, api=1) == ([], 4.0)
    parts.now += 4
    assert parts.update(web=1, api=1) == ([("revive", ["*"])], None)
    parts.now += 6
    assert parts.update(web=3, api=1) == ([("revive", ["*"])], None)
    parts.now += 6
    assert parts.update(web=2, api=1) == ([], None), "less is wanted"


def test_what_was_put_off_is_dropped_when_it_is_wanted_no_more() -> None:
    parts = Parts()
    parts.update(web=1)
    assert parts.update(web=2) == ([], 5.0)
    assert parts.update() == ([("suppress", ["*"])], None)


def test_roles() -> None:
    parts = Parts()
    assert parts.update(dev=1)[0] == [("add_roles", ["dev"]), ("suppress", ["*"]), ("revive", ["dev"])]
    assert parts.update(dev=1, web=1)[0] == [("revive", ["*"])]


def test_a_new_subscription_lifts_filters() -> None:
    parts = Parts()
    parts.update(web=1)
    parts.demand.forget()
    assert parts.update(web=1)[0] == [("revive", ["*"])]


@pytest.mark.parametrize(("agents", "wait"), [(1, 0.05), (100, 0.5), (1000, 5.0), (4000, 5.0)])
def test_returned_resources_are_requested_as_soon_as_the_size_of_the_cluster_allows(agents: int, wait: float) -> None:
    parts = Parts()
    parts.update(web=10)
    parts.demand.offered(agents)
    parts.demand.returned(["*"])
    assert parts.update(web=5) == ([], pytest.approx(wait))
    parts.now += wait
    parts.demand.returned(["*"])
    assert parts.update(web=5) == ([("revive", ["*"])], None)
    assert parts.update(web=5) == ([], None)
