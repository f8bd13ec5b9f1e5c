"""Build the disk of virtual machines: the machine image, with Debian's kernel and a boot loader.

Its name is a hash of all inputs. A container builds it, so packages install at native speed, and no loop device is
needed.
"""

from __future__ import annotations

import hashlib
import os
import shutil
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from bootstrap.artifacts import apt_sources
from bootstrap.base import engine, file_lock, paths
from bootstrap.base.errors import MachinesError
from bootstrap.base.process import Progress, Result, run, stream
from bootstrap.drivers import baking, image
from bootstrap.drivers.docker_cli import docker, remove_container
from bootstrap.topology.model import Cluster

SIZE_GIB = 64  # sparse; preflight wants much
SCRIPTS = paths.CHECKOUT / "packaging" / "disk"
INPUTS = baking.INPUTS
_PROGRAMS = {"qemu-img": "qemu-utils"}
_MAY_MOUNT = ("--cap-add=SYS_ADMIN", "--security-opt=seccomp=unconfined", "--security-opt=apparmor=unconfined")
_STEPS = (SCRIPTS / "system.sh", image.SCRIPTS / "clean.sh", SCRIPTS / "pack.sh")
_KEPT = 4  # disks, so that another checkout keeps its own
_SECONDS = 1800.0
_WITHOUT_POOL = "\nsed --in-place '/^pool /d' /etc/chrony/chrony.conf\n"


def programs() -> dict[str, str]:
    """Return what a first disk needs besides the engine (program -> package)."""
    return {**image.programs(), **_PROGRAMS}


def ensure(cluster: Cluster, progress: Progress, *, customize: str = "") -> Path:
    """Return the read-only qcow2 file for `cluster`. Build it if it is missing.

    The disk has no login. `customize` is a shell script that adds one; it runs as root in the file system.
    """
    engine.ensure(progress, programs())
    engine.install(_PROGRAMS, progress, why="the disk of virtual machines is made with it")
    machine = image.ensure(cluster, progress)
    if os.environ.get("UTOPIA_TIME_POOL") == "no":  # tests call no public time server
        customize += _WITHOUT_POOL
    name = f"utopia-disk-{key(machine, customize)}"

    def make(folder: Path) -> None:
        progress("", f"making {name} (once)")
        _build(folder / f"{name}.qcow2", machine, customize, progress)

    return cached(paths.cache_dir() / "disk" / name, make) / f"{name}.qcow2"


def key(machine: str, customize: str) -> str:
    """Return a hash of the disk's inputs. `machine`: the reference of the machine image."""
    parts = [machine, str(SIZE_GIB), customize, *(script.read_text(encoding="utf-8") for script in _STEPS)]
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()[:16]


def cached(folder: Path, make: Callable[[Path], None]) -> Path:
    """Return `folder`. If it is missing, `make` fills a draft of it. Only the last used ones beside it stay."""
    with file_lock.exclusive(folder.with_name(f"{folder.name}.lock")):
        if not folder.exists():
            draft = folder.with_name(f"{folder.name}.draft")
            shutil.rmtree(draft, ignore_errors=True)  # of a killed run
            draft.mkdir()
            try:
                make(draft)
                draft.rename(folder)
            finally:
                shutil.rmtree(draft, ignore_errors=True)
            others = [path for path in folder.parent.iterdir() if path.is_dir() and not path.suffix and path != folder]
            for old in sorted(others, key=lambda path: path.stat().st_mtime, reverse=True)[_KEPT - 1 :]:
                shutil.rmtree(old)
        folder.touch()
    return folder


@contextmanager
def container(name: str, machine: str, inputs: Path, *options: str) -> Iterator[None]:
    """Run a container of the image `machine` with `inputs` at INPUTS, and with its own file system at /mnt."""
    remove_container(name)  # of a killed run
    try:
        arguments = [f"--name={name}", *_MAY_MOUNT, f"--volume={inputs}:{INPUTS}", *options]
        docker("run", "--detach", *arguments, machine, "sleep", "infinity")
        docker("exec", name, "mount", "--bind", "/", "/mnt")
        yield
    finally:
        remove_container(name)


def _build(target: Path, machine: str, customize: str, progress: Progress) -> None:
    name, inputs = target.stem, target.with_name("inputs")
    (inputs / "apt" / "sources.list.d").mkdir(parents=True)
    for script in _STEPS:
        shutil.copy(script, inputs)
    (inputs / "customize.sh").write_text(customize, encoding="utf-8")
    raw = inputs / "disk.raw"
    with raw.open("wb") as file:
        file.truncate(SIZE_GIB << 30)
    with container(name, machine, inputs, "--network=host", *baking.apt_logins()):
        codename = docker("exec", name, "sh", "-c", '. /etc/os-release; echo "$VERSION_CODENAME"')
        baking.write_apt(inputs / "apt", apt_sources.text(codename))
        for step in ("system.sh", "clean.sh", "customize.sh"):
            _run_script(name, step, progress)
        _run_script(name, "pack.sh", progress, f"{INPUTS}/{raw.name}")
    progress("", "saving the disk")
    convert = ["qemu-img", "convert", "-f", "raw", "-O", "qcow2", str(raw), str(target)]
    _require(run(convert, timeout=_SECONDS), "qemu-img", name)
    target.chmod(0o444)
    shutil.rmtree(inputs)


def _run_script(name: str, script: str, progress: Progress, *arguments: str) -> None:
    def on_line(line: str) -> None:
        if line.startswith("step: "):
            progress("", line.removeprefix("step: "))

    command = ["docker", "exec", *baking.APT_ENVIRONMENT, name, "sh", "-e", f"{INPUTS}/{script}", *arguments]
    _require(stream(command, on_line, timeout=_SECONDS), script, name)


def _require(done: Result, what: str, name: str) -> None:
    failed = f"the disk of virtual machines could not be made: {what} ended with status {done.status}"
    step = "correct what the lines above name, and run the same command again"
    done.require(MachinesError, failed, where=name, next_step=step, lines=25)
