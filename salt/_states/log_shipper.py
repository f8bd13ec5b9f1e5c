"""Replace one log shipper by the other, so that no line is lost or doubled.

The old one empties its buffer, and is removed. The new one reads the files of containers from their start, and the
journal from where the old one was before it emptied its buffer. Both give a line the same id, so the index has it once.
"""

import json
import re
import shutil
import time
from pathlib import Path

ROOT = Path("/")
SECONDS = 300  # for a buffer to empty
AGGREGATOR = "fluentd-aggregator"
_LOOK_SECONDS = 0.5
_POSTPONED = "postponed"  # stands for all lines that the index asked for again later: they move from file to file
_CURSOR = {"rsyslog": "imjournal", "fluentd": "journal.position/worker0/storage.json"}
_PACKAGES = {"rsyslog": ["rsyslog-elasticsearch", "rsyslog"], "fluentd": ["fluent-package"], AGGREGATOR: []}
# In its folder. Rejected lines stay there.
_STATE = {
    "rsyslog": ["*.qi", "containers.0*", "journal.0*", "refused.0*", "imfile-state*", "imjournal*", "excess*"],
    "fluentd": ["buffer", "*.positions", "journal.position", "running"],
    AGGREGATOR: ["buffer"],
}
# The configuration comes first.
_FILES = {
    "rsyslog": ["etc/log-shipper"],
    "fluentd": ["etc/fluent/fluentd.conf", "etc/fluent/plugin/*utopia_*.rb"],
    AGGREGATOR: ["etc/fluent/aggregator.conf", "etc/fluent/tls"],
}


def replaced(name, by, folders, user):
    """Remove the shipper `name`, if we installed it, before `by` starts as `user`. `folders`: unit -> its state."""
    if not _unit(name).exists():
        return _result(name, True, "is not installed")
    if __opts__["test"]:
        return _result(name, None, f"would send its waiting lines, and be replaced by {by}")
    try:
        if name == "fluentd" and _unit(AGGREGATOR).exists():
            _remove_aggregator(Path(folders[AGGREGATOR]))
        # Releases up to 0.2.0 left the old shipper to the operator, who stopped it. Then its files are long outdated.
        outdated = _unit(by).exists() and not _active(name)
        if not outdated and _configuration(name).exists():
            cursor = _cursor(name, Path(folders[name]))
            _empty(name, Path(folders[name]))
            if cursor:
                _hand_over(cursor, by, Path(folders[by]), user)
        kept = _remove(name, Path(folders[name]))
    except ValueError as error:
        return _result(name, False, f"{name} was not replaced by {by}: {error}")
    return _result(name, True, f"replaced by {by}{kept}", {name: "removed"})


def displaced(name):
    """Stop the package's own service `name` before our unit takes its name. Some providers' images run it."""
    if _unit(name).exists() or not _active(name):
        return _result(name, True, "the package's service does not run")
    if __opts__["test"]:
        return _result(name, None, "the package's service would be stopped")
    try:
        _systemctl("stop", "syslog.socket", name)  # the socket would start it again
        _systemctl("disable", "--quiet", name)  # also removes the alias syslog.service
    except ValueError as error:
        return _result(name, False, str(error))
    return _result(name, True, "stopped the package's service", {name: "stopped"})


def _remove_aggregator(folder):
    own = _configuration("fluentd")
    if own.exists() and "@type forward" in own.read_text(encoding="utf-8"):
        raise ValueError(
            "shippers may still send to the aggregator of this node. "
            "Run `bootstrap cluster` with the provider fluentd and without aggregators first"
        )
    _empty(AGGREGATOR, folder)
    _remove(AGGREGATOR, folder)


def _empty(name, folder):
    """Wait until the lines that wait now have been sent. Later ones are still in the logs, for the next shipper."""
    waiting = _waiting(name, folder)
    if waiting and not _active(name):
        _systemctl("start", name)
    now = __salt__["pace.clock"]()
    deadline = now() + SECONDS
    while waiting:
        if now() >= deadline:
            raise ValueError(
                f"after {SECONDS} s, lines still wait in {folder}. It goes on sending them: see `bootstrap status` and "
                f"`journalctl -u {name}`, then run the same command again"
            )
        time.sleep(_LOOK_SECONDS)
        waiting = _waiting(name, folder) & {*waiting, _POSTPONED}


def _waiting(name, folder):
    """Return names for the parts of the buffer that have lines."""
    if name != "rsyslog":  # a chunk keeps its id when it is renamed from buffer.bID to buffer.qID
        chunks = folder.glob("buffer/buffer.*.log.meta")
        return {_POSTPONED if _POSTPONED in _read(chunk) else chunk.name[len("buffer.b") :] for chunk in chunks}
    found = set()
    for state in folder.glob("*.qi"):
        if not re.search(r"\+iQueueSize:\d+:\d+:0:", _read(state)):
            files = {file.name for file in folder.glob(f"{state.stem}.0*")}
            found |= {_POSTPONED} if files and state.stem == "refused" else files
    return found


def _cursor(name, folder):
    """Return the last entry of the journal that the shipper is known to have in its buffer, or ""."""
    found = re.search(r"s=[0-9a-f]+(;[a-z]=[0-9a-f]+){5}", _read(folder / _CURSOR[name]))
    return found[0] if found else ""


def _hand_over(cursor, name, folder, user):
    file = folder / _CURSOR[name]
    file.parent.mkdir(parents=True, exist_ok=True)
    draft = folder / "cursor.new"
    draft.write_text(cursor if name == "rsyslog" else json.dumps({"journal": cursor}), encoding="ascii")
    draft.replace(file)
    for path in (file, *(each for each in file.parents if folder in each.parents)):
        shutil.chown(path, user)


def _remove(name, folder):
    """Return a remark if its packages stay. The unit goes last, so that the next run continues an interrupted one."""
    _systemctl("disable", "--quiet", "--now", name)
    ours = [*_FILES[name], f"var/lib/utopia/last-ready/{name}.*", f"var/lib/utopia/restart-needed/{name}"]
    for place, patterns in ((ROOT, ours), (folder, _STATE[name])):
        for path in [path for pattern in patterns for path in place.glob(pattern)]:
            shutil.rmtree(path) if path.is_dir() else path.unlink()
    # Not with apt, which would also remove the operator's packages that depend on these.
    done = _run("dpkg", "--remove", *_PACKAGES[name]) if _PACKAGES[name] else {"retcode": 0}
    _unit(name).unlink()
    _systemctl("daemon-reload")
    return f"; its package stays: {done['stderr']}" if done["retcode"] else ""


def _configuration(name):
    return ROOT / _FILES[name][0]


def _unit(name):
    return ROOT / f"etc/systemd/system/{name}.service"


def _active(name):
    return __salt__["units.show"](name)["ActiveState"] in ("active", "activating", "reloading")


def _read(path):
    try:
        return path.read_bytes().decode("latin-1")
    except FileNotFoundError:
        return ""


def _systemctl(*words):
    if (done := _run("systemctl", *words))["retcode"]:
        raise ValueError(f"systemctl {' '.join(words)} failed: {done['stderr']}")


def _run(*command):
    return __salt__["cmd.run_all"](list(command), python_shell=False, ignore_retcode=True)


def _result(name, result, comment, changes=None):
    return {"name": name, "result": result, "comment": comment, "changes": changes or {}}
