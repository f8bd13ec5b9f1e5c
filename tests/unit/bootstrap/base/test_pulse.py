"""A run that writes into a pipe is never silent for long."""

from __future__ import annotations

import threading
import time
from pathlib import Path

import pytest

from bootstrap.base import pulse
from bootstrap.base.events import READY, Event, Kind
from bootstrap.base.report import Report


def test_running_steps_are_repeated_after_a_silence() -> None:
    said: list[tuple[str, str]] = []
    heart, start = pulse.Pulse(lambda *line: said.append(line)), time.monotonic()
    heart.hear(Event("base", "0 changes", kind=Kind.END), start, printed=True)
    for node, text in (("", "baking"), ("mesos", "building"), ("salt", "fetching"), ("salt", READY)):
        heart.hear(Event("machines", text, node), start + 1, printed=False)
    assert (heart.beat(start + 14), said) == (pytest.approx(1), [])
    assert heart.beat(start + 16) == pytest.approx(15)
    assert said == [("machines", "working: baking; mesos: building")]

    heart.hear(Event("machines", "3 changes", "edge-1", Kind.RESULT), start + 30, printed=True)
    heart.beat(start + 40)
    assert len(said) == 1, "another line has ended the silence"


def test_a_run_in_a_pipe_has_a_pulse(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    lines: list[str] = []
    heard = threading.Event()

    def printed(_report: Report, phase: str, text: str, node: str = "") -> None:
        lines.append(f"[{phase}] {text}")
        heard.set()

    monkeypatch.setattr(pulse, "SECONDS", 0.01)
    monkeypatch.setattr(Report, "_print_step", printed)
    report = Report()
    with report.run("local", 1, tmp_path / "run.log"):
        report.progress("machines", "saving the image")
        assert heard.wait(60)
    assert set(lines) == {"[machines] working: saving the image"}
    assert "pulse" not in {thread.name for thread in threading.enumerate()}
