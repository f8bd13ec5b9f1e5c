"""Test the recognition of connected minions in the output of `ss` on a master."""

from __future__ import annotations

from bootstrap.salt.connections import Connections, connected

OUTPUT = """\
0      0      10.0.0.11:4505 10.0.0.21:37441 timer:(keepalive,4min46sec,0)
0      31     10.0.0.11:4505 10.0.0.22:33609 timer:(on,204ms,0)
0      31     10.0.0.11:4505 10.0.0.23:33609 timer:(on,6.4sec,6)
0      0      10.0.0.11:4505 10.0.0.11:41234
"""


def test_a_machine_that_is_down_is_not_connected() -> None:
    assert connected(OUTPUT) == {"10.0.0.21", "10.0.0.22", "10.0.0.11"}


def test_nodes_are_found_by_their_addresses() -> None:
    requests = []

    def runner(function: str, arg: list[str]) -> str:
        requests.append((function, *arg))
        return OUTPUT

    there = Connections(4505, {"agent-1": "10.0.0.21", "agent-3": "10.0.0.23", "admin-1": "10.0.0.11"})
    assert there.of({"agent-1", "agent-3", "unknown"}, runner) == {"agent-1"}
    assert requests == [("salt.cmd", "cmd.run_stdout", "ss -Hnto state established sport = :4505")]


def test_a_master_that_cannot_list_its_connections_has_none() -> None:
    there = Connections(4505, {"agent-1": "10.0.0.21"})
    error = "Exception occurred in runner salt.cmd: Traceback (most recent call last):\n  FileNotFoundError: ss"
    assert there.of({"agent-1"}, lambda *_args, **_more: error) == set()
