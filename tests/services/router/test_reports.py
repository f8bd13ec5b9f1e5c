"""What the router reports about a real HAProxy."""

import signal

import pytest
from router_lab import free_port, task, until, vhost

pytestmark = pytest.mark.services


def rolling(identity, members, **labels):
    document = vhost(identity, f"{identity[1:]}.example", members, UTOPIA_AWAIT_EDGES="true", **labels)
    return document | {"deployments": [{"id": "one"}]}


def test_a_task_is_out_only_when_the_restarted_router_has_removed_it(edge, marathon, tasks):
    stays, goes = task("stays", tasks.start("stays")), task("goes", tasks.start("goes"))
    marathon.put(vhost("/a", "a.example", [stays, goes]))
    edge.served_by("a.example", {"stays", "goes"})
    edge.stop_router(signal.SIGKILL)
    marathon.put(vhost("/a", "a.example", [stays, goes | {"state": "TASK_KILLING"}]))
    edge.served_by("a.example", {"stays", "goes"})  # a signal now would break requests
    edge.start_router(wait=False)
    until(lambda: marathon.reported.get("out") == ["goes"], lambda: edge.log)
    until(lambda: not edge.old_worker_accepts(), "the old worker stays")
    assert {edge.name("a.example") for _ in range(10)} == {"stays"}


def test_which_tasks_are_reached(edge, marathon, tasks):
    port = free_port()
    marathon.put(rolling("/web", [task("good", tasks.start("good")), task("deaf", port), task("sick", 9, alive=False)]))
    marathon.put(rolling("/unrouted", [task("unrouted", port)], HAPROXY_0_ENABLED="false"))
    expected = {
        "reached": ["good", "unrouted"],
        "unreached": {"deaf": f"cannot reach 127.0.0.1:{port}: connection refused"},
    }
    until(lambda: expected.items() <= marathon.reported.items(), lambda: marathon.reported)
    found = until(lambda: edge.ask("/api/unreached").json(), "HAProxy does not notice")
    assert found == {"/web": [{"task": "deaf", "address": f"127.0.0.1:{port}", "reason": "connection refused"}]}
    tasks.start("deaf", port)
    until(lambda: "deaf" in marathon.reported["reached"], lambda: marathon.reported)
