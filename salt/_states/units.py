"""Manage systemd's units."""

import os
import re
from pathlib import Path

OURS = Path("/etc/systemd/system")
PACKAGED = Path("/lib/systemd/system")
_UP = ("active", "reloading")
JOB_SECONDS = 120  # a longer job continues without the run


def running(name):
    """Start the unit `name`, and enable it at boot.

    Salt's own state calls systemd some ten times for that. On a busy host, each call takes up to a second.
    """
    if __salt__["units.runs"](name):
        return _result(name, True, "runs, and starts at boot")
    if __opts__["test"]:
        return _result(name, None, "would be started")
    # Salt skips `mod_watch` after a state with changes. But a unit that is already up may have read the old files.
    outdated = "watch" in __low__ and __salt__["units.show"](name)["ActiveState"] in (*_UP, "activating")
    __salt__["units.stretch"](name)
    done = _start(name)
    if outdated and not done["retcode"]:
        done = _systemctl("restart", name)
    if done["retcode"]:
        why = done["stderr"] or done["stdout"]
        if re.search(rf"\b{re.escape(name)}(\.service)? is masked", why):  # someone chose that, so it is not undone
            return _result(name, False, f"{name} is masked: run `sudo systemctl unmask {name}` there")
        return _result(name, False, f"systemd could not start {name}: {why}\n{__salt__['log_cause.quote'](name)}")
    return _result(name, True, "started", {name: "started"})


def _start(name):
    """Enable and start a unit. `enable` makes systemd read all units again, which costs more than many a start."""
    file = OURS / (name if "." in name else f"{name}.service")
    known = _systemctl("show", "--property=FragmentPath,NeedDaemonReload", name)["stdout"].split()
    # With --root, systemctl only creates the links.
    if {*known} == {f"FragmentPath={file}", "NeedDaemonReload=no"} and not _enable("--root=/", name)["retcode"]:
        done = _systemctl("start", name)
        if done["retcode"] or __salt__["units.runs"](name):  # else systemd remembers it as disabled
            return done
    return _enable("--now", name)


def _enable(*words):
    # The links of a package's init script mean nothing beside its unit, and updating them takes two more reloads.
    has_unit = (PACKAGED / f"{words[-1]}.service").exists()
    return _systemctl("enable", "--quiet", *words, env={"SYSTEMCTL_SKIP_SYSV": str(int(has_unit))})


def _systemctl(*words, **options):
    return __salt__["cmd.run_all"](["systemctl", *words], python_shell=False, **options)


def retried(name):
    """Start the job `name` again if it has failed, perhaps from a file that this run has repaired.

    A new failure is left to phase `verify`, so that it blocks no other repair.
    """
    if __salt__["units.show"](name)["ActiveState"] != "failed":
        return _result(name, True, "has not failed")
    if __opts__["test"]:
        return _result(name, None, "has failed, and would be started again")
    if _systemctl("start", name, timeout=JOB_SECONDS * __salt__["pace.slowness"](), ignore_retcode=True)["retcode"]:
        return _result(name, True, "was started again, and has not succeeded")
    return _result(name, True, "had failed", {name: "started again"})


def regenerated(name, file, pattern):
    """Restart the unit `name` if the private `file` that it writes at its start is missing or damaged."""
    path = Path(file)
    if path.is_file() and not path.stat().st_mode & 0o077 and re.fullmatch(pattern.encode(), path.read_bytes()):
        return _result(name, True, f"{file} is intact")
    if __opts__["test"]:
        return _result(name, None, f"would be restarted to write {file}")
    if path.is_dir():
        return _result(name, False, f"{file} is a folder: remove it")
    path.unlink(missing_ok=True)
    if (done := _systemctl("restart", name))["retcode"]:
        return _result(name, False, f"systemd could not restart {name}: {done['stderr'] or done['stdout']}")
    return _result(name, True, "restarted", {file: "written again"})


def not_packaged(name):
    """Stop `name` if the package's unit runs. A boot starts that one if our file is missing."""
    unit = __salt__["units.show"](name)
    if unit["ActiveState"] not in _UP or (OURS / f"{name}.service").exists():
        return _result(name, True, "the package's unit does not run")
    if __opts__["test"]:
        return _result(name, None, "the package's unit would be stopped")
    if (done := _systemctl("stop", name))["retcode"]:
        return _result(name, False, f"systemd could not stop {name}: {done['stderr'] or done['stdout']}")
    return _result(name, True, "stopped", {name: "stopped"})


def stopped(name):
    """Stop our unit `name`, and disable it. Where its file does not exist, this asks systemd nothing."""
    if not (OURS / (name if "." in name else f"{name}.service")).exists():
        return _result(name, True, "is not installed")
    if __opts__["test"]:
        return _result(name, None, "would be stopped")
    if os.environ.get("UTOPIA_JOB") == "manual":  # a switch of providers would stop all members at once
        return _result(name, False, f"a manual job does not retire {name}: run `bootstrap cluster`")
    done = __salt__["cmd.run_all"](["systemctl", "disable", "--quiet", "--now", name], python_shell=False)
    if done["retcode"]:
        return _result(name, False, f"systemd could not stop {name}: {done['stderr'] or done['stdout']}")
    return _result(name, True, "stopped", {name: "stopped"})


def mod_watch(name, sfun, **_):
    """Restart the unit `name` after a change of what its state watches."""
    done = __states__["service.mod_watch"](name, sfun=sfun)
    if done["result"] is False:
        done["comment"] = f"{done['comment']}\n{__salt__['log_cause.quote'](name)}"
    return done


def reread(name, units):
    """Make systemd read these units again if their files changed. `name`: the component."""
    stale = __salt__["units.stale"](units)
    if not stale:
        return _result(name, True, "known as they are on disk")
    if __opts__["test"]:
        return _result(name, None, f"{', '.join(stale)} would be read again")
    __salt__["service.systemctl_reload"]()
    return _result(name, True, "read again", {"read again": ", ".join(stale)})


def _result(name, result, comment, changes=None):
    return {"name": name, "result": result, "comment": comment, "changes": changes or {}}
