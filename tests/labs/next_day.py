"""The check at the end of a routine operation: `status` passes, and no alert starts, at once or within a day."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any
from urllib.parse import urlencode

from bootstrap.health import View, alerts, status
from bootstrap.topology import config, plan
from labs import alert_rules, alert_series
from labs.lab import SPEC, bootstrap, healthy, say, wait_for

# The machines of a lab have the disk and the memory of the computer that runs the tests.
_OF_THIS_COMPUTER = {"DiskFilling", "MemoryLow", "ElasticsearchDiskFull"}
# The applications of tests have little CPU on purpose, and their load does not go on for a day.
_UNDER_LOAD = 'utopia_app_cpu_periods_total{app="/e2e'
# The last sample may show a state that passes, such as a reload.
# If a series ends while Prometheus restarts, queries return its last value for five more minutes.
_PASSING_SECONDS = 360


@contextmanager
def without_alert(env: str) -> Iterator[None]:
    """Apply `expect_no_alert` to the work of the block."""
    began = time.time()
    yield
    expect_no_alert(began, env)


def expect_no_alert(since: float, env: str = SPEC) -> None:
    """Fail if the work since that Unix time raises an alert with the delays of production, or makes `status` fail."""
    ended, cluster = time.time(), config.load(env)
    ask = partial(api, View(cluster, logins=status.logins(cluster.env)))
    rules = alert_rules.rendered(alert_rules.pillar_of(plan.make(cluster)))
    rules = [rule for rule in rules if rule["alert"] not in (*_OF_THIS_COMPUTER, "Heartbeat")]  # that always fires

    earlier = ask("query", query='ALERTS{alertstate="firing"}', time=since)["result"]  # of another test's fault
    excused = _OF_THIS_COMPUTER | {row["metric"]["alertname"] for row in earlier}
    rows = bootstrap("status", "--env", env, "--json").document["found"]
    critical = [row["detail"] for row in rows if row.get("severity") == "critical"]
    assert [text for text in critical if text.split()[0] not in excused] == [], critical

    def started(after: float) -> set[str]:
        fresh = f"min(timestamp(up)) > {after}"
        wait_for("Prometheus has queried each target", lambda: ask("query", query=fresh)["result"], within=120, every=1)
        recording = alert_series.export(ask, rules, since, time.time() + 1)
        return alert_series.alerts_within_a_day(
            rules, {name: values for name, values in recording.items() if not name.startswith(_UNDER_LOAD)}
        )

    found = started(ended)
    while found and time.time() < ended + _PASSING_SECONDS:
        say(f"the present state would raise {', '.join(sorted(found))}; it may pass")
        found = started(time.time())
    assert not found, f"within a day, production would raise {', '.join(sorted(found))}"
    wait_for("status finds no problem", partial(healthy, env), within=180)  # a busy service may answer too late for it
    say(f"no alert within a day ({time.time() - ended:.1f} s)")


def api(view: View, path: str, **parameters: Any) -> Any:
    """Return `data` of an answer of Prometheus."""
    answer = alerts._get(view, "prometheus", f"/api/v1/{path}?{urlencode(parameters)}", 60)
    assert answer.status == 200, answer.text
    return answer.json()["data"]
