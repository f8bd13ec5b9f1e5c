"""Mark services for a restart. The role's phase restarts marked nodes one after another.

A changed file must not restart a clustered service on every node at once. `marked` leaves a file in MARKERS if the
process is older than its files, and `pending` reports it. `performed` and `done` start and finish the restart of a
node.
"""

import time
from pathlib import Path

MARKERS = Path("/var/lib/utopia/restart-needed")
SCRIPTS = Path("/usr/lib/utopia/restart")  # for services whose plain restart would fail requests to applications
TRY_SECONDS = 120


def marked(name, files):
    """Leave a marker if one of `files` is newer than the running service `name`.

    Comparing times also finds files of an earlier run that was interrupted before it could leave the marker. Missing
    files and times in the future do not count: a restart would not change them.
    """
    unit = __salt__["units.show"](name)
    if unit["NeedDaemonReload"] == "yes" and not __opts__["test"]:
        __salt__["service.systemctl_reload"]()
    newer = [path for path in files if _started(unit) < _written(path) <= time.time()]
    if not newer:
        return _result(name, True, "no new reason to restart")
    return needed(name, f"{', '.join(newer)} changed since {name} started")


def needed(name, reason):
    """Leave a marker for service `name`, unless it has one."""
    if _marker(name).exists():
        return _result(name, True, "no new reason to restart")
    if __opts__["test"]:
        return _result(name, None, reason)
    _marker(name).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
    _marker(name).write_text(f"{reason}\n", encoding="utf-8")
    return _result(name, True, reason, {"restart": f"needed: {reason}"})


def pending(name):
    """Report whether service `name` waits for its restart. The comment is `pending` or `none`, never a change."""
    return _result(name, True, "pending" if _marker(name).exists() else "none")


def tried(name, command, cwd):
    """Fail if service `name` is marked and `command` rejects its configuration. It runs as the user of the unit."""
    if not _marker(name).exists():
        return _result(name, True, "not marked for a restart")
    if __opts__["test"]:
        return _result(name, None, f"the configuration of {name} would be tried")
    user = __salt__["cmd.run_stdout"](["systemctl", "show", "--property=User", "--value", name], python_shell=False)
    as_user = ["setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups", "--reset-env"]
    done = __salt__["cmd.run_all"]([*as_user, *command], cwd=cwd, timeout=TRY_SECONDS, python_shell=False)
    if done["retcode"]:
        return _result(
            name,
            False,
            f"{name} was not restarted, because it rejects its new configuration: {done['stderr'] or done['stdout']}\n"
            "Correct the topology and run the same command again. Until then, its next start would fail.",
        )
    return _result(name, True, "accepts its configuration")


def performed(name):
    """Restart service `name` if it is marked. The marker stays until `done`, so an interrupted roll is repeated."""
    if not _marker(name).exists():
        return _result(name, True, "not marked for a restart")
    if __opts__["test"]:
        return _result(name, None, f"{name} would be restarted")
    if (SCRIPTS / name).exists():
        ran = __salt__["cmd.run_all"]([str(SCRIPTS / name)], python_shell=False)
        if ran["retcode"]:
            return _result(name, False, f"{SCRIPTS / name} failed: {ran['stderr']}\nsee `journalctl -u {name}`")
    elif not __salt__["service.restart"](name):
        return _result(name, False, f"systemd could not restart {name}: see `journalctl -u {name}`")
    return _result(name, True, "restarted", {"restart": name})


def joined(name):
    """Restart service `name` at once if it is marked and runs alone, although its files name other members.

    The others need it before they can work. In a roll, it would wait for them to become ready, forever.
    """
    if not _marker(name).exists():
        return _result(name, True, "not marked for a restart")
    if __salt__["readiness.probe"](name)["mode"] != "standalone" or not __salt__["readiness.others"](name):
        return _result(name, True, "its turn comes in the roll")
    if __opts__["test"]:
        return _result(name, None, f"{name} would be restarted to join the others")
    if not __salt__["service.restart"](name):
        return _result(name, False, f"systemd could not restart {name}: see `journalctl -u {name}`")
    _marker(name).unlink()
    return _result(name, True, "restarted to join the others", {"restart": name})


def done(name):
    """Remove the marker of service `name`. Its requisite proves that the service is ready."""
    marker = _marker(name)
    if not marker.exists():
        return _result(name, True, "no marker")
    if __opts__["test"]:
        return _result(name, None, "the marker would be removed")
    marker.unlink()
    return _result(name, True, "marker removed", {"marker": "removed"})


def reloaded(name, files):
    """Reload service `name` if one of `files` is newer than its last start or reload. Not for clustered services."""
    since = _since_boot(__salt__["units.show"](name)["StateChangeTimestampMonotonic"])
    newer = [path for path in files if since < _written(path) <= time.time()]
    if not newer:
        return _result(name, True, "up to date")
    reason = f"{', '.join(newer)} changed"
    if __opts__["test"]:
        return _result(name, None, reason)
    if not __salt__["service.reload"](name):
        return _result(name, False, f"systemd could not reload {name}: see `journalctl -u {name}`")
    return _result(name, True, reason, {"reload": reason})


def _marker(name):
    return MARKERS / name


def _started(unit):
    """Return when the unit's main process started, as Unix time, or infinity if it does not run."""
    if unit["ActiveState"] not in ("active", "reloading", "deactivating"):
        return float("inf")
    return _since_boot(unit["ExecMainStartTimestampMonotonic"])


def _since_boot(microseconds):
    return time.time() - time.monotonic() + int(microseconds) / 1e6


def _written(path):
    try:
        return Path(path).stat().st_mtime
    except FileNotFoundError:
        return 0.0


def _result(name, result, comment, changes=None):
    return {"name": name, "result": result, "comment": comment, "changes": changes or {}}
