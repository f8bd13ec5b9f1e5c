"""Docker's log of a removed container: no line is missing if rsyslog had read it."""

from __future__ import annotations

import importlib
import shutil
import signal

import pytest
from harness.waiting import eventually
from shipper_lab import Index, Shipper, drained

pytestmark = pytest.mark.services

SECONDS = 120


def test_a_log_can_be_removed_when_it_is_read(shipper: Shipper, index: Index, monkeypatch: pytest.MonkeyPatch) -> None:
    docker_log = importlib.import_module("services.agent.executor.docker.log")
    index.start()
    shipper.start()
    shipper.write(300)
    drained(shipper, index)
    shipper.signal(signal.SIGSTOP)
    shipper.write(300)
    assert not docker_log.is_read(shipper.log)
    shipper.signal(signal.SIGCONT)
    eventually(lambda: docker_log.is_read(shipper.log), SECONDS, "rsyslog does not keep the log open")
    shutil.rmtree(shipper.log.parent)
    drained(shipper, index, SECONDS)
    assert len(index.lines) == shipper.written
