"""Read what systemd knows about units."""

import re
from pathlib import Path

LINKS = Path("/etc/systemd/system")  # a unit that starts at boot has a link below
GENERATED = Path("/run/systemd/generator")  # see services/node/start_limits/generator.py
_AHEAD = "utopia_units"  # key in the context of a run
_KEYS = (
    "ActiveState",
    "LoadState",
    "MainPID",
    "FragmentPath",
    "UnitFileState",
    "NeedDaemonReload",
    "ExecMainStartTimestampMonotonic",
    "StateChangeTimestampMonotonic",
)


def show(name):
    """Return the unit's properties, as words.

    CLI Example: salt '*' units.show zookeeper
    """
    return _show([name])[name]


def runs(name):
    """Return whether the unit runs and starts at boot.

    systemd does not notice that someone removed the link for the start, so look at that, too.

    CLI Example: salt '*' units.runs zookeeper
    """
    unit = show(name)
    file = name if "." in name else f"{name}.service"
    linked = any(LINKS.glob(f"*.wants/{file}"))
    return linked and unit["ActiveState"] in ("active", "reloading") and unit["UnitFileState"] == "enabled"


def stale(names):
    """Return those of these units whose files changed since systemd read them.

    CLI Example: salt '*' units.stale '[log-canary.service]'
    """
    return [name for name, unit in _show(names).items() if unit["NeedDaemonReload"] == "yes"]


def stretch(name):
    """On a slow machine, give a new unit its longer limits. systemd loads a new file without running its generators."""
    file = re.sub(r"@[^.]*", "@", name if name.endswith((".service", ".socket")) else f"{name}.service")
    is_new = (LINKS / file).is_file() and not (GENERATED / f"{file}.d/0-utopia-pace.conf").exists()
    if is_new and (GENERATED / "service.d/0-utopia-slowness.conf").exists() and not __opts__["test"]:
        __salt__["service.systemctl_reload"]()


def forget_crashes(name):
    """Let the unit start again after too many starts. That fails for an unknown unit, which its start then reports."""
    __salt__["cmd.retcode"](["systemctl", "reset-failed", name], python_shell=False, ignore_retcode=True)


def read_ahead(names):
    """Read these units in one call, and answer from that for the rest of this run. Only for a dry run."""
    __context__[_AHEAD] = _show(names)


def _show(names):
    known = __context__.get(_AHEAD, {})
    if known.keys() >= set(names):
        return {name: known[name] for name in names}
    command = ["systemctl", "show", "--property", ",".join(("Id", *_KEYS)), *names]
    blocks = __salt__["cmd.run_stdout"](command, python_shell=False).strip().split("\n\n")
    return {name: _read(block) for name, block in zip(names, blocks, strict=True)}


def _read(block):
    """systemd does not notice that our file now hides the package's unit, which it started while ours was missing."""
    unit = dict(line.split("=", 1) for line in block.splitlines())
    loaded = Path(unit.get("FragmentPath", ""))
    if loaded.name and loaded.parent != LINKS and (LINKS / loaded.name).is_file():
        unit["NeedDaemonReload"] = "yes"
    return unit
