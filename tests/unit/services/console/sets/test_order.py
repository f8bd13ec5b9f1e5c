"""Members of a set overlap unless they need each other, or room. Sets of 0.6.0 finish one by one."""

import asyncio
import time
from dataclasses import replace
from unittest import mock

import pytest
from stand_ins.planning_console import Planning, file

from services.console.records import sets
from services.console.records.sets import Member, Set
from services.console.releases.request import Request
from services.console.sets import admission, conduct, members, order
from services.console.sets.decide import Snapshot
from services.console.sets.wanted import Entry, Wanted
from services.console.settings import Registry

NAME = "0" * 16
STORE = {"databases": {"URL": {"engine": "redis", "name": "store"}}}
FULL = {"status": 20, "what": "it does not fit"}


@pytest.fixture
def platform():
    made = Planning(registry=Registry(push="r.example.com", pull="r.example.com"))
    del made.answers["/master/slaves"]["slaves"][1:]  # one host with 65536 MiB
    return made


def accept(platform, **files):
    entries = [
        Entry(
            app=f"shop/{name}",
            request=Request(do="deploy", file=file(name=name, instances=1, owner="o", health="/", **own)),
        )
        for name, own in files.items()
    ]
    wanted = Wanted(members=tuple(entries), images={"shop/store": "redis:7"})
    return asyncio.run(admission.accept(platform.console, NAME, wanted, "ana"))


def test_members_wait_for_what_they_use_and_for_users_of_their_database(platform):
    found = accept(platform, a={}, b=STORE, c={"uses": ["a"]}, d=STORE, e={"uses": ["c"]}, f={})
    assert [(each.app[5:], each.after) for each in found.members] == [
        *[("a", []), ("store", []), ("b", [1]), ("c", [0])],
        *[("store", [2]), ("d", [4]), ("e", [0, 3]), ("f", [])],
    ]
    assert [each.app[5:] for each in found.present] == ["a", "store", "f"]


def test_no_more_than_the_bound_have_a_turn(platform):
    found = accept(platform, **{f"w{at}": {} for at in range(order.AT_ONCE + 2)})
    assert len(found.present) == order.AT_ONCE
    watched = replace(found, members=[replace(found.members[0], result=sets.WATCHED), *found.members[1:]])
    assert len(order.with_turns(watched, 1).present) == order.AT_ONCE + 1


@pytest.mark.parametrize(("memory", "after"), [(64, []), (40000, None)])
def test_a_member_runs_alone_if_its_old_instances_need_the_room(platform, memory, after):
    asyncio.run(platform.deploy(instances=1, memory=memory))
    found = accept(platform, a={}, cart={"memory": memory + 1}, c={})
    assert [each.after for each in found.members] == [[], after, []]
    assert len(found.present) == (1 if after is None else 3)


class Jobs:
    """Deployments that end at their second observation, with the status in `ends`. `steps`: starts and ends."""

    def __init__(self, monkeypatch, *running, ends=None, refusals=()):
        self.steps, self._looks, self._ends, self._refusals = [], dict.fromkeys(running, 0), ends or {}, list(refusals)
        monkeypatch.setattr(members, "observe", self._observe)
        monkeypatch.setattr(members, "start", self._start)
        monkeypatch.setattr(conduct, "LOOK_SECONDS", 0)
        monkeypatch.setattr(conduct, "time", mock.Mock(time=time.time, monotonic=lambda: 0))

    async def _observe(self, _console, _found, member, _ahead):
        if member.id not in self._looks:
            return Snapshot(now=time.time())
        self._looks[member.id] += 1
        if self._looks[member.id] < 2:
            return Snapshot(now=time.time(), release=1)
        self.steps.append(f"{member.id} ends")
        return Snapshot(now=time.time(), release=1, end={"status": self._ends.get(member.id, 0)})

    async def _start(self, _console, _found, member):
        if member.id in self._refusals:
            self._refusals.remove(member.id)
            self.steps.append(f"{member.id} is refused")
            return Snapshot(now=time.time(), refusal=FULL)
        self._looks[member.id] = 0
        self.steps.append(f"{member.id} starts")
        return Snapshot(now=time.time(), release=1)


def finished(platform, stored):
    async def story():
        await platform.console.store.create(f"{sets.OPEN}/{NAME}", stored)
        await asyncio.wait_for(conduct._conduct(platform.console, NAME), 60)
        return await sets.read(platform.console.store, NAME)

    found = asyncio.run(story())
    return found.end["status"], *(each.result for each in found.members)


def new(**after):
    listed = [Member(app=f"shop/{name}", do="deploy", id=name, after=own) for name, own in after.items()]
    return Set(id=NAME, by="ana", at=1, members=listed)


def of_0_6_0(*results, **more):
    own = {"do": "deploy", "user": "", "preview": "", "ticket": ""}
    listed = [
        own | {"app": f"shop/{name}", "id": name, "result": result, "started": result != "not started", "release": 1}
        for name, result in zip("abcd", results, strict=True)
    ]
    return {"id": NAME, "by": "ana", "at": 1, "since": 2, "members": listed, "end": None, "failure": None, **more}


@pytest.mark.parametrize("stored", ["running", "not started"])  # a leader can die before it stores the start
def test_a_half_finished_set_of_0_6_0_continues_one_by_one(platform, monkeypatch, stored):
    jobs = Jobs(monkeypatch, "b")
    assert finished(platform, of_0_6_0("deployed", stored, "not started", "not started")) == (0, *["deployed"] * 4)
    assert jobs.steps == ["b ends", "c starts", "c ends", "d starts", "d ends"]


def test_a_new_password_of_0_6_0_reaches_the_users_after_a_failed_one(platform, monkeypatch):
    Jobs(monkeypatch, "c")
    stored = of_0_6_0("deployed", "failed", "not started", "not started", password="shop/a", failure={"status": 21})
    assert finished(platform, stored) == (21, "deployed", "failed", "deployed", "deployed")


def test_a_member_that_is_refused_among_others_gets_one_turn_alone(platform, monkeypatch):
    jobs = Jobs(monkeypatch, refusals="b")
    assert finished(platform, new(a=[], b=[], c=[0])) == (0, *["deployed"] * 3)
    assert jobs.steps == ["a starts", "b is refused", "a ends", "b starts", "b ends", "c starts", "c ends"]


def test_a_second_refusal_ends_the_set(platform, monkeypatch):
    Jobs(monkeypatch, refusals="bb")
    assert finished(platform, new(a=[], b=[], c=[0])) == (20, "deployed", "failed", "not started")


def test_the_worst_failure_is_the_end_and_nothing_starts_after_one(platform, monkeypatch):
    jobs = Jobs(monkeypatch, ends={"b": 21, "c": 22})
    assert finished(platform, new(a=[], b=[], c=[], d=[0])) == (22, "deployed", "failed", "failed", "not started")
    assert "d starts" not in jobs.steps


def test_slow_starts_end_at_a_failure_of_an_earlier_one(platform, monkeypatch):
    jobs = Jobs(monkeypatch, ends={"a": 21})
    monkeypatch.setattr(conduct, "LOOK_SECONDS", -1)  # each start takes too long
    assert finished(platform, new(a=[], b=[], c=[], d=[])) == (21, "failed", "deployed", "not started", "not started")
    assert "c starts" not in jobs.steps
