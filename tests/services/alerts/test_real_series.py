"""The simulated day, with a recording: it finds the faults of former rules, and real ones, and nothing else.

one_host.json has the series of a real host that is set up and then gets deployments for 20 minutes, while it is busy.
`alert_series.export` wrote it. The series of disks and memory, and those that no rule selects, are left out.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from labs import alert_rules
from labs.alert_series import DAY, STEP, alerts_within_a_day

from bootstrap.topology import config, plan

CANARY = "utopia_log_canary_found_seconds"
# Rules of release 0.4.0, with their delays. They passed their tests with written series.
FORMER = [
    {"alert": "DeploymentStuck", "for": "30m", "expr": "max(marathon_deployments_active_gauge) > 0"},
    {"alert": "NoCanary", "for": "5m", "expr": f"time() - max by (source) ({CANARY}) > 600"},
]


@pytest.fixture(scope="module")
def rules():
    """Return the rules of `small`, which also has one member of each role."""
    return alert_rules.rendered(alert_rules.pillar_of(plan.make(config.load("small"))))


@pytest.fixture
def recording():
    """Return the series. A deployment runs at their end, so one or another will run all day."""
    return json.loads(Path(__file__).with_name("one_host.json").read_text())


def first(recording, metric):
    return next(name for name in recording if name.startswith(metric))


def stopped(values, steps):
    """Return a series that keeps its value for the last steps."""
    return values[:-steps] + [values[-steps]] * steps


def test_routine_work_raises_the_former_alerts_and_none_of_today(rules, recording):
    own = first(recording, CANARY)  # a removed node is added: its last line is from a minute ago
    recording[own.replace('source="admin-1"', 'source="agent-2"')] = stopped(recording[own], 4)
    assert alerts_within_a_day(FORMER, recording) == {"DeploymentStuck", "NoCanary"}
    assert alerts_within_a_day(rules, recording) == set()


def test_faults_that_show_only_later_are_found(rules, recording):
    canary, age = first(recording, CANARY), first(recording, "utopia_deployments_oldest_seconds_gauge")
    recording[canary] = stopped(recording[canary], 10)
    recording[age][-8:] = [STEP * number for number in range(8)]
    end = first(recording, "utopia_certificate_ends_seconds")
    recording[end] = [value and 21.9 * DAY for value in recording[end]]
    recording[first(recording, "utopia_orphan_containers")][-1] = 1
    wanted = {"NoCanary", "DeploymentStuck", "CertificateEnds", "OrphanContainers"}
    assert alerts_within_a_day([rule for rule in rules if rule["alert"] in wanted], recording) == wanted
