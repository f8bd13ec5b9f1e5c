"""Graphs: their lines, axes, marks and texts."""

from __future__ import annotations

import random
import re
from collections.abc import Mapping

import pytest

from services.console.explain.trends import CPU, DAY, FAILED, HOUR, PERIODS, REQUESTS, WEEK, Curve, Metric, Past, Window
from services.console.pages import charts
from services.console.platform.metrics import Sample
from services.console.records.documents import LIVE, Release

NOON = 1797595200  # of a Friday
WINDOW = Window(HOUR, NOON)


def points(values: Mapping[int, float]) -> list[Sample]:
    """Return points. The keys are minutes before noon."""
    return sorted((NOON - ago * 60, value) for ago, value in values.items())


def chart(values: Mapping[int, float], metric: Metric = REQUESTS, limit: float = 0.0) -> charts.Chart:
    return charts.graphs(Past(WINDOW, [Curve(metric, points(values), limit)], [])).charts[0]


def test_a_line_ends_at_a_gap_and_a_single_value_is_as_wide_as_its_step() -> None:
    found = chart({59: 100, 58: 50, 0: 0})
    assert found.shape.line == "M0.0,0.0 0.8,0.0 2.5,50.0 3.33,50.0M98.33,100.0 99.2,100.0 100.0,100.0"
    assert found.shape.area.count("Z") == 2
    assert found.ticks == [(100, "0"), (50, "50"), (0, "100")]
    assert found.values[0] == (0, "11:01: 100/min")


@pytest.mark.parametrize(
    ("found", "latest", "summary", "limit"),
    [
        (chart({5: 1.5, 0: 1}, CPU, 2), "1 cores", "at most 1.5 cores of 2, at 11:55", 0),
        (chart({0: 4}, CPU, 2), "4 cores", "at most 4 cores of 2, at 12:00", 50),
        (chart({1: 12}), "", "at most 12/min, at 11:59", None),
        (chart({0: 0}, FAILED), "0/min", "none", None),
        (chart({}, FAILED), "", "nothing was measured", None),
    ],
    ids=["below the limit", "above the limit", "no value now", "zero", "unknown is not zero"],
)
def test_captions(found: charts.Chart, latest: str, summary: str, limit: float | None) -> None:
    assert (found.latest, found.summary, found.limit) == (latest, summary, limit)


def test_the_time_axis_has_round_times() -> None:
    found = {
        period: [tick.text for tick in charts.graphs(Past(Window(period, NOON + 7), [], [])).ticks]
        for period in PERIODS.values()
    }
    assert found == {
        HOUR: ["11:15", "11:30", "11:45", "12:00"],
        DAY: ["18:00", "00:00", "06:00", "12:00"],
        WEEK: ["Sat", "Sun", "Mon", "Tue", "Wed", "Thu", "Fri"],
    }


def test_each_release_has_a_mark_and_numbers_do_not_overlap() -> None:
    releases = [
        Release(release=number, id="", by="dev1", why="fix", at=NOON - ago, result=LIVE)
        for number, ago in ((3, 900), (2, 936), (1, 1800))
    ]
    marks = charts.graphs(Past(WINDOW, [], releases)).marks
    assert [mark[:3] for mark in marks] == [(75, 3, True), (74, 2, False), (50, 1, True)]
    assert marks[0].text == "release 3 by dev1 at 11:45, live: fix"


def test_a_small_graph_shows_failures_only_where_there_were_some() -> None:
    requests = Curve(REQUESTS, points({1: 10, 0: 20}))
    assert charts.spark(WINDOW, requests, points({1: 0, 0: 0}))[2:] == ("", "at most 20/min")
    found = charts.spark(WINDOW, requests, points({1: 0, 0: 5}))
    assert found[2:] == ("M98.33,75.0 99.2,75.0 100.0,75.0", "at most 20/min, some failed")


def test_numbers() -> None:
    values = (0, 0.001, 0.025001, 12.54, 480.4, 9999, 12_345, 2_500_000)
    assert list(map(charts.number, values)) == ["0", "<0.01", "0.03", "12.5", "480", "9,999", "12.3k", "2.5M"]


def test_all_values_fit_into_the_plot() -> None:
    chance = random.Random(7)
    for _ in range(200):
        size = 10 ** chance.uniform(-4, 9)
        found = chart({ago: chance.random() * size for ago in chance.sample(range(60), chance.randint(1, 60))}, CPU)
        assert all(0 <= float(each) <= 100 for each in re.findall(r"[-\d.]+", found.shape.line))
        assert len({tick.text for tick in found.ticks}) == 3
