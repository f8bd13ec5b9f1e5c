"""The gate and the rota, in a small repository with real git and make."""

import os
import signal
import subprocess
from pathlib import Path
from unittest import mock

import gate
import parts
import pytest
import rota
import run
import sitting

NIGHTLY = ["nightly-a-one", "nightly-a-two", "nightly-new", parts.SUPPLIED[0]]
MAKEFILE = """
basic-programs: ; @true
remove-machines: ; @test ! -e $(OUTSIDE)/$@.broken
ci release-one nightly-a-one nightly-a-two nightly-new nightly-others-supplied:
\t@echo $@ >>$(OUTSIDE)/ran; mkdir -p build; mkdir "$$UTOPIA_STATE_DIR"
\t@if test -e $(OUTSIDE)/$@.skips; then echo '=== 3 passed, 1 skipped in 61.10s (0:01:01) ==='; fi
\t@test ! -e $@.broken -a ! -e $(OUTSIDE)/$@.broken
"""


class Repository:
    def __init__(self, outside):
        self.outside, self.folder = outside, outside / "checkout"
        self.rota = self.folder / sitting.ROTA

    def commit(self):
        sitting.git("add", ".")
        sitting.git("-c", "user.name=a", "-c", "user.email=a@example.com", "commit", "-qm.", "--allow-empty")
        return sitting.commit()[:8]

    def call(self, program, *words):
        """Return the exit status, and the parts that ran."""
        (self.outside / "ran").write_text("")
        return program.main(words), (self.outside / "ran").read_text().split()

    def rows(self, *lines):
        self.rota.write_text("\n".join(["part passed minutes failed", *lines]))


@pytest.fixture
def repository(tmp_path, monkeypatch):
    made = Repository(tmp_path)
    made.rota.parent.mkdir(parents=True)
    made.rows()
    (made.folder / "Makefile").write_text(MAKEFILE)
    subprocess.run(["git", "init", "--quiet"], cwd=made.folder, check=True)
    monkeypatch.setattr(run, "CHECKOUT", made.folder)
    monkeypatch.setattr(run, "LOGS", tmp_path / "logs")
    monkeypatch.setattr(gate, "STEPS", ["ci", "release-one"])
    monkeypatch.setattr(rota, "PARTS", NIGHTLY)
    made.commit()
    with mock.patch.dict(os.environ, OUTSIDE=str(tmp_path)):
        yield made


def test_the_gate_continues_on_its_commit_and_starts_anew_on_the_next(repository):
    (repository.outside / "ci.broken").touch()
    assert repository.call(gate) == (1, ["ci", "release-one"])
    (repository.outside / "ci.broken").unlink()
    assert repository.call(gate) == (0, ["ci"])
    first = sitting.commit()
    repository.commit()
    assert repository.call(gate, f"--commit={first}") == (0, [])
    assert repository.call(gate) == (0, ["ci", "release-one"])


def test_an_interrupted_gate_keeps_what_has_passed_and_removes_its_clone(repository):
    real, clones = run.run_part, []

    def interrupted(part, before, clone):
        clones.append(clone)
        if part != "ci":
            signal.raise_signal(signal.SIGTERM)
        return real(part, before, clone)

    with mock.patch.object(run, "run_part", interrupted), pytest.raises(SystemExit, match="with COMMIT="):
        repository.call(gate)
    assert not clones[0].exists()
    assert repository.call(gate) == (0, ["release-one"])


@pytest.mark.parametrize("fault", ["broken", "skips"])
def test_a_repeated_step_loses_its_pass(repository, fault, capfd):
    assert repository.call(gate)[0] == 0
    (repository.outside / f"release-one.{fault}").touch()
    capfd.readouterr()
    assert repository.call(gate, "--part=release-one") == (1, ["release-one"])
    assert repository.call(gate) == (1, ["release-one"])
    assert "has passed the gate" not in capfd.readouterr().out


def test_only_the_commit_is_tested(repository):
    (repository.folder / "ci.broken").touch()
    for program in (gate, rota):
        with pytest.raises(SystemExit, match=r"Commit them first:\n\?\? ci\.broken"):
            repository.call(program)
        assert repository.call(program, "--commit=HEAD")[0] == 0
        with pytest.raises(SystemExit, match="deadbeef"):
            repository.call(program, "--commit=deadbeef")
    repository.commit()
    (repository.folder / "ci.broken").unlink()
    assert repository.call(gate, "--commit=HEAD")[0] == 1


def test_no_part_runs_beside_machines_that_stay(repository, monkeypatch):
    monkeypatch.setenv("MAKEFLAGS", "k")  # as below `make -k`
    (repository.outside / "remove-machines.broken").touch()
    with pytest.raises(SystemExit, match="remove-machines` failed"):
        repository.call(gate)
    assert (repository.outside / "ran").read_text() == ""


@pytest.mark.parametrize("fault", ["broken", "skips"])
def test_a_failed_part_of_the_rota_blocks_the_gate_until_it_passes(repository, fault):
    before = sitting.commit()[:8]
    repository.rows(f"nightly-a-one {before} 7 -")
    now = repository.commit()
    (repository.outside / f"nightly-a-one.{fault}").touch()
    assert repository.call(rota, "--part=nightly-a") == (1, ["nightly-a-one", "nightly-a-two"])
    assert rota.read()[:2] == [("nightly-a-one", before, "7", now), ("nightly-a-two", now, "1", "")]
    with pytest.raises(SystemExit, match="make rota PART=nightly-a-one"):
        repository.call(gate)
    (repository.outside / f"nightly-a-one.{fault}").unlink()
    assert repository.call(rota) == (0, ["nightly-a-one", "nightly-new"])
    assert repository.call(rota) == (0, [])
    assert repository.call(gate)[0] == 0


def test_the_oldest_parts_run_first_if_they_fit(repository, capfd):
    older, newer = repository.commit(), repository.commit()
    repository.rows(f"nightly-a-one {newer} 5 -", f"nightly-a-two {older} 9 -")
    repository.commit()
    assert [row.part for row in rota.in_turn(sitting.commit())] == ["nightly-new", "nightly-a-two", "nightly-a-one"]
    with pytest.raises(SystemExit, match="2"):
        repository.call(rota, "--minutes=4")
    assert "the shortest takes 5" in capfd.readouterr().err
    assert repository.call(rota, "--minutes=9") == (0, ["nightly-a-two", "nightly-a-one"])


def test_a_part_without_its_supplied_programs_neither_passes_nor_blocks(repository):
    (repository.outside / f"{NIGHTLY[-1]}.skips").touch()
    assert repository.call(rota, f"--part={NIGHTLY[-1]}") == (1, NIGHTLY[-1:])
    assert rota.read()[-1] == rota.Row(NIGHTLY[-1])


@pytest.mark.parametrize("line", ["<<<<<<< HEAD", "nightly-a-two - many -", "nightly-a-one - - -"])
def test_a_damaged_row_is_an_error(repository, line):
    repository.rows("nightly-a-one - - 12345678", line)
    with pytest.raises(SystemExit, match=r"rota\.tsv, line 3"):
        rota.read()


def test_an_unknown_part_is_an_error(repository, capfd):
    with pytest.raises(SystemExit, match="2"):
        repository.call(rota, "--part=night")
    assert "nightly-a-one" in capfd.readouterr().err


def test_our_rota_has_a_row_for_each_part():
    lines = (Path(rota.__file__).parents[1] / sitting.ROTA).read_text().splitlines()[1:]
    assert [line.split()[0] for line in lines] == [row.part for row in rota.read()]
