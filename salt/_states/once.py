"""Run commands once, and again if their reason changed.

For `cmd.run` with `creates`, `onlyif` or `unless`, Salt 3008 loads all of its modules. That costs each minion 0.6 s of
CPU in every run.
"""

from pathlib import Path


def run(name, mark, makes=(), done_by=None):
    """Run the shell command `name` unless the file `mark` exists. Create the file after a success.

    `makes`: the files and folders that the command writes. The mark is their seal then, and damage repeats the command.
    `done_by`: the ID of a required state. If that has changed something in this run, it has done the command's work.
    """
    path = Path(mark)
    damage = __salt__["checksums.broken"](mark) if makes and path.exists() else ""
    if path.exists() and not damage:
        return {"name": name, "result": True, "comment": f"{mark} says that it was run", "changes": {}}
    if __opts__["test"]:
        return {"name": name, "result": None, "comment": "would be run", "changes": {}}
    is_done = done_by and any(each.get("__id__") == done_by and each["changes"] for each in __running__.values())
    done = {"retcode": 0} if is_done else __salt__["cmd.run_all"](name, python_shell=True)
    if done["retcode"]:
        output = (done["stderr"] or done["stdout"]).strip()
        return {"name": name, "result": False, "comment": f"ended with {done['retcode']}: {output}", "changes": {}}
    if makes:
        __salt__["checksums.make"](mark, makes)
    else:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch()
    return {
        "name": name,
        "result": True,
        "comment": f"run again: {damage}" if damage else "run",
        "changes": {"run": name},
    }
