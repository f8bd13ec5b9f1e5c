"""Stop real processes. Their control group stands for a container."""

import os
import signal
import subprocess
from pathlib import Path

import pytest

from services.agent.exec import processes as exec_processes
from services.agent.exec.processes import Processes

OWN_GROUP = Path("/proc/self/cgroup").read_text().splitlines()[0]


@pytest.fixture
def script(monkeypatch):
    monkeypatch.setattr(exec_processes, "GRACE_SECONDS", 0.2)
    words = ["sh", "-c", "trap '' HUP TERM; cat <&2 & echo; read line <&2"]
    reading, writing = os.pipe()  # the processes also exit when the test closes this
    with subprocess.Popen(words, stderr=reading, stdout=subprocess.PIPE, start_new_session=True) as process:
        process.stdout.readline()
        yield process
        for each in (reading, writing):
            os.close(each)


def test_processes_that_ignore_signals_are_killed(script):
    processes = Processes(script.pid, OWN_GROUP)
    assert processes.running()
    processes.stop()
    assert script.wait(60) == -signal.SIGKILL
    assert script.stdout.read() == b"", "its child has exited too"
    assert not processes.running()


def test_a_process_outside_the_container_gets_no_signal(script):
    Processes(script.pid, "another container").stop()
    assert script.poll() is None
