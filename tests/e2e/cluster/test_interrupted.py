"""A run that was stopped is continued by the next one."""

from __future__ import annotations

import signal
import subprocess
import time
from collections.abc import Iterator

import pytest
from harness.limits import stretched
from labs.lab import bootstrap, events, in_phase, say, start

from bootstrap.base.errors import ExitStatus
from bootstrap.topology import config, plan

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

PHASES = [phase.name for phase in plan.make(config.load("small")).phases]
# One phase of each kind. Phases of other roles run the same code, and run at the same time as these.
KILLED = ("machines", "artifacts", "salt", "base", "zookeeper", "mesos-agent", "elasticsearch", "smoke", "verify")
INTERRUPTED = ("machines", "zookeeper", "verify")  # first by SIGINT: in a driver, in a Salt job, in a program


@pytest.fixture
def from_nothing() -> Iterator[None]:
    """Remove the three machines of `small` and their state, before and after the test."""
    bootstrap("destroy", "--env", "small", "--state").expect()
    yield
    bootstrap("destroy", "--env", "small", "--state").expect()


@pytest.mark.usefixtures("from_nothing")
def test_stopped_again_and_again() -> None:
    """Each run continues where something is left to do, and is stopped in a later phase. The last one succeeds."""
    for phase in KILLED:
        if phase in INTERRUPTED:
            status = _stop_in(phase, signal.SIGINT)
            assert status == ExitStatus.INTERRUPTED, f"stopped in {phase}: exit {status}"
        assert _stop_in(phase, signal.SIGKILL) == -signal.SIGKILL, f"the run ended by itself in {phase}"
        say(f"stopped in {phase}")
    run = bootstrap("cluster", "--env", "small", "--json").expect()
    say(f"continued to the end in {run.seconds:.1f} s")
    bootstrap("status", "--env", "small").expect()


def _stop_in(phase: str, how: signal.Signals) -> int:
    """Start a run and stop it as soon as its journal says that it is in `phase`; its exit status."""
    before = events("small")
    ended = {event["name"] for event in before if event["event"] == "phase-end" and not event["error"]}
    # Phases that wait for nothing that was left may have ended in an earlier run, this one among them.
    first = next(name for name in PHASES if name not in ended or name == phase)
    process = start("cluster", "--env", "small", "--json", "--from", first)
    deadline = time.monotonic() + stretched(900)
    while not in_phase(phase, len(before), "small"):
        if process.poll() is not None or time.monotonic() > deadline:
            out, err = process.communicate(timeout=120)
            pytest.fail(f"the run ended before phase {phase}: exit {process.returncode}\n{out}\n{err[-4000:]}")
        time.sleep(0.01)
    process.send_signal(how)
    try:
        process.communicate(timeout=120)
    except subprocess.TimeoutExpired:
        process.kill()
        pytest.fail(f"{how.name} in phase {phase} did not end the run within 120 s")
    return process.returncode
