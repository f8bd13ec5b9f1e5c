"""Find the Docker engine and build tools, or install them from Debian.

This needs root, or sudo without a password. Packages come only from the machine's own apt sources.
"""

from __future__ import annotations

import os
import platform
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path

from bootstrap.base import apt_steps, file_lock, paths, temporary
from bootstrap.base.errors import EngineError
from bootstrap.base.process import Progress, Result, not_stopped_early, run, stream

# Program -> Debian package.
_CLIENTS = {"trixie": "docker-cli"}  # releases whose docker.io does not contain the client
C_COMPILER = {"gcc": "gcc", "/usr/include/stdio.h": "libc6-dev"}  # gcc only recommends its headers
BUILDING_PROGRAMS = {**C_COMPILER, "g++": "g++", "nm": "binutils", "dpkg-deb": "dpkg"}

PID_FILE = Path("/var/run/docker.pid")
LOOPBACK = ("tcp://127.", "tcp://localhost:", "tcp://[::1]")
_OWN_ADDRESSES = ("unix:///var/run/docker.sock", "unix:///run/docker.sock", *LOOPBACK)
_READY_SECONDS = 60.0
_POLL_SECONDS = 0.25
_APT_GET = Path("/usr/bin/apt-get")
_APT_SECONDS = 900.0
_APT_LOCK_SECONDS = 120
_LISTS_LOCKED = "Could not get lock"  # apt waits for dpkg's lock, but not for the lock of the package lists
_later: ContextVar[Mapping[str, str]] = ContextVar("programs of later steps")


def engine_programs() -> dict[str, str]:
    """Return the engine's programs and their packages on this machine."""
    codename = platform.freedesktop_os_release().get("VERSION_CODENAME", "") if sys.platform == "linux" else ""
    return {"docker": _CLIENTS.get(codename, "docker.io"), "dockerd": "docker.io", "iptables": "iptables"}


def ensure(progress: Progress, tools: Mapping[str, str] | None = None) -> None:
    """Return when an engine answers, otherwise raise EngineError with the next step.

    If the engine must be installed, install `tools` (program -> package) in the same run of apt.
    """
    probe = _probe()
    if probe.ok:
        return
    _refuse_without_permission(probe)
    if os.environ.get("DOCKER_HOST"):
        raise EngineError(
            f"the Docker engine at {os.environ['DOCKER_HOST']} does not answer",
            lines=probe.tail(3),
            next_step="start it, or unset DOCKER_HOST to use this machine's own",
        )
    if (address := context_address()) and not address.startswith(_OWN_ADDRESSES):
        raise EngineError(  # the client would not use the engine that we install and start
            f"the Docker engine at {address} does not answer",
            lines=probe.tail(3),
            cause="Docker's current context names it, as after an installation of Docker Desktop or rootless Docker",
            next_step="`export DOCKER_CONTEXT=default` to use this machine's own engine, which local machines need",
        )
    install(
        {**engine_programs(), **(tools or {})}, progress, why="the lab's machines are containers of a Docker engine"
    )
    with file_lock.exclusive(paths.cache_dir() / "engine" / "start.lock"):
        if not _probe().ok:  # another command may have started it meanwhile
            _start(progress)


def context_address() -> str:
    """Return the engine's address in the client's current context, or "" without a client that has contexts."""
    done = run(["docker", "context", "inspect", "--format={{.Endpoints.docker.Host}}"], timeout=20)
    return done.out.strip() if done.ok else ""


def install(programs: Mapping[str, str], progress: Progress, *, why: str) -> None:
    """Install the packages of those programs that are missing. Wait for other steps that install packages."""
    if not missing_packages(programs):
        return
    with file_lock.exclusive(paths.cache_dir() / "engine" / "apt.lock"):
        packages = missing_packages(programs)
        if packages:
            _install(packages, progress, why)


def purge(packages: Sequence[str]) -> None:
    """Remove packages with their settings, as root. Raise EngineError."""
    if packages:
        with not_stopped_early():
            _apt(_apt_get("purge", "--yes", *packages), lambda _node, _text: None)


@contextmanager
def needed_later(programs: Mapping[str, str]) -> Iterator[None]:
    """Let a message about missing packages in the block name these too, so that the user installs all at once."""
    token = _later.set(programs)
    try:
        yield
    finally:
        _later.reset(token)


def can_build(programs: Mapping[str, str]) -> bool:
    """Return whether this computer is like a node, and has these programs or can install them."""
    is_like_a_node = (sys.platform, platform.machine()) == ("linux", "x86_64") and has_apt()
    return is_like_a_node and (not missing_packages(programs) or privilege() is not None)


def has_apt() -> bool:
    """Return whether this computer runs Debian, or a system that is based on it."""
    return _APT_GET.exists()


def _install(packages: Sequence[str], progress: Progress, why: str) -> None:
    named = sorted({*packages, *missing_packages(_later.get({}))})
    if not has_apt():
        raise EngineError(
            f"not installed: {', '.join(named)}",
            cause=f"{why}; these are the names of Debian's packages, and this computer has no apt",
            next_step="install them in this system's way. Local machines and new mirrors need Debian or Ubuntu on "
            f"x86_64; existing hosts do not ({paths.doc('start/own-machines.md')})",
        )
    root = privilege()
    if root is None:
        raise EngineError(
            f"not installed: {', '.join(named)}",
            cause=f"{why}; we are not root and sudo asks for a password",
            next_step=f"sudo apt-get install --no-install-recommends {' '.join(named)}",
        )
    progress("", f"installing {', '.join(packages)}")
    with not_stopped_early():  # a half installed package would block the next run
        _apt([*root, *_apt_get("update")], progress)
        # The package would start the engine in a way that depends on PID 1. We start it ourselves.
        _apt([*root, *_apt_get("install", "--yes", "--no-install-recommends", *packages)], progress)


def missing_packages(programs: Mapping[str, str]) -> list[str]:
    """Return the packages of programs that are not on PATH or in /usr/sbin. An absolute path may be any file."""
    search = os.environ.get("PATH", "") + ":/usr/sbin:/sbin"

    def exists(name: str) -> bool:
        return Path(name).exists() if name.startswith("/") else shutil.which(name, path=search) is not None

    return sorted({package for name, package in programs.items() if not exists(name)})


def privilege() -> list[str] | None:
    """Return the prefix for commands that need root: [] for root, `sudo -n`, or None if root is not available."""
    if os.geteuid() == 0:
        return []
    return ["sudo", "-n"] if run(["sudo", "-n", "true"], timeout=10).ok else None


def stale_pid(pid_file: Path, proc: Path = Path("/proc")) -> int | None:
    """Return the process id in `pid_file` if no dockerd has it. Such a file prevents the next start."""
    try:
        pid = int(pid_file.read_text(encoding="ascii").strip())
    except (OSError, ValueError):
        return None
    try:
        name = (proc / str(pid) / "comm").read_text(encoding="utf-8").strip()
    except OSError:
        return pid
    return None if name == "dockerd" else pid


def boots_systemd(marker: Path = Path("/run/systemd/system")) -> bool:
    """Return whether PID 1 is systemd (sd_booted(3) checks the same folder)."""
    return marker.is_dir()


def _start(progress: Progress) -> None:
    root = privilege()
    if root is None:
        raise EngineError(
            "the Docker engine is installed, but does not run",
            cause="we are not root and sudo asks for a password, so it cannot be started here",
            next_step="sudo systemctl start docker",
        )
    progress("", "starting the Docker engine")
    if boots_systemd():
        done = run([*root, "systemctl", "enable", "--now", "docker.service"], timeout=_READY_SECONDS)
        _await(lambda: (*done.tail(3), *_unit_log(root)), next_step="systemctl status docker")
        return
    log = _start_by_hand(root, progress)
    _await(lambda: _file_tail(log), next_step=f"look at {log}")


def _start_by_hand(root: Sequence[str], progress: Progress) -> Path:
    """Start dockerd without a service manager: in the background, with log and process id in the cache folder."""
    pid = stale_pid(PID_FILE)
    if pid is not None:
        progress("", f"removing {PID_FILE}: process {pid} is no engine any more")
        run([*root, "rm", "--force", str(PID_FILE)])
    folder = paths.cache_dir() / "engine"
    folder.mkdir(exist_ok=True)
    log = folder / "dockerd.log"
    search = os.environ.get("PATH", "") + ":/usr/sbin:/sbin"
    with log.open("ab") as output:
        child = subprocess.Popen(
            # By default, all containers together get as much processor time as one process beside them.
            [*root, "dockerd", "--cgroup-parent=/"],
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,  # Ctrl-C must not stop it
            env={**temporary.daemon_environment(), "PATH": search},
        )
    (folder / "dockerd.pid").write_text(f"{child.pid}\n", encoding="ascii")
    return log


def _probe() -> Result:
    return run(["docker", "version", "--format={{.Server.Version}}"], timeout=20)


def _refuse_without_permission(probe: Result) -> None:
    """Raise an error if the engine runs but we may not use its socket. Waiting would not help."""
    if "permission denied" in probe.err.lower():
        raise EngineError(
            "the Docker engine runs, but this user may not use it",
            lines=probe.tail(3),
            next_step="`sudo adduser $USER docker` and log in again, or run as root",
        )


def _await(log: Callable[[], tuple[str, ...]], *, next_step: str) -> None:
    """Wait until the engine answers, at most _READY_SECONDS."""
    deadline = time.monotonic() + _READY_SECONDS
    while time.monotonic() < deadline:
        probe = _probe()
        if probe.ok:
            return
        _refuse_without_permission(probe)
        time.sleep(_POLL_SECONDS)
    raise EngineError(
        f"the Docker engine was started, but did not answer within {_READY_SECONDS:g} s",
        lines=log(),
        cause="the lines above are the end of its log",
        next_step=next_step,
    )


def _unit_log(root: Sequence[str]) -> tuple[str, ...]:
    return run([*root, "journalctl", "--unit=docker", "--no-pager", "--lines=15", "--output=cat"]).tail()


def _file_tail(log: Path) -> tuple[str, ...]:
    return tuple(log.read_text(encoding="utf-8", errors="replace").splitlines()[-15:])


def _apt_get(*words: str) -> list[str]:
    wait = f"DPkg::Lock::Timeout={_APT_LOCK_SECONDS}"
    return ["env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "--quiet", "-o", wait, *words]


def _apt(argv: Sequence[str], progress: Progress) -> None:
    on_line = apt_steps.reader(lambda text: progress("", text))
    deadline = time.monotonic() + _APT_LOCK_SECONDS
    done = stream(argv, on_line, timeout=_APT_SECONDS)
    while not done.ok and _LISTS_LOCKED in done.out and time.monotonic() < deadline:
        time.sleep(1)
        done = stream(argv, on_line, timeout=_APT_SECONDS)
    if not done.ok:
        raise EngineError(
            "apt-get failed",
            where=" ".join(argv),
            lines=done.tail(),
            cause="the machine's apt sources do not answer, or do not have the package",
            next_step="run the command above; after it works, run this again",
        )
