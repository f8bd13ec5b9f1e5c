"""A deployment of one application leaves the connections of all others open."""

from __future__ import annotations

import contextlib
import socket

import pytest
from router_lab import HOST, START_SECONDS, app, free_port, listens, task, until, vhost

pytestmark = pytest.mark.services

UPGRADE = (
    b"GET / HTTP/1.1\r\nHost: ws.example\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
    b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n"
)


def opened(port):
    """Return a connection in which the task repeats what it gets."""
    connection = socket.create_connection((HOST, port), START_SECONDS)
    connection.sendall(UPGRADE)
    head = b""
    while not head.endswith(b"\r\n\r\n"):
        head += connection.recv(1) or pytest.fail(f"closed after {head!r}")
    assert b" 101 " in head
    return connection


def answers(connection):
    with contextlib.suppress(ConnectionError):
        connection.sendall(b"ping")
        return connection.recv(4096).endswith(b":ping")
    return False


def test_connections_outlast_the_deployments_of_others(make_edge, marathon, tasks):
    """The edge that cuts is the clock: when its connection ends, `hard_stop_after` has passed."""
    edge = make_edge(hard_stop_after=1).start()
    cutting = make_edge(hard_stop_after=1, cut_old_connections=True, tcp_ports=[1, 1]).start()
    port = free_port()
    marathon.put(app("/db", [task("db", tasks.start("db"))], env={"BAMBOO_TCP_PORT": str(port)}))
    marathon.put(vhost("/ws", "ws.example", [task("ws", tasks.start("ws"))]))
    until(lambda: listens(port), edge.problems)
    with contextlib.ExitStack() as stack:
        held = []
        for number in (1, 2, 3):
            for each in (edge, cutting):
                each.serves("ws.example")
                each.settled()
            held += [stack.enter_context(opened(each)) for each in (port, edge.http)]
            clock, other = stack.enter_context(opened(cutting.http)), free_port()
            new = vhost(
                f"/new{number}", f"new{number}.example", [task("new", tasks.start("new"))], HAPROXY_0_STICKY="y"
            )
            marathon.put(new | {"env": {"BAMBOO_TCP_PORT": str(other)}})
            until(lambda other=other: listens(other), edge.problems)
            until(lambda clock=clock: not answers(clock), "cut_old_connections has no effect")
            assert all(map(answers, held))
        until(lambda: edge.health()["old_processes"] == 3, edge.health)
        assert "\nutopia_router_old_processes 3\n" in edge.ask("/metrics").text
        assert all(map(answers, held))
    until(lambda: len(edge.workers()) == 1 and edge.health()["old_processes"] == 0, edge.health)


@pytest.mark.parametrize("reloads", [False, True])
def test_a_task_is_idle_only_when_no_process_uses_it(make_edge, marathon, tasks, reloads):
    edge = make_edge().start()
    busy, later = task("busy", tasks.start("busy")), task("later", tasks.start("later"))
    marathon.put(vhost("/ws", "ws.example", [busy]))
    edge.serves("ws.example")
    with opened(edge.http) as connection:
        if reloads:
            marathon.put(vhost("/new", "new.example", [task("new", tasks.start("new"))], HAPROXY_0_STICKY="y"))
            edge.serves("new.example")
        marathon.put(vhost("/ws", "ws.example", [busy, later]))
        until(lambda: edge.name("ws.example") == "later", edge.problems)  # with leastconn, `busy` may get no request
        marathon.put(vhost("/ws", "ws.example", [each | {"state": "TASK_KILLING"} for each in (busy, later)]))
        assert until(lambda: marathon.reported.get("idle"), lambda: marathon.reported) == ["later"]
        assert answers(connection)
    until(lambda: marathon.reported["idle"] == ["busy", "later"], lambda: marathon.reported)


def test_only_the_oldest_connections_end_at_the_limit_of_memory(make_edge, marathon, tasks):
    """Every process needs more than the limit, so only that of the last reload stays."""
    edge, port = make_edge(old_processes_megabytes=1).start(), free_port()
    marathon.put(app("/db", [task("db", tasks.start("db"))], env={"BAMBOO_TCP_PORT": str(port)}))
    marathon.put(vhost("/ws", "ws.example", [task("ws", tasks.start("ws"))]))
    until(lambda: listens(port), edge.problems)
    edge.serves("ws.example")
    with contextlib.ExitStack() as stack:
        held = []
        for name in ("one", "two"):
            edge.settled()
            held.append([stack.enter_context(opened(each)) for each in (port, edge.http)])
            marathon.put(vhost(f"/{name}", f"{name}.example", [task(name, tasks.start(name))], HAPROXY_0_STICKY="y"))
            edge.serves(f"{name}.example")
        until(lambda: "\nutopia_router_cut_connections_total 2\n" in edge.ask("/metrics").text, lambda: edge.log)
        until(lambda: len(edge.workers()) == 2, edge.workers)
        assert [list(map(answers, pair)) for pair in held] == [[False, False], [True, True]]
        assert "old_processes_megabytes" in edge.problems()[0][1]
