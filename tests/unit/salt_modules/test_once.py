"""A command is run once, and again until it has succeeded."""

from __future__ import annotations


def test_run_once(load, tmp_path):
    run = []

    def run_all(command, python_shell):
        run.append((command, python_shell))
        return {"retcode": 0 if len(run) > 1 else 3, "stdout": "", "stderr": "no\n"}

    state = load("_states/once", salt={"cmd.run_all": run_all})
    mark = str(tmp_path / "marks" / "mark")
    failed = state.run("the command", mark)
    assert (failed["result"], failed["comment"]) == (False, "ended with 3: no")
    assert state.run("the command", mark)["changes"] == {"run": "the command"}
    assert state.run("the command", mark)["changes"] == {}
    assert run == [("the command", True)] * 2


def test_a_dry_run_runs_nothing(load, tmp_path):
    state = load("_states/once", test=True)
    assert state.run("the command", str(tmp_path / "mark"))["result"] is None


def test_damage_to_what_it_made_repeats_the_command(load, tmp_path):
    def run_all(_command, python_shell):
        program.write_text("whole")
        return {"retcode": 0}

    checksums, program = load("_modules/checksums"), tmp_path / "program"
    checksums.CHECKED = tmp_path / "run"
    state = load(
        "_states/once",
        salt={"cmd.run_all": run_all, "checksums.make": checksums.make, "checksums.broken": checksums.broken},
    )
    arguments = "unpack", str(tmp_path / "mark"), [str(program)]
    (tmp_path / "mark").touch()  # as an older release left it
    assert state.run(*arguments)["changes"]
    assert not state.run(*arguments)["changes"]
    program.write_text("")
    assert state.run(*arguments)["comment"] == f"run again: {program} is damaged"
    assert not state.run(*arguments)["changes"]


def test_work_that_another_state_has_just_done_is_only_marked(load, tmp_path):
    run = []
    state = load("_states/once", salt={"cmd.run_all": lambda command, **_: run.append(command) or {"retcode": 0}})
    state.__running__ = {"a": {"__id__": "new", "changes": {"a": 1}}, "b": {"__id__": "old", "changes": {}}}
    for other in ("new", "old"):
        state.run(f"after {other}", str(tmp_path / other), done_by=other)
        assert (tmp_path / other).exists()
    assert run == ["after old"]
