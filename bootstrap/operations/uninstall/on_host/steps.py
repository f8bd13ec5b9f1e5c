"""Run one step, and print its result as JSON. Each step can be repeated, also after a later one."""

import errno
import fcntl
import json
import os
import sys
from typing import Any

from . import accounts, docker, files, originals, packages, survey, tasks, units
from .deleting import Deleter
from .host import HOME, Host, HostError
from .order import Order, Record

_LOCK = "/run/utopia-uninstall.lock"
_CACHE = "/var/cache/utopia/artifacts"


def main(step: str, node: str, order: Order) -> None:
    """Exit with the reason if the step fails."""
    host = Host()
    os.umask(0o022)
    try:
        if step == "check":
            answer = check(host, order)
        else:
            with host.at(_LOCK).open("w") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)  # the step of an interrupted run may still work
                answer = run(host, step, node, order)
    except (HostError, OSError) as error:
        sys.exit(str(error))
    sys.stdout.write(json.dumps(answer) + "\n")


def check(host: Host, order: Order) -> dict[str, Any]:
    """Return what a removal would find. Change nothing."""
    record = survey.look(host, order)
    return {
        "found": record is not None,
        "ca": host.text("/etc/utopia/ca.crt").encode(errors="replace").decode(),
        "release": host.text(f"{HOME}/release.json").encode(errors="replace").decode(),
        "units": record["units"] if record else [],
        "packages": sorted(packages.choose(host, record)[0]) if record else [],
        "kept": survey.kept(host, order, record),
    }


def run(host: Host, step: str, node: str, order: Order) -> dict[str, Any]:
    """Run a step that changes the host."""
    if record := survey.look(host, order):
        deleter = Deleter(host, files.spared(host, order), record["since"])
        _keep(host, deleter, record)
        _change(host, deleter, step, node, (order, record))
    elif step == "rest":  # an earlier run has kept the data. Only a folder with our own name is still provably ours
        files.remove_kept(host, order, _nothing())
    kept = [each | {"deleted": False} for each in survey.kept(host, order, None)] if step == "rest" else []
    return {"changes": host.changes, "left": host.left, "warnings": host.warnings, "kept": kept}


def _change(host: Host, deleter: Deleter, step: str, node: str, facts: tuple[Order, Record]) -> None:
    order, record = facts
    if step == "services":
        units.stop_services(host, deleter, record)
    elif step == "applications":
        tasks.stop_without_data(host, order, record)
    elif step == "databases":
        tasks.stop_with_data(host, order, record)
    elif step == "rules":
        units.stop_rest(host, deleter, order, record)
    elif step == "files":
        units.remove(deleter, record)
        files.remove(host, deleter, order, record)
        originals.restore_replaced(host, record["since"])
        originals.restore_merged(host, deleter, node)
        host.run("systemctl", "daemon-reload")
        host.run("systemctl", "try-restart", "systemd-journald.service")
    elif step == "docker":
        if {"docker", docker.PACKAGE} & {*record["components"], *record["packages"]}:
            docker.hand_back(host, deleter, order, record)
    elif step == "packages":
        packages.remove(host, deleter, order, record)
        accounts.remove(host, order, record)
        files.prune(Deleter(host, files.spared(host, order), record["since"]), order, record)
        units.hand_back(host, record)
    elif step == "rest":
        files.remove_kept(host, order, record)
        files.remove_last(host, order, record)
        os.sync()
    else:
        raise HostError(f"there is no step {step}")


def _keep(host: Host, deleter: Deleter, record: Record) -> None:
    try:
        survey.keep(host, record)
    except OSError as error:
        if error.errno != errno.ENOSPC:
            raise
        deleter.delete(_CACHE)  # a full disk may be the reason for leaving
        survey.keep(host, record)


def _nothing() -> Record:
    return Record(since=0, components=[], units=[], folders=[], packages=[], displaced=[], held={}, containers=None)
