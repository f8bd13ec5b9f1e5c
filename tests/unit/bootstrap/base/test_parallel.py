"""Test parallel steps: their order, the first error, and which steps it stops."""

from __future__ import annotations

import signal
import subprocess
import threading
import time
from pathlib import Path

import pytest
from harness.limits import stretched
from harness.waiting import eventually

from bootstrap.base import process
from bootstrap.base.errors import MachinesError
from bootstrap.base.parallel import Steps

NEVER = stretched(3600)  # a test that waits for it fails at its time limit
SLEEP = ["sleep", str(NEVER)]


def test_steps_run_at_the_same_time_and_give_their_results() -> None:
    both = threading.Barrier(2, timeout=300)
    with Steps() as steps:
        first = steps.start(lambda: both.wait() * 0 + 1)
        second = steps.start(lambda: both.wait() * 0 + 2)
    assert (first.result(), second.result()) == (1, 2)


def test_a_step_comes_after_the_one_it_needs() -> None:
    order: list[str] = []
    may = threading.Event()
    with Steps() as steps:
        engine = steps.start(lambda: (may.wait(300), order.append("engine")))
        steps.start(lambda: (engine.result(), order.append("image")))
        may.set()
    assert order == ["engine", "image"]


@pytest.mark.parametrize("program", [lambda: process.run(SLEEP), lambda: process.stream(SLEEP, print, timeout=NEVER)])
def test_the_first_error_stops_the_others_and_is_reported_alone(program) -> None:
    with pytest.raises(MachinesError, match="no such package"), Steps() as steps:
        running = steps.start(program)
        nested = steps.start(lambda: in_steps_of_its_own(program))

        def fail() -> None:
            raise MachinesError("no such package")

        steps.start(fail)
        late = steps.start(lambda: (running.exception(), process.run(["true"])))
    assert all(isinstance(step.exception(), process.StoppedError) for step in (running, nested, late))


def in_steps_of_its_own(program) -> None:
    with Steps() as steps:
        steps.start(program)


def test_the_programs_that_a_stopped_program_started_end_too(tmp_path: Path) -> None:
    """They keep its output open, so the run would wait for them."""
    started = tmp_path / "started"
    build = ["sh", "-c", f"sleep 1000 & touch {started}; wait"]

    def fail() -> None:
        eventually(started.exists, 60, "the build has not started")
        raise MachinesError("no such package")

    with pytest.raises(MachinesError), Steps() as steps:
        running = steps.start(lambda: process.run(build, timeout=900, with_children=True))
        steps.start(fail)
    assert isinstance(running.exception(), process.StoppedError)


def test_a_program_that_is_just_starting_is_stopped(monkeypatch: pytest.MonkeyPatch) -> None:
    """A run exits right after `stop`, so by then the program must have its signal."""
    programs, started, sent = process.Programs(), threading.Event(), []

    class Slow(subprocess.Popen):
        def __init__(self, *arguments, **options) -> None:
            super().__init__(*arguments, **options)
            started.set()
            time.sleep(0.3)

        def send_signal(self, number: int) -> None:
            sent.append(number)
            super().send_signal(number)

    def work() -> None:
        process.current.set(programs)
        with pytest.raises(process.StoppedError):
            process.run(SLEEP)

    monkeypatch.setattr(subprocess, "Popen", Slow)
    thread = threading.Thread(target=work)
    thread.start()
    assert started.wait(60)
    programs.stop()
    assert sent == [signal.SIGTERM]
    thread.join(60)
    assert not thread.is_alive()


def test_a_program_that_must_not_be_cut_short_finishes() -> None:
    done = []

    def install() -> None:
        with process.not_stopped_early():
            done.append(process.run(["sleep", "0.5"]).status)

    with pytest.raises(MachinesError), Steps() as steps:
        steps.start(install)
        raise MachinesError("another step failed")
    assert done == [0]


def test_an_interrupt_stops_all_programs_and_waits_for_none() -> None:
    with pytest.raises(KeyboardInterrupt), Steps() as steps:
        running = steps.start(lambda: process.run(SLEEP))
        raise KeyboardInterrupt
    assert isinstance(running.exception(timeout=300), process.StoppedError)
