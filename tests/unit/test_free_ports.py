"""Ports for servers of tests."""

from __future__ import annotations

import socket

import pytest
from harness import free_ports


def test_a_port_that_is_taken_on_any_address_is_not_free(monkeypatch):
    port = free_ports.free_port()
    monkeypatch.setattr(free_ports, "_RANGE", range(port, port + 1))
    monkeypatch.setattr(free_ports, "_given", {})
    monkeypatch.setattr(free_ports, "_reserve", lambda _: True)
    with socket.create_server(("127.0.0.2", port)), pytest.raises(AssertionError, match="no free port"):
        free_ports.free_port()
    assert free_ports.free_port() == port
