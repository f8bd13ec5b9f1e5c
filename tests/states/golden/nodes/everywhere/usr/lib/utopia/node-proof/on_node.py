# managed by Salt - edit bootstrap/operations/updates/on_node.py
"""Find and install the updates of this machine. This program runs on a node as root, with the standard library only.

    python3 on_node.py preview|refresh|look|prepare|install|finish [PINNED PACKAGE...]

It prints the state of the machine as JSON, in its last line. Lines before it say what it waits for.
"""

from __future__ import annotations

import fcntl
import json
import os
import re
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from pathlib import Path

UNFINISHED = Path("/var/lib/utopia/updating")  # from the first change until the node is ready again
REBOOT = Path("/run/utopia-updates.reboot")  # the reasons for a reboot; a boot removes the file
DEBIANS_REBOOT = Path("/run/reboot-required")
LOCK = Path("/run/utopia-updates.lock")
LOG = Path("/var/log/utopia-updates.log")  # of the last installation
PREFERENCES = Path("/etc/apt/preferences")
PROC = Path("/proc")
NEEDS_REBOOT = re.compile(r"linux-image-.*|.*-microcode|libc6|systemd|dbus|docker\.io|containerd|runc")

_APT_LOCKS = ("/var/lib/dpkg/lock-frontend", "/var/lib/apt/lists/lock", "/var/cache/apt/archives/lock")
_LOCK_SECONDS = 900
_FLOCK = struct.Struct("hhqqi4x")  # Linux: type, whence, start, length, process
_INSTALLS = re.compile(r"^Inst ([^\s:]+)\S* (?:\[(\S+)\] )?\((\S+)", re.MULTILINE)
_KEPT = re.compile(r"kept back:\n((?: .*\n)+)")
_REPLACED = re.compile(r"(/(?:usr|s?bin|lib\w*)/.*) \(deleted\)$")
_UNIT = re.compile(
    r"(?:name=systemd|^0:):(?!.*/user\.slice/).*/"
    r"(?:(?:system|utopia_background)\.slice/(?:.+\.slice/)?([^/\n]+)\.service|(init)\.scope)",
    re.M,
)
_UPGRADE = ("upgrade", "--with-new-pkgs", "--no-install-recommends")  # it removes nothing, and installs new kernels
_WITH_SESSIONS = ("ssh", "cron")  # their sessions and jobs outlive a restart, also our own session, and end later
_SYSTEMCTL = ("env", "-u", "SYSTEMD_OFFLINE", "systemctl")
_QUIET = {
    "LC_ALL": "C",
    "DEBIAN_FRONTEND": "noninteractive",
    "APT_LISTCHANGES_FRONTEND": "none",
    "UCF_FORCE_CONFFOLD": "1",
    "NEEDRESTART_SUSPEND": "1",
    # systemctl then ignores start, stop and restart (systemd, docs/ENVIRONMENT.md). That covers all services, and also
    # scripts that do not ask policy-rc.d.
    "SYSTEMD_OFFLINE": "1",
}


class FailedError(Exception):
    """A program failed. The message has its last lines."""


def main(action: str, pinned: Sequence[str]) -> int:
    """Do one step. It waits for the step of an interrupted run, which goes on by itself."""
    with LOCK.open("w") as lock, tempfile.NamedTemporaryFile("w", dir=LOCK.parent, suffix=".pref") as pins:
        fcntl.flock(lock, fcntl.LOCK_EX)
        pins.write(preferences(pinned))
        pins.flush()
        apt = ["apt-get", "--quiet", "--yes", "-oDPkg::Lock::Timeout=300", f"-oDir::Etc::Preferences={pins.name}"]
        try:
            _act(action, apt)
            sys.stdout.write(json.dumps(preview(apt) if action == "preview" else look(apt)))
        except FailedError as error:
            sys.stderr.write(f"{error}\n")
            return 1
    return 0


def _act(action: str, apt: Sequence[str]) -> None:
    if action in ("refresh", "prepare", "install"):
        _await_apt()
    if action == "refresh":
        _run(*apt, "update", "--error-on=any")
    elif action == "prepare":
        if pending(apt)[0] and not _run("dpkg", "--audit"):  # after a power cut, only `install` can go on
            _run(*apt, *_UPGRADE, "--download-only")
        UNFINISHED.touch()
    elif action == "install":
        install(apt)
    elif action == "finish":
        UNFINISHED.unlink(missing_ok=True)


def _await_apt() -> None:
    """Wait for other users of apt, such as its daily timer. apt itself waits only for dpkg's lock, and silently."""
    deadline, last = time.monotonic() + _LOCK_SECONDS, ""
    while holder := next(filter(None, map(_holder, _APT_LOCKS)), ""):
        if holder != last:
            sys.stdout.write(f"waiting for apt's lock, held by {holder}\n")
            sys.stdout.flush()
        if time.monotonic() > deadline:
            raise FailedError(f"{holder} still holds apt's lock after {_LOCK_SECONDS} s")
        last = holder
        time.sleep(0.2)


def _holder(path: str) -> str:
    """Return the process that has locked a file, or "". This takes no lock."""
    with suppress(FileNotFoundError, ProcessLookupError), Path(path).open("rb") as file:  # or the holder has exited
        answer = fcntl.fcntl(file, fcntl.F_GETLK, _FLOCK.pack(fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0))
        if pid := _FLOCK.unpack(answer)[-1]:
            return f"{(PROC / str(pid) / 'comm').read_text(errors='replace').strip()} (process {pid})"
    return ""


def preferences(pinned: Sequence[str]) -> str:
    """Return the machine's own preferences, after rules that keep the pinned packages at their versions."""
    installed = _run("dpkg-query", "--show", "--showformat=${Package} ${Version}\n").splitlines()
    versions = [(name, version) for name, _, version in (line.partition(" ") for line in installed) if name in pinned]
    rules = [
        f"Package: {name}\nPin: version {version}\nPin-Priority: 1001\n\n" for name, version in versions if version
    ]
    return "".join(rules) + (PREFERENCES.read_text() if PREFERENCES.exists() else "")


def look(apt: Sequence[str]) -> dict[str, object]:
    """Return the updates, what a reboot is due for, and the services with replaced files."""
    packages, kept = pending(apt)
    reasons = [*_words(REBOOT), *(name for name in packages if NEEDS_REBOOT.fullmatch(name))]
    if DEBIANS_REBOOT.exists():
        reasons += _words(DEBIANS_REBOOT.with_suffix(".pkgs")) or [str(DEBIANS_REBOOT)]
    return {
        "packages": packages,
        "kept": kept,
        "reboot": sorted(set(reasons)),
        "stale": sorted(set(stale())),
        "unfinished": UNFINISHED.exists(),
    }


def preview(apt: Sequence[str]) -> dict[str, object]:
    """Return `look` with fresh lists of its own, and with the services whose files the updates would replace."""
    with tempfile.TemporaryDirectory(prefix="utopia-preview-") as folder:
        Path(folder).chmod(0o755)  # apt downloads as the user _apt
        Path(folder, "lists/partial").mkdir(parents=True)
        hooks = "".join(
            f"#clear APT::Update::{name};\n" for name in ("Pre-Invoke", "Post-Invoke", "Post-Invoke-Success")
        )
        Path(folder, "conf").write_text(
            f'{hooks}Dir::State::Lists "{folder}/lists"; Dir::Cache "{folder}"; Dir::Log "{folder}";\n'
            'Acquire::Languages "none";\n'
        )
        own = [*apt, f"--config-file={folder}/conf"]
        _run(*own, "update", "--error-on=any")
        return look(own) | {"stale": sorted(set(stale(_files(pending(own)[0]))))}


def _files(packages: Collection[str]) -> set[str]:
    """Return the installed files of packages as /proc names them: dpkg may list /lib, which is a link."""
    installed = _run("dpkg-query", "--show", "--showformat=${binary:Package}\n").split()
    names = [name for name in installed if name.partition(":")[0] in packages]
    lines = _run("dpkg-query", "--listfiles", *names).splitlines() if names else []
    return {str(path.parent.resolve() / path.name) for path in map(Path, lines) if path.is_absolute()}


def pending(apt: Sequence[str]) -> tuple[dict[str, tuple[str, str]], list[str]]:
    """Return package -> old and new version, and the packages whose updates apt keeps back."""
    # Packages of an interrupted installation may lack their dependencies. `install` completes them first.
    broken = ["--fix-broken", "--no-remove"] if UNFINISHED.exists() else []
    out = _run(*apt, "--simulate", *_UPGRADE, *broken)
    kept = _KEPT.search(out)
    return {name: (old, new) for name, old, new in _INSTALLS.findall(out)}, kept[1].split() if kept else []


def install(apt: Sequence[str]) -> None:
    """Install the updates. No service is restarted, and changed configuration files stay."""
    reasons = {*_words(REBOOT), *(name for name in pending(apt)[0] if NEEDS_REBOOT.fullmatch(name))}
    if reasons:
        REBOOT.write_text("\n".join(sorted(reasons)))
    LOG.write_text("")
    options = ("-oDpkg::Options::=--force-confold", "-oDpkg::Use-Pty=0", "--fix-broken", "--no-remove")
    if _run("dpkg", "--audit"):
        # It fails for a package that is half unpacked or has a broken script. The next command repairs or reports that.
        _logged("dpkg", "--force-confold", "--configure", "--pending")
    if _logged(*apt, *_UPGRADE, *options):
        raise FailedError("\n".join(LOG.read_text(errors="replace").splitlines()[-25:]))
    _run(*apt, "clean")
    _run(*_SYSTEMCTL, "daemon-reload")


def stale(soon: Collection[str] = ()) -> Iterator[str]:
    """Yield the services with a process that uses a replaced program, library or jar. `init` is systemd itself.

    `soon`: files that count as replaced.
    """
    ours = (PROC / "self/ns/pid").readlink()
    for process in PROC.glob("[0-9]*"):
        try:
            unit = _UNIT.search((process / "cgroup").read_text())
            code = (f"{path} (deleted)" if path in soon else path for path in _code(process))
            if unit and (process / "ns/pid").readlink() == ours and any(map(_REPLACED.match, code)):
                name = unit[1] or unit[2]
                if name not in _WITH_SESSIONS or process.name == _main_process(name):
                    yield name
        except (FileNotFoundError, ProcessLookupError):
            continue  # it has exited


def _main_process(unit: str) -> str:
    return _run(*_SYSTEMCTL, "show", "--property=MainPID", "--value", unit).strip()


def _code(process: Path) -> Iterator[str]:
    for line in (process / "maps").read_text(errors="replace").splitlines():
        fields = line.split(maxsplit=5)
        if "x" in fields[1]:
            yield fields[-1]
    for descriptor in (process / "fd").iterdir():
        try:
            target = str(descriptor.readlink())
        except FileNotFoundError:
            continue  # it was closed
        if ".jar" in target:
            yield target


def _words(path: Path) -> list[str]:
    return path.read_text().split() if path.exists() else []


def _logged(*command: str) -> int:
    """Run a program that must not be cut off: it has its own session, and does not write to the connection."""
    with LOG.open("a") as log:
        return subprocess.run(
            command,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            env=_environment(),
            start_new_session=True,
            check=False,
        ).returncode


def _run(*command: str) -> str:
    done = subprocess.run(
        command,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        errors="replace",
        env=_environment(),
        check=False,
    )
    if done.returncode:
        raise FailedError(done.stderr or done.stdout)
    return done.stdout


def _environment() -> dict[str, str]:
    return {**os.environ, **_QUIET}


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2:]))
