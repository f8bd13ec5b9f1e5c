"""What `status` says about the common address of the edges."""

from __future__ import annotations

import pytest
from samples.more_topologies import with_settings

from bootstrap.health import View
from bootstrap.health.edge_address import Report, judge
from bootstrap.topology import config

HOLDS, STANDS_BY, UNFIT = Report(True, ""), Report(False, ""), Report(False, "it has no routes yet")
LATE = "does not answer in time"


@pytest.mark.parametrize(
    ("first", "second", "closed", "states", "verdict"),
    [
        (STANDS_BY, HOLDS, "", "ok ok ok", "edge-2 holds 10.20.0.30"),
        (HOLDS, UNFIT, "", "ok degraded ok", "edge-1 holds 10.20.0.30"),
        (HOLDS, HOLDS, "", "ok ok failed", "edge-1 and edge-2 hold 10.20.0.30 at once"),
        (UNFIT, LATE, LATE, "degraded failed failed", "no edge holds 10.20.0.30"),
        (STANDS_BY, LATE, "", "ok failed failed", "no edge says that it holds 10.20.0.30"),
        (HOLDS, STANDS_BY, LATE, "ok ok failed", f"edge-1 holds 10.20.0.30, but from here: {LATE}"),
    ],
)
def test_findings(tmp_path, first, second, closed, states, verdict):
    view = View(config.load(with_settings(tmp_path, {"edge-address": {"address": "10.20.0.30"}})))
    found = judge(view, {"edge-1": first, "edge-2": second}, closed)
    assert [each.state for each in found] == states.split()
    assert found[-1].detail.startswith(verdict)
    assert all(each.next_step for each in found if each.wrong)
