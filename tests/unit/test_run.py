"""How the suites run their parts, and continue."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import inputs
import parts
import pytest
import results
import run
import times

MAKEFILE = """
good other: ; @echo '=== 3 passed in 0.1s ==='
bad: ; @echo 'what failed'; echo '=== 1 failed in 0.1s ==='; exit 1
late: ; @touch late
basic-programs: ; @true
destroy-local quick release-one nightly-a-one: ; @echo $@ >>ran; test ! -e $@.broken
nightly-a-two: ; @echo $@ >>ran; test ! -e $@.broken
nightly-skips nightly-others-supplied: ; @echo '=== 3 passed, 1 skipped, 2 deselected in 61.10s (0:01:01) ==='
nightly-b-first: ; @timeout 60 sh -c 'echo $@ >logs/pipe'
nightly-b-second: ; @timeout 60 cat logs/pipe >>ran; echo $@ >>ran
nightly-edits: ; @touch new.py
"""


@pytest.fixture(autouse=True)
def checkout(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "Makefile").write_text(MAKEFILE)
    monkeypatch.setattr(run, "CHECKOUT", tmp_path)
    monkeypatch.setattr(run, "LOGS", tmp_path / "logs")
    run.LOGS.mkdir()
    (tmp_path / ".gitignore").write_text("logs\nlate\nran\n*.broken\n")
    subprocess.run(["git", "init", "--quiet"], cwd=tmp_path, check=True)
    return tmp_path


@pytest.fixture
def suite(checkout: Path, monkeypatch: pytest.MonkeyPatch):
    """Return a function that runs small suites. It returns the exit status, and the targets that ran."""
    nightly = ["nightly-a-one", "nightly-a-two"]
    monkeypatch.setattr(run, "STAGES", {"test": [run.Stage((("quick",),), 1)]})
    monkeypatch.setattr(run, "QUICK", ["quick"])
    monkeypatch.setattr(run, "NIGHTLY", [*nightly, "nightly-skips", "nightly-edits", parts.SUPPLIED[0]])
    monkeypatch.setattr(run, "SUITES", {"test-nightly": nightly, "test-all": ["quick", "release-one", *nightly]})

    def call(*words: str) -> tuple[int, list[str]]:
        (checkout / "ran").write_text("")
        return run.main(words), (checkout / "ran").read_text().split()

    return call


def test_one_run_shows_all_failures(checkout: Path, capfd: pytest.CaptureFixture[str]) -> None:
    assert run.run_stages([run.Stage((("bad", "good"), ("other",)), 2), run.Stage((("late",),), 1)]) == 1
    printed = capfd.readouterr().out
    assert "--- good: === 3 passed in 0.1s ===" in printed
    assert printed.index("--- bad FAILED\nwhat failed\n") > printed.index("--- other: ")  # the whole output, at the end
    verdicts = [line.split()[::3] for line in printed.splitlines()[-5:-1]]
    assert verdicts == [["bad", "FAILED"], ["good", "ok"], ["other", "ok"], ["late", "ok"]]
    assert (checkout / "late").exists()


@pytest.mark.parametrize("content", [b"", b'{"seconds": 1, "ver', b"{}", b"null", b"\0\xff"])
def test_a_part_with_a_damaged_result_runs_again(suite, content) -> None:
    suite("test-nightly")
    (run.LOGS / "nightly-a-two.json").write_bytes(content)
    status, ran = suite("test-nightly")
    assert (status, [part for part in ran if part.startswith("nightly")]) == (0, ["nightly-a-two"])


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
    names = run.SUITES["test-all"]
    assert len(names) == len(set(names))
    assert {part for lane in run.CHECK for part in lane} < set(run.QUICK)
    assert sorted(selected(*(name for name in names if name != "nightly-guests"))) == sorted(parts.PARTS)


def test_the_targets_of_older_releases_select_tests() -> None:
    names = ["release-others", "release-local", "nightly-others", "nightly-local"]
    assert selected(*names, "release-services") == [*names, "nightly-services"]
    assert all(map(parts.named, [*names, "nightly-services"]))


def selected(*targets: str) -> list[str]:
    """Return the parts that our Makefile would pass to pytest."""
    words = subprocess.check_output(["make", "--dry-run", *targets], cwd=Path(run.__file__).parents[1], text=True)
    return [word.removeprefix("--part=") for word in words.split() if word.startswith("--part=")]


def test_a_suite_continues_with_what_has_not_passed(suite, checkout: Path) -> None:
    both = ["destroy-local", "nightly-a-one", "destroy-local", "nightly-a-two"]
    (checkout / "nightly-a-one.broken").touch()
    assert suite("test-nightly") == (1, both)
    (checkout / "nightly-a-one.broken").unlink()
    assert suite("test-nightly") == (0, both[:2])
    assert suite("test-nightly") == (0, [])
    assert suite("test-nightly", "--part=nightly-a") == (0, both)
    (checkout / "new.py").touch()
    assert suite("test-nightly") == (0, both)


def test_two_lanes_run_together_and_other_parts_alone(suite, monkeypatch) -> None:
    os.mkfifo(run.LOGS / "pipe")  # neither part can end without the other
    monkeypatch.setattr(run, "FIRST_LANE", ("nightly-b-first",))
    monkeypatch.setattr(run, "SECOND_LANE", ("nightly-b-second", "nightly-a-two"))
    run.SUITES["test-nightly"] += ["nightly-b-first", "nightly-b-second"]
    together = ["destroy-local", "nightly-b-first", "nightly-b-second", "nightly-a-two"]
    assert suite("test-nightly") == (0, [*together, "destroy-local", "nightly-a-one"])
    assert suite("test-nightly", "--part=nightly-a-two") == (0, ["destroy-local", "nightly-a-two"])


def test_the_lanes_share_no_part_and_neither_uses_local() -> None:
    both = [*run.FIRST_LANE, *run.SECOND_LANE]
    assert sorted(both) == sorted({*both} & {*run.RELEASE, *run.NIGHTLY})
    assert not any(parts.PARTS[name].local for name in both)


def test_a_release_needs_all_three_suites(suite) -> None:
    suite("test-nightly")
    assert suite("test-all", "--show") == (1, [])
    assert suite("test-all") == (0, ["quick", "destroy-local", "release-one"])
    assert suite("test-all", "--show") == (0, [])
    assert suite("test") == (0, ["quick"])


def test_only_the_due_parts_of_make_test_run_with_their_preparation() -> None:
    assert run.stages_for(["release-local"]) == []
    assert run.stages_for(run.QUICK) == list(run.STAGES["test"])
    assert [stage.lanes for stage in run.stages_for(["site", "lint"])] == [run.BASICS.lanes, (("lint",), ("site",))]
    _, before, last = run.stages_for(["services-router"])
    assert {part for lane in before.lanes for part in lane} == set(run.PREPARING)
    assert (last.lanes, last.sets_up) == ((("services-router",),), False)


def test_no_part_runs_beside_a_cluster_that_stays(suite, checkout: Path, monkeypatch) -> None:
    monkeypatch.setenv("MAKEFLAGS", "k")  # as below `make -k`
    (checkout / "destroy-local.broken").touch()
    assert suite("test-nightly") == (1, ["destroy-local"] * 2)


@pytest.mark.parametrize(
    ("part", "status", "verdict"),
    [
        ("nightly-skips", 1, results.SKIPPED),
        (parts.SUPPLIED[0], 0, results.UNSUPPLIED),
        ("nightly-edits", 1, results.OUTDATED),
    ],
)
def test_what_is_no_pass(suite, capfd: pytest.CaptureFixture[str], part: str, status: int, verdict: str) -> None:
    assert suite("test-nightly", f"--part={part}")[0] == status
    assert capfd.readouterr().out.splitlines()[-2].endswith(verdict)


def test_an_unknown_part_is_an_error(suite, capfd: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit, match="2"):
        suite("test-nightly", "--part=night")
    assert "nightly-a-one" in capfd.readouterr().err


def test_the_fingerprint_follows_the_files_and_not_git(checkout: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def fingerprint() -> str:
        return inputs.Snapshot(checkout).fingerprint("good", ())

    file, seen = checkout / "Makefile", {fingerprint()}
    subprocess.run(["git", "add", "."], cwd=checkout, check=True)
    assert fingerprint() in seen
    for change in (
        lambda: file.write_text(""),
        lambda: file.chmod(0o755),
        file.unlink,
        lambda: monkeypatch.setenv("PYTEST_ADDOPTS", "-k few"),
    ):
        change()
        seen.add(fingerprint())
    assert len(seen) == 5
