"""Judge whether a host grows after its warm-up. Pure.

The verdict compares the first third of the samples with the last third. For memory it takes their medians. For open
files and nodes it takes their minima, because a request or a job in progress only adds to them.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from statistics import median

LEAST_SAMPLES = 6
_OUR_UNITS = ("utopia-", "access-log", "log-canary", "edge-names", "node-proof")
# A tolerance is an amount or a share, whichever is more. A slower leak passes, so the table also has the rate.
_OURS = {"memory": (1.0, 0.03), "files": (2, 0.05)}  # the log canary holds the logs of some 160 stopped containers
_THIRD_PARTY = {"memory": (4.0, 0.10), "files": (4, 0.10)}  # Java and Go resize their heaps in large steps
_STORES = ("elasticsearch", "prometheus", "systemd-journald")  # they fill for days, so only their restarts count
# Mesos' agent remembers each ended task for two days (salt/mesos-agent/README.md). A round ends about five.
_AGENT_MIB_PER_ROUND = 0.15
# Histories, which may still fill after the warm-up, with the most nodes of each. The group names one history.
_HISTORIES = {
    "releases of an application": (r"(/utopia/apps/[^/]+/(?:releases|events))/.+", 100),
    "receipts of an application": (r"(/utopia/apps/[^/]+/receipts)/.+", 50),
    "versions of an application": (r"(/marathon/utopia/apps/[^/]+)/.+", 50),
    "versions of the root": (r"(/marathon/utopia/roots)/.+", 50),
    "previews in those versions": (r"(/marathon/utopia/apps)/[^/]+-preview--[^/]+", 50),
    "ended sets": (r"(/utopia/sets/ended)/.+", 400),
}
_FOR_A_DAY = re.compile(r"/marathon/utopia/histories/[^/]+-preview--[^/]+")
RUNS_OF_PREVIEWS = "runs of previews, kept for a day"


@dataclass(frozen=True)
class Usage:
    """Of one unit. `cpu`: seconds. `memory`: MiB of anonymous PSS. `start`: its id; empty unless it always runs."""

    cpu: float
    memory: float
    files: int
    start: str


@dataclass(frozen=True)
class Sample:
    """`nodes`: a result of `count_nodes`. `previews`: how many were deployed so far."""

    minute: float
    units: Mapping[str, Usage]
    nodes: Counter[str]
    previews: int


@dataclass(frozen=True)
class Row:
    """`most`: the highest `after` that passes, or None if the row is not judged."""

    name: str
    before: float
    after: float
    most: float | None

    @property
    def failed(self) -> bool:
        """Return whether it has grown too much."""
        return self.most is not None and self.after > self.most


def count_nodes(paths: Iterable[str]) -> Counter[str]:
    """Return the length of the longest history of each kind, and the number of all other nodes by subtree."""
    counts: Counter[str] = Counter()
    lengths: Counter[str] = Counter()
    for path in paths:
        for kind, (pattern, _) in _HISTORIES.items():
            if found := re.fullmatch(pattern, path):
                lengths[found[1]] += 1
                counts[kind] = max(counts[kind], lengths[found[1]])
                break
        else:
            subtree = "/".join(path.split("/")[:-1][: 4 if path.startswith("/marathon/") else 3]) or "/"
            counts[RUNS_OF_PREVIEWS if _FOR_A_DAY.fullmatch(path) else subtree] += 1
    return counts


def judge(samples: Sequence[Sample], warm_up: float) -> tuple[str, list[str]]:
    """Return a table, and the reasons to fail. `warm_up`: minutes. Restarts count from the first sample."""
    problems = list(_restarts(samples))
    warm = [each for each in samples if each.minute >= warm_up]
    if len(warm) < LEAST_SAMPLES:
        return "", [*problems, f"only {len(warm)} samples after the warm-up; a verdict needs {LEAST_SAMPLES}"]
    third = len(warm) // 3
    first, last = warm[:third], warm[-third:]
    began, ended = (median(each.minute for each in part) for part in (first, last))
    rows = [*_units(first, last), *_nodes(first, last)]
    lines = [f"{'around minute':50}{began:8.1f}{ended:8.1f}{'at most':>12}{'per hour':>10}"]
    for row in rows:
        most = "not judged" if row.most is None else f"{row.most:.1f}"
        rate = (row.after - row.before) * 60 / (ended - began)
        lines.append(f"{row.name:50}{row.before:8.1f}{row.after:8.1f}{most:>12}{rate:+10.1f}")
    problems += [f"{row.name} grew from {row.before:.1f} to {row.after:.1f}" for row in rows if row.failed]
    return "\n".join(lines), problems


def _services(samples: Iterable[Sample]) -> set[str]:
    return {unit for each in samples for unit, used in each.units.items() if used.start}


def _restarts(samples: Sequence[Sample]) -> Iterator[str]:
    if not _services(samples[:1]):
        yield "no service was found"
    for unit in sorted(_services(samples[:1])):
        for each in samples:
            if unit not in each.units or each.units[unit].start != samples[0].units[unit].start:
                yield f"{unit} stopped or restarted before minute {each.minute:.1f}"
                break


def _units(first: Sequence[Sample], last: Sequence[Sample]) -> Iterator[Row]:
    for field, title, typical in (("memory", "MiB", median), ("files", "open files", min)):
        for unit in sorted(_services(first) & _services(last)):
            before, after = (
                typical(getattr(each.units[unit], field) for each in part if unit in each.units)
                for part in (first, last)
            )
            amount, share = (_OURS if unit.startswith(_OUR_UNITS) else _THIRD_PARTY)[field]
            if (unit, field) == ("mesos-agent", "memory"):
                amount += _AGENT_MIB_PER_ROUND * (last[0].previews - first[0].previews)
            most = None if unit in _STORES else before + max(amount, share * before)
            yield Row(f"{title}: {unit}", before, after, most)


def _nodes(first: Sequence[Sample], last: Sequence[Sample]) -> Iterator[Row]:
    for name in sorted({name for each in (*first, *last) for name in each.nodes}):
        before, after = (min(each.nodes[name] for each in part) for part in (first, last))
        most = before
        if name in _HISTORIES:  # the last two samples: one may come just before the oldest node is deleted
            before, after = (min(each.nodes[name] for each in part[-2:]) for part in (first, last))
            most = _HISTORIES[name][1]
        elif name == RUNS_OF_PREVIEWS:
            most += last[0].previews - first[0].previews
        yield Row(f"nodes: {name}", before, after, most)
