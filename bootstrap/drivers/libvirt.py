"""Find libvirt's daemon for Vagrant, or install it from Debian and start it."""

from __future__ import annotations

import os
from pathlib import Path

from bootstrap.base import engine, temporary
from bootstrap.base.errors import EngineError
from bootstrap.base.process import Progress, Result, run

PROGRAMS = {
    "virsh": "libvirt-clients",
    "libvirtd": "libvirt-daemon-system",
    "qemu-system-x86_64": "qemu-system-x86",
    "qemu-img": "qemu-utils",
    "dnsmasq": "dnsmasq-base",
    "pgrep": "procps",
}
DAEMONS = ("virtlogd", "libvirtd")  # the first keeps the logs of machines, and none starts without it
_URI = "qemu:///system"  # that of Vagrant's plugin. Only this daemon can create networks
_VARIABLE = "LIBVIRT_DEFAULT_URI"
_SECONDS = 120.0


def ensure(progress: Progress) -> None:
    """Return when the daemon answers, otherwise raise EngineError with the next step."""
    chosen = os.environ.get(_VARIABLE, _URI)
    programs = PROGRAMS if chosen == _URI else {"virsh": PROGRAMS["virsh"]}
    engine.install(programs, progress, why="libvirt runs Vagrant's virtual machines")
    probe = _probe(chosen)
    if probe.ok:
        return
    if chosen != _URI:
        raise EngineError(
            f"libvirt at {chosen} does not answer",
            lines=probe.tail(3),
            next_step=f"start it, or unset {_VARIABLE} to use this machine's own",
        )
    root = engine.privilege()
    if root is not None:
        progress("", "starting libvirt")
        _start(root)
        probe = _probe(chosen)
    if not probe.ok:
        raise EngineError(
            "libvirt does not run, or this user may not use it",
            lines=probe.tail(3),
            next_step="`sudo systemctl start libvirtd`; `sudo adduser $USER libvirt` and log in again",
        )


def pid_file(daemon: str) -> Path:
    """Return where a daemon of the system writes its process id."""
    return Path("/run") / f"{daemon}.pid"


def _start(root: list[str]) -> None:
    """Start the daemons. Each command returns when its daemon is ready."""
    if engine.boots_systemd():
        commands = [["systemctl", "start", "libvirtd.service"]]
    else:
        commands = [[f"/usr/sbin/{name}", "--daemon"] for name in DAEMONS if not _runs(name)]
    for command in commands:
        done = run([*root, *command], timeout=_SECONDS, env=temporary.daemon_environment())
        if not done.ok:
            raise EngineError(
                "libvirt could not be started",
                where=" ".join(command),
                lines=done.tail(),
                next_step="correct what the lines above name, and run the same command again",
            )


def _runs(daemon: str) -> bool:
    return run(["pgrep", "--pidfile", str(pid_file(daemon)), "--exact", daemon]).ok


def _probe(uri: str) -> Result:
    return run(["virsh", "--connect", uri, "version"], timeout=_SECONDS)
