"""What autoscaling reads from a real HAProxy."""

import asyncio
from dataclasses import replace

import pytest
from router_lab import HOST, task, vhost
from stand_ins.small_console import small_console

from services.console.platform import counters
from services.console.platform.service import Service

pytestmark = pytest.mark.services


def test_requests_are_counted_by_application_until_a_reload(edge, marathon, tasks):
    async def read():
        router = Service("the router", [f"http://{HOST}:{edge.api}"])
        try:
            (found,) = (await counters.read(replace(small_console(), router=router), (), requests=True)).edges.values()
        finally:
            await router.close()
        return found.pid, {app: sum(each.values()) for app, each in found.apps.items()}

    for name in "ab":
        marathon.put(vhost(f"/{name}", f"{name}.example", [task(name, tasks.start(name))]))
        edge.served_by(f"{name}.example", {name})
    edge.settled()
    pid, before = asyncio.run(read())
    for _ in range(7):
        edge.name("a.example")
    assert asyncio.run(read()) == (pid, {"/a": before["/a"] + 7, "/b": before["/b"]})

    marathon.put(vhost("/c", "c.example", [task("c", tasks.start("c"))], HAPROXY_0_BALANCE="first"))
    edge.served_by("c.example", {"c"})
    edge.settled()
    other, after = asyncio.run(read())
    assert (other != pid, after["/a"]) == (True, 0)
