"""The live display as data: events in, lines out."""

from __future__ import annotations

import pytest

from bootstrap.base.board import MOST_LINES, Board, clock
from bootstrap.base.events import READY, Event, Kind

RUN = [
    Event("machines", "on 7 nodes", kind=Kind.START),
    Event("machines", "7 changes", kind=Kind.END),
    Event("zookeeper", "on 3 nodes", kind=Kind.START),
    Event("zookeeper", "ok install zookeeper", node="control-1", kind=Kind.DETAIL),
    Event("zookeeper", "8 changes (3.1 s)", node="control-1", kind=Kind.DONE),
    Event("zookeeper", "8 changes (3.2 s)", node="control-2", kind=Kind.DONE),
    Event("artifacts", "on 1 node", kind=Kind.START),
    Event("artifacts", "building utopia-mesos.deb", node="mesos"),
    Event("artifacts", "fetching elasticsearch.zip", node="elasticsearch"),
    Event("artifacts", "building utopia-services.tar", node="services"),
    Event("artifacts", READY, node="mesos"),
]


def board(events: list[Event]) -> Board:
    made = Board("local", 9, 0)
    for second, event in enumerate(events):
        made.hear(event, second)
    return made


def test_what_runs_what_is_done_and_for_how_long() -> None:
    assert board(RUN).lines(70, 80, 24) == [
        "  1:10  local: 1 of 9 phases done",
        "        machines",
        "  1:08  zookeeper      on 3 nodes, 2 done",
        "  1:04  artifacts      on 1 node",
        "          elasticsearch  fetching elasticsearch.zip",
        "          services       building utopia-services.tar",
    ]


def test_a_new_step_counts_its_nodes_anew_and_a_failed_phase_is_named() -> None:
    step = Event("zookeeper", "restarting zookeeper on control-1")
    shown = board([*RUN, step, Event("artifacts", "failed: no space", kind=Kind.FAILED)]).lines(70, 80, 24)
    assert shown[1:] == [
        "        machines, artifacts (failed)",
        "  1:08  zookeeper      restarting zookeeper on control-1",
    ]


@pytest.mark.parametrize(("width", "height"), [(200, 60), (80, 24), (40, 10), (12, 3), (3, 2), (1, 1), (0, 0)])
def test_it_fits_every_terminal(width: int, height: int) -> None:
    events = list(RUN)
    for phase in range(30):
        events.append(Event(f"ended-{phase}", "", kind=Kind.END))
        events += [Event(f"phase-{phase}", "long text\n\x1b[2J" * 40, node=f"node-{node}") for node in range(9)]
    lines = board(events).lines(4000, width, height)
    assert len(lines) <= min(MOST_LINES, max(0, height - 1))
    assert all(len(line + "^C") < width and line.isprintable() for line in lines)


@pytest.mark.parametrize(("seconds", "text"), [(0.9, "0:00"), (61, "1:01"), (3723.5, "1:02:03")])
def test_clock(seconds: float, text: str) -> None:
    assert clock(seconds) == text
