"""How the suites run their parts."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import gate
import parts
import pytest
import rota
import run
import times

MAKEFILE = """
good other: ; @echo '=== 3 passed in 0.1s ==='
bad: ; @echo 'what failed'; echo '=== 1 failed in 0.1s ==='; exit 1
late: ; @touch late
"""


@pytest.fixture(autouse=True)
def checkout(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "Makefile").write_text(MAKEFILE)
    monkeypatch.setattr(run, "CHECKOUT", tmp_path)
    monkeypatch.setattr(run, "LOGS", tmp_path / "logs")
    run.LOGS.mkdir()
    return tmp_path


def test_one_run_shows_all_failures(checkout: Path, capfd: pytest.CaptureFixture[str]) -> None:
    assert run.run_stages([run.Stage((("bad", "good"), ("other",)), 2), run.Stage((("late",),), 1)]) == 1
    printed = capfd.readouterr().out
    assert "--- good: === 3 passed in 0.1s ===" in printed
    assert printed.index("--- bad FAILED\nwhat failed\n") > printed.index("--- other: ")  # the whole output, at the end
    verdicts = [line.split()[::3] for line in printed.splitlines()[-5:-1]]
    assert verdicts == [["bad", "FAILED"], ["good", "ok"], ["other", "ok"], ["late", "ok"]]
    assert (checkout / "late").exists()


def test_each_part_keeps_the_times_of_its_last_run() -> None:
    run.run_lane(("good", "bad", "good"))
    assert (run.LOGS / "good.times").read_text().count("\n") == 1
    shown = times.slowest(run.LOGS.glob("*.times"), 1).splitlines()[2:]
    assert sorted(line.split()[-1] for line in shown) == ["bad", "good"]


def test_one_worker_takes_lanes_in_their_order(capfd: pytest.CaptureFixture[str]) -> None:
    assert run.run_stages([run.Stage((("other",), ("good",), ("late",)), 1)]) == 0
    parts = [line.split()[1] for line in capfd.readouterr().out.splitlines() if line.startswith("--- ")]
    assert parts == ["other:", "good:", "late:"]


def test_our_makefile_runs_every_part_once() -> None:
    quick = [part for stage in run.STAGES["test"] for lane in stage.lanes for part in lane]
    assert {part for lane in run.CHECK for part in lane} < set(quick)
    long = [name for name in (*gate.STEPS, *rota.PARTS) if name != "nightly-guests"]
    assert sorted(selected(*quick, *long)) == sorted(parts.PARTS)


def selected(*targets: str) -> list[str]:
    """Return the parts that our Makefile would pass to pytest."""
    words = subprocess.check_output(["make", "--dry-run", *targets], cwd=Path(run.__file__).parents[1], text=True)
    further = [part for target in re.findall(r"(?m)^\.ci/run (.+)", words) for part in selected(*target.split())]
    return [word.removeprefix("--part=") for word in words.split() if word.startswith("--part=")] + further
