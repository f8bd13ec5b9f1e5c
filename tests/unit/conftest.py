"""Let tests take the time that a busy machine needs, and give them the same environment everywhere."""

from __future__ import annotations

import asyncio
import os
import socket
import threading
import time

import pytest
from harness import listeners, runtime_folder
from harness.patient_loop import Policy
from hypothesis import HealthCheck, settings

from bootstrap.base import pace
from bootstrap.ssh import slow_nodes

settings.register_profile("patient", deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.load_profile("patient")
asyncio.set_event_loop_policy(Policy())

os.environ |= {"TZ": "UTC", "no_proxy": "localhost,127.0.0.1", "NO_PROXY": "localhost,127.0.0.1"}
time.tzset()
os.umask(0o022)
os.fsync = lambda _descriptor: None  # no test needs its files after a power failure, and disks take their time
runtime_folder.create()
listeners.watch()


@pytest.fixture(autouse=True)
def no_stranded_listener():
    """Fail the test that leaves such a thread, and not a random later one."""
    yield
    assert not listeners.stranded(), "a thread still accepts on a closed socket: use `listeners.serving`"


@pytest.fixture(autouse=True)
def ordinary_machines():
    """Start without slow machines, and measure none: the addresses of the tests' topologies are not ours."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(pace, "_machines", pace._Machines())
        patch.setattr(slow_nodes, "_command", lambda _env, _node: [])
        yield


@pytest.fixture
def socket_limits(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """Return the time limits that the test's thread gives to sockets. They show how long a client is ready to wait."""
    limits, settimeout = [], socket.socket.settimeout

    def record(sock: socket.socket, seconds: float | None) -> None:
        if seconds and threading.current_thread() is threading.main_thread():
            limits.append(seconds)
        settimeout(sock, seconds)

    monkeypatch.setattr(socket.socket, "settimeout", record)
    return limits
