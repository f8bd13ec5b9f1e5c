"""The verdict of bench_endurance.py finds leaks, and accepts noise and bounded histories."""

import pytest
from bench.busy_host.growth import Sample, Usage, count_nodes, judge


def problems(*, unit="utopia-console", minutes=45, memory=None, files=None, start=None, paths=None):
    """Judge one sample and one preview a minute. The other arguments are functions of the minute."""
    samples = []
    for at in range(minutes + 1):
        used = Usage(0, memory(at) if memory else 50, files(at) if files else 20, start(at) if start else "a")
        samples.append(
            Sample(at, {} if used.start is None else {unit: used}, count_nodes(paths(at) if paths else ()), at)
        )
    return judge(samples, 15)[1]


def nodes(pattern, count=lambda at: at):
    return {"paths": lambda at: map(pattern.format, range(count(at)))}


PASSING = {
    "steady": {},
    "warm-up": {"memory": lambda at: 30 + min(at, 15)},
    "peaks": {"memory": lambda at: 50 + 40 * (at == 45), "files": lambda at: 20 + at * (at % 2)},
    "a store": {"unit": "prometheus", "memory": lambda at: 50 + at},
    "ended tasks": {"unit": "mesos-agent", "memory": lambda at: 50 + at * 0.32},
    "a run in progress": nodes("/marathon/utopia/runs/{}", lambda at: at > 43),
    "a history fills": nodes("/utopia/apps/a:b/releases/{}", lambda at: min(100, 3 * at)),
    "one history of runs for each preview": nodes("/marathon/utopia/histories/a_b-preview--{}:"),
}
FAILING = {
    "MiB: utopia-console": {"memory": lambda at: 50 + at / 10},
    "MiB: haproxy": {"unit": "haproxy", "memory": lambda at: 50 + at},
    "MiB: mesos-agent": {"unit": "mesos-agent", "memory": lambda at: 50 + at / 2},
    "open files: utopia-console": {"files": lambda at: 20 + at // 5},
    "nodes: /utopia/turns": nodes("/utopia/turns/{}", lambda at: at > 30),
    "nodes: /utopia/apps": nodes("/utopia/apps/a:b-preview--{}"),
    "nodes: releases": nodes("/utopia/apps/a:b/events/{}", lambda at: 60 + at),
    "nodes: runs of previews": nodes("/marathon/utopia/histories/a_b-preview--{}:", lambda at: 2 * at),
    "prometheus stopped or restarted before minute 3": {"unit": "prometheus", "start": lambda at: str(at < 3)},
    "utopia-console stopped or restarted before minute 30": {"start": lambda at: "a" if at < 30 else None},
    "no service": {"start": lambda _: ""},
    "only 3 samples": {"minutes": 17},
}


@pytest.mark.parametrize("case", PASSING)
def test_it_passes(case):
    assert problems(**PASSING[case]) == []


@pytest.mark.parametrize("reason", FAILING)
def test_it_fails(reason):
    [found] = problems(**FAILING[reason])
    assert found.startswith(reason)
