"""Write the queries for the graphs. Their results have the label `app`, with Marathon's id. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from typing import NamedTuple

# Both routers name a backend after its application: ::shop::cart-cluster. Ours may add a port's number, and a hash.
_SUFFIX = "-cluster(?:-[0-9]{1,3})?(?:-[0-9a-f]{6})?(?:-canary)?"
# Until HAProxy's next reload, our router serves a new application by a backend such as spare-3, and publishes which.
_SPARES = "utopia_router_spare_backend"
_RATE = 120  # s. A rate needs two samples, so Prometheus must read the nodes at least once a minute
_REQUESTS = "rate(haproxy_backend_http_requests_total{PROXY}[SPAN])"
_FAILED = 'rate(haproxy_backend_http_responses_total{PROXY,code="5xx"}[SPAN])'
_WAITED = f"haproxy_backend_response_time_average_seconds{{PROXY}} * {_REQUESTS}"


class Scope(NamedTuple):
    """Applications as TEAM/NAME, and the spare backends that they had. Reading all spares takes many times as long."""

    names: Sequence[str]
    spares: Sequence[str]


def spares(names: Sequence[str], start: int, end: int) -> str:
    """Return the query for the spare backends of applications between two times. They are the label `proxy`."""
    return f"max by (proxy) (last_over_time({_SPARES}{{{_apps(names)}}}[{end - start}s] @ {end}))"


def requests(scope: Scope, step: int) -> str:
    """Return the query for the requests per minute. `step`: seconds that a point stands for."""
    return _mean(f"60 * {_at_edges(_REQUESTS, scope)}", step)


def failed(scope: Scope, step: int) -> str:
    """Return the query for the answers with a status from 500 to 599, per minute."""
    return _mean(f"60 * {_at_edges(_FAILED, scope)}", step)


def response_time(scope: Scope, step: int) -> str:
    """Return the query for the milliseconds until the headers of an answer. It has no value without requests.

    HAProxy publishes only a moving average for each backend. Each edge counts by its share of the requests.
    """
    waited, number = (_mean(_at_edges(each, scope), step) for each in (_WAITED, _REQUESTS))
    return f"1000 * {waited} / ({number} > 0)"


def memory(scope: Scope, step: int) -> str:
    """Return the query for the percent of its limit that the fullest instance has used."""
    return f"100 * max by (app) (max_over_time(utopia_app_memory_share{{{_apps(scope.names)}}}[{step}s]))"


def cpu(scope: Scope, step: int) -> str:
    """Return the query for the cores that all instances have used."""
    return _mean(f"sum by (app) (rate(utopia_app_cpu_seconds_total{{{_apps(scope.names)}}}[SPAN]))", step)


def mean_seconds(step: int) -> int:
    """Return the time of which a point is the mean."""
    return max(_RATE, step)


def _at_edges(value: str, scope: Scope) -> str:
    """Return the sum of `value` over the backends of each application. PROXY in it stands for their choice."""
    backends = _matches("proxy", [f"::{name.replace('/', '::')}" for name in scope.names], _SUFFIX)
    found = f'label_replace({value.replace("PROXY", backends)}, "app", "/$1/$2", "proxy", "::(.+)::(.+){_SUFFIX}")'
    if scope.spares:
        # After a restart of Prometheus, a spare's last owner can stay for 5 minutes. Two owners would fail the query.
        owners = f"topk by (node, proxy) (1, timestamp({_SPARES}{{{_apps(scope.names)}}})) ^ 0"
        spare = value.replace("PROXY", _matches("proxy", scope.spares))
        found += f" or {spare} * on (node, proxy) group_left (app) ({owners})"
    return f"sum by (app) ({found})"


def _mean(query: str, step: int) -> str:
    """Return the mean over a step, of rates over SPAN.

    One long rate would give a spare backend's whole step to its last application. Many short ones take too long.
    """
    span = max(_RATE, step // 8)
    query = query.replace("SPAN", f"{span}s")
    return query if step <= span else f"avg_over_time(({query})[{step}s:{span}s])"


def _apps(names: Sequence[str]) -> str:
    return _matches("app", [f"/{name}" for name in names])


def _matches(label: str, texts: Sequence[str], suffix: str = "") -> str:
    return f"{label}=~" + json.dumps(f"(?:{'|'.join(map(re.escape, texts))}){suffix}")
