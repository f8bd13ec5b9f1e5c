"""An edge answers on IPv6 if HAProxy's unit says that the kernel has it."""

import http.client
from contextlib import closing
from pathlib import Path

import pytest
from router_lab import task, vhost

pytestmark = pytest.mark.services
ADDRESSES = Path("/proc/net/if_inet6")


@pytest.mark.skipif(not ADDRESSES.exists() or " lo" not in ADDRESSES.read_text(), reason="loopback has no IPv6")
def test_both_families_reach_an_application(make_edge, marathon, tasks, monkeypatch):
    monkeypatch.setenv("EDGE_IPV6", "1")
    edge = make_edge(spare_backends=0).start()  # so the application needs a reload
    marathon.put(vhost("/a", "a.example", [task("a.1", tasks.start("a.1"))]))
    edge.serves("a.example")
    with closing(http.client.HTTPConnection("::1", edge.http, timeout=30)) as connection:
        connection.request("GET", "/", headers={"Host": "a.example"})
        assert b'"a.1"' in connection.getresponse().read()
