"""What `plan` and `deploy` say about free capacity: each case is a definition, the agents, and the answer."""

from __future__ import annotations

from typing import Any

import pytest
from harness.work import Lines

from services.console.explain.capacity import assess, present
from services.console.explain.placement import Need, Present, simulate
from services.console.platform.marathon import App, Instance
from services.console.platform.mesos import Agent

APART = [["hostname", "UNIQUE"]]
SMALL = {"instances": 1, "cpus": 0.1, "mem": 100}
ASK = "or ask an operator for more capacity"


def agent(name: str, mem: float = 1000, **more: Any) -> Agent:
    free = {"cpus": more.pop("cpus", 4.0), "mem": mem, "disk": 10000.0, "gpus": 0.0}
    return Agent(name, name, free, **{"ports": ((31000, 31999),), **more})


def running(definition: dict[str, Any], *hosts: str, stays: bool = False) -> list[Present]:
    return [Present(f"old-{number}", host, Need.of(definition), stays) for number, host in enumerate(hosts)]


REPORT = {"instances": 3, "cpus": 0.5, "mem": 6144, "constraints": APART}
HOSTS = [
    *(agent("agent-02", 9830), agent("agent-05", 7100), agent("agent-07", 5020)),
    *(agent(f"agent-1{number}", 2900 - number) for number in range(7)),
]
ONE_MORE = {"instances": 2, "cpus": 0.1, "mem": 600, "upgradeStrategy": {"maximumOverCapacity": 0.5}}
FIXED = {
    **SMALL,
    "networks": [{"mode": "container/bridge"}],
    "container": {"portMappings": [{"containerPort": 80, "hostPort": 31080}]},
}

# name: (definition, agents, running instances, expected parts of the answer)
CASES: dict[str, tuple[dict[str, Any], list[Agent], list[Present], dict[str, Any]]] = {
    "fits": (SMALL, [agent("a")], [], {"fits": True, "text": "sufficient", "lines": [], "hosts": ["a"]}),
    "the largest hosts come first": (
        {**SMALL, "instances": 2, "constraints": APART},
        [agent("a", 500), agent("b", 900), agent("c", 700)],
        [],
        {"fits": True, "hosts": ["b", "c"]},
    ),
    "the design's transcript": (
        REPORT,
        HOSTS,
        [],
        {
            "fits": False,
            "text": "INSUFFICIENT: 2 of 3 instances fit",
            "lines": [
                "Each instance needs 6144 MiB of memory on a separate host.",
                "agent-02   9830 MiB free   fits 1 instance",
                "agent-05   7100 MiB free   fits 1 instance",
                "agent-07   5020 MiB free   1124 MiB short",
                "7 other hosts have less than 3000 MiB free.",
            ],
            "cause": "only 2 hosts have enough free memory",
            "next": ["set `memory: 5020` or `instances: 2` in utopia.yaml", ASK],
        },
    ),
    "fewer hosts than instances": (
        {"instances": 3, "cpus": 0.5, "mem": 1500, "constraints": APART},
        [agent("a", 1888), agent("b", 1856)],
        [],
        {
            "text": "INSUFFICIENT: 2 of 3 instances fit",
            "cause": "`place: {apart: host}` allows one instance per host, and all hosts have one",
            "next": ["set `instances: 2` in utopia.yaml", ASK],
        },
    ),
    "no host at all": (
        SMALL,
        [],
        [],
        {"fits": False, "text": "INSUFFICIENT: 0 of 1 instance fit", "cause": "the platform has no hosts"},
    ),
    "cpu": (
        {**SMALL, "cpus": 2},
        [agent("a", cpus=1.5)],
        [],
        {
            "lines": ["Each instance needs 2 cores of CPU.", "a   1.5 cores free   0.5 cores short"],
            "cause": "no host has enough free CPU",
            "next": [ASK.removeprefix("or ")],
        },
    ),
    "one host has the attribute": (
        {**SMALL, "instances": 2, "constraints": [*APART, ["zone", "IS", "a"]]},
        [agent("a", attributes={"zone": "a"}), agent("b", attributes={"zone": "b"}), agent("c")],
        [],
        {
            "text": "INSUFFICIENT: 1 of 2 instances fit",
            "lines": [
                "Each instance needs 100 MiB of memory on a separate host.",
                "2 of 3 hosts do not match `place: {only: {zone: a}}`.",
                "a   1000 MiB free   fits 1 instance",
            ],
            "cause": "`place: {apart: host}` excludes all other hosts",
            "next": ["set `instances: 1` in utopia.yaml", ASK],
        },
    ),
    "no host has the attribute": (
        {**SMALL, "constraints": [["zone", "IS", "x"]]},
        [agent("a")],
        [],
        {"cause": "no host matches `place: {only: {zone: x}}`", "next": [ASK.removeprefix("or ")]},
    ),
    "a port that another application uses": (
        FIXED,
        [agent("a", used_ports=((31080, 31080),))],
        [],
        {"lines": ["Each instance needs port 31080 of its host.", "a   1000 MiB free   no free port"]},
    ),
    "a port that no agent offers": (
        {**FIXED, "container": {"portMappings": [{"containerPort": 80, "hostPort": 80}]}},
        [agent("a")],
        [],
        {"fits": False, "cause": "no host has enough free ports"},
    ),
    "old instances do not count for `apart`, but use memory": (
        {**ONE_MORE, "mem": 500, "constraints": APART},
        [agent("a", 500), agent("b", 500)],
        running({**ONE_MORE, "mem": 500}, "a", "b"),
        {"fits": True},
    ),
    "no capacity for the extra instance of an update": (
        ONE_MORE,
        [agent("a", 400), agent("b", 400)],
        running(ONE_MORE, "a", "b"),
        {
            "fits": False,
            "text": "INSUFFICIENT: the update starts a new instance before an old one stops, and no host has space",
            "next": ["set `update: {extra: 0}` in utopia.yaml, so that an old instance stops first", ASK],
        },
    ),
    "an old instance stops first": (
        {**ONE_MORE, "upgradeStrategy": {"minimumHealthCapacity": 0.5, "maximumOverCapacity": 0}},
        [agent("a", 400), agent("b", 400)],
        running(ONE_MORE, "a", "b"),
        {"fits": True},
    ),
    "two more instances next to those that stay": (
        {**SMALL, "instances": 4, "constraints": APART},
        [agent(name) for name in "abc"],
        running(SMALL, "a", "b", stays=True),
        {
            "text": "INSUFFICIENT: 3 of 4 instances fit",
            "lines": [
                "Each instance needs 100 MiB of memory on a separate host.",
                "c   1000 MiB free   fits 1 instance",
                "a   1000 MiB free   excluded by `place: {apart: host}`",
                "b   1000 MiB free   excluded by `place: {apart: host}`",
            ],
        },
    ),
    "fewer instances always fit": (SMALL, [agent("a", 0)], running(SMALL, "a", "a", stays=True), {"fits": True}),
}


@pytest.mark.parametrize(("definition", "agents", "present", "expected"), CASES.values(), ids=CASES)
def test_capacity(
    definition: dict[str, Any], agents: list[Agent], present: list[Present], expected: dict[str, Any]
) -> None:
    answer = assess(definition, agents, present)
    assert {key: answer[key] for key in expected} == expected


def test_instances_stay_when_only_their_number_changes() -> None:
    live = App("/a/b", {**SMALL, "id": "/a/b"}, "2", "1", (Instance("i", "a", "1", running=True, healthy=None),))
    assert present({**live.definition, "instances": 3}, live)[0].stays
    assert not present({**live.definition, "cpus": 3}, live)[0].stays


def test_a_large_platform_takes_little_time() -> None:
    wanted = {**SMALL, "instances": 2000, "constraints": APART, "upgradeStrategy": {"maximumOverCapacity": 0.001}}
    names = [f"agent-{number}" for number in range(4000)]
    with Lines(most=15_000_000):  # it needs 6.5 million
        result = simulate(Need.of(wanted), map(agent, names), running(wanted, *names[:2000]))
    assert not result.missing
