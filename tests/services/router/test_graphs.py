"""What the real HAProxy and router publish is what the dashboard's graphs ask Prometheus for."""

from __future__ import annotations

import time
from urllib.parse import urlencode, urlsplit

import pytest
from real_servers.small_prometheus import prometheus
from router_lab import app, call, task, until, vhost

from services.console.explain import queries

pytestmark = pytest.mark.services


def test_requests_count_for_their_application_also_without_a_healthy_task(edge, marathon, tasks, tmp_path):
    marathon.put(vhost("/shop/old", "old.example", [task("old.1", tasks.start("old.1"))], HAPROXY_0_BALANCE="source"))
    edge.serves("old.example")  # its own settings need a reload, so its backend has its name
    marathon.put(vhost("/shop/tried", "tried.example", []))
    marathon.put(app("/shop/tried.canary", [task("c.1", tasks.start("c.1"))], labels={"UTOPIA_CANARY": "100"}))
    edge.serves("tried.example")
    marathon.put(vhost("/shop/new", "new.example", [task("new.1", tasks.start("new.1"))]))
    marathon.put(vhost("/shop/down", "down.example", []))
    edge.serves("new.example")
    until(lambda: edge.get("down.example").status == 503, "shop/down has no route")
    edge.settled()
    spares = [line for line in edge.ask("/metrics").text.splitlines() if 'proxy="spare-' in line]
    assert sorted(line.split('"')[3] for line in spares) == ["/shop/down", "/shop/new"]

    with prometheus(tmp_path, edge={"haproxy": edge.stats, "router": edge.api}) as url:

        def ask(query):
            return call(urlsplit(url).port, f"/api/v1/query?{urlencode({'query': query})}").json()["data"]["result"]

        def values(query):
            names, now = ["shop/old", "shop/new", "shop/down", "shop/tried"], int(time.time())
            used = [each["metric"]["proxy"] for each in ask(queries.spares(names, now - 60, now))]
            result = ask(query(queries.Scope(names, used), 60))
            return {each["metric"]["app"].removeprefix("/shop/"): float(each["value"][1]) for each in result}

        def counted():
            assert [edge.get(f"{name}.example").status for name in ("old", "new", "down")] == [200, 200, 503]
            assert edge.name("tried.example") == "c.1"
            return sum(value > 0 for value in values(queries.requests).values()) == 4

        until(counted, lambda: f"not all requests are counted: {values(queries.requests)}")
        assert {name: value > 0 for name, value in values(queries.failed).items()} == {
            "old": False,
            "new": False,
            "tried": False,
            "down": True,
        }
        assert values(queries.response_time).keys() >= {"old", "new"}
