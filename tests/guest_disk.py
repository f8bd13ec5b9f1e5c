"""Make the disks of guests (guest.py): the machine image of a Debian release, with a kernel and an SSH key.

The image has the packages of an agent of `local`, because apt is slow in a guest. `make guest-disks` makes the disks.
"""

from __future__ import annotations

import hashlib
import os
import shutil
import tempfile
from dataclasses import dataclass, replace
from pathlib import Path

from bootstrap.artifacts import apt_sources, package_repository
from bootstrap.base import engine, file_lock, paths
from bootstrap.base.process import Progress, run
from bootstrap.drivers import image
from bootstrap.drivers.docker_cli import attempt, docker
from bootstrap.topology import config
from bootstrap.topology.debian import RELEASES, Release

TOOLS = {"mke2fs": "e2fsprogs", "ssh": "openssh-client", **image.programs()}
SETUP = Path(__file__).with_name("guest_setup.sh")
MAY_MOUNT = ("--cap-add=SYS_ADMIN", "--security-opt=seccomp=unconfined", "--security-opt=apparmor=unconfined")
KERNEL = "user-mode-linux"  # the package
APPARMOR = "apparmor"  # Debian installs it on every host
LIBRARIES = "usr/lib/x86_64-linux-gnu"
PROGRAMS = ("usr/bin/linux.uml", f"{LIBRARIES}/libc.so.6", f"{LIBRARIES}/ld-linux-x86-64.so.2")
DISK_GIB = 64  # sparse; preflight wants much
KEPT = 4  # disks, so that another checkout keeps its own
MAKE_SECONDS = 1800.0


@dataclass(frozen=True, slots=True)
class Disk:
    """A disk that no guest has written to. Every guest writes to a copy."""

    folder: Path

    @property
    def image(self) -> Path:
        return self.folder / "disk.ext4"

    @property
    def key(self) -> Path:
        """The private SSH key that root accepts."""
        return self.folder / "key"

    @property
    def kernel(self) -> Path:
        """The folder of the release's own kernel, a program, and of the C library that it needs."""
        return self.folder / "kernel"


def releases() -> tuple[Release, ...]:
    """Return the Debian releases to boot. Each other than that of `local` needs minutes for a machine image."""
    return tuple(RELEASES) if os.environ.get("UTOPIA_E2E_GUESTS") == "all" else (apt_sources.release(),)


def ensure(release: Release, progress: Progress) -> Disk:
    """Return the disk of a release. Make it if it is missing."""
    engine.ensure(progress, TOOLS)
    engine.install(TOOLS, progress, why="the guests of the tests are made with it")
    machine = machine_image(release, progress)
    digest = hashlib.sha256(f"{machine} {release.codename}".encode() + SETUP.read_bytes()).hexdigest()
    folder = paths.cache_dir() / "guest"
    folder.mkdir(parents=True, exist_ok=True)
    disk = Disk(folder / f"{release.codename}-{digest[:16]}")
    with file_lock.exclusive(folder / f"{release.codename}.lock"):
        if not disk.folder.exists():
            progress("", f"making the disk of a guest with Debian {release.version}")
            with tempfile.TemporaryDirectory(prefix="making-", dir=folder) as scratch:
                draft = Disk(Path(scratch) / "disk")
                draft.folder.mkdir()
                _make(draft, release, machine, progress)
                draft.folder.rename(disk.folder)
            for old in sorted(folder.glob("*-*/"), key=lambda path: path.stat().st_mtime)[:-KEPT]:
                shutil.rmtree(old)
    return disk


def machine_image(release: Release, progress: Progress) -> str:
    """Return the machine image: that of `local`, or one with another Debian release and only an agent's packages."""
    local = config.load("local")
    if release == apt_sources.release():
        return image.ensure(local, progress)
    agent = local.with_role("mesos-agent")[0]
    settings = {**local.driver_settings, "base": image.base_reference(progress, release)}
    return image.ensure(replace(local, driver_settings=settings, nodes=(agent,)), progress)


def _make(disk: Disk, release: Release, machine: str, progress: Progress) -> None:
    """Set up a container of the machine image, and copy its file system."""
    inputs, name = disk.folder.parent / "inputs", f"utopia-guest-disk-{release.codename}"
    _unpack_kernel(disk, release, inputs, progress)
    _tool("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(disk.key))
    shutil.copy(disk.key.with_suffix(".pub"), inputs)
    shutil.copy(SETUP, inputs)
    with disk.image.open("wb") as file:
        file.truncate(DISK_GIB << 30)
    attempt("rm", "--force", name)
    try:
        docker(
            "run", "--detach", f"--name={name}", *MAY_MOUNT, f"--volume={inputs}:/run/guest", machine, "sleep", "inf"
        )
        docker("exec", name, "sh", f"/run/guest/{SETUP.name}", timeout=MAKE_SECONDS)
        process = docker("inspect", "--format={{.State.Pid}}", name).strip()
        _tool("mke2fs", "-q", "-t", "ext4", "-O", "^has_journal", "-d", f"/proc/{process}/root/mnt", str(disk.image))
    finally:
        attempt("rm", "--force", name, timeout=120)


def _unpack_kernel(disk: Disk, release: Release, inputs: Path, progress: Progress) -> None:
    """Fetch the kernel of the release. Its modules are for the guest, the rest is what this machine runs."""
    packages, root = inputs.with_name("packages"), inputs.with_name("kernel")
    package_repository.fetch([KERNEL, APPARMOR], release, [], packages, progress)
    for archive in (*packages.glob(f"{KERNEL}_*.deb"), *packages.glob("libc6_*.deb")):
        _tool("dpkg-deb", "--extract", str(archive), str(root))
    disk.kernel.mkdir()
    for program in PROGRAMS:
        found = root / program
        shutil.copy(found if found.exists() else root / program.removeprefix("usr/"), disk.kernel)
    shutil.copytree(root / "usr/lib/uml/modules", inputs / "modules")
    shutil.copy(next(packages.glob(f"{APPARMOR}_*.deb")), inputs / "apparmor.deb")


def _tool(*words: str) -> None:
    done = run(words, timeout=MAKE_SECONDS)
    assert done.ok, f"{' '.join(words)[:100]} failed: {done.err[-3000:]}"


if __name__ == "__main__":
    for wanted in releases():
        ensure(wanted, lambda _node, text: print(text, flush=True))  # noqa: T201
