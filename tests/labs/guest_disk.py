"""Make the disks of guests (guest.py): the machine image of a Debian release, with a kernel and an SSH key.

The image has the packages of an agent of `local`, because apt is slow in a guest. `make guest-disks` makes the disks.
A guest is User Mode Linux, which needs neither the kernel nor the boot loader of the disk of virtual machines.
"""

from __future__ import annotations

import hashlib
import os
import shutil
import tempfile
from dataclasses import dataclass, replace
from pathlib import Path

from bootstrap.artifacts import apt_sources, package_repository
from bootstrap.base import engine, paths
from bootstrap.base.process import Progress, run
from bootstrap.drivers import image, image_base
from bootstrap.drivers.disk import INPUTS, SIZE_GIB, cached, container
from bootstrap.drivers.docker_cli import docker
from bootstrap.topology import config
from bootstrap.topology.debian import RELEASES, Release

TOOLS = {"mke2fs": "e2fsprogs", "ssh": "openssh-client", **image.programs()}
SETUP = Path(__file__).with_name("guest_setup.sh")
KERNEL = "user-mode-linux"  # the package
APPARMOR = "apparmor"  # Debian installs it on every host
LIBRARIES = "usr/lib/x86_64-linux-gnu"
PROGRAMS = ("usr/bin/linux.uml", f"{LIBRARIES}/libc.so.6", f"{LIBRARIES}/ld-linux-x86-64.so.2")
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
    folder = paths.cache_dir() / "guest" / f"{release.codename}-{digest[:16]}"
    return Disk(cached(folder, lambda draft: _make(Disk(draft), release, machine, progress)))


def machine_image(release: Release, progress: Progress) -> str:
    """Return the machine image: that of `local`, or one with another Debian release and only an agent's packages."""
    local = config.load("local")
    if release == apt_sources.release():
        return image.ensure(local, progress)
    agent = local.with_role("mesos-agent")[0]
    settings = {**local.driver_settings, "base": image_base.base_reference(progress, release)}
    return image.ensure(replace(local, driver_settings=settings, nodes=(agent,)), progress)


def _make(disk: Disk, release: Release, machine: str, progress: Progress) -> None:
    """Set up a container of the machine image, and copy its file system."""
    progress("", f"making the disk of a guest with Debian {release.version}")
    name = f"utopia-guest-disk-{disk.folder.stem}"
    tool("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(disk.key))
    with disk.image.open("wb") as file:
        file.truncate(SIZE_GIB << 30)
    with tempfile.TemporaryDirectory(dir=disk.folder) as scratch:
        inputs = Path(scratch) / "inputs"
        unpack_kernel(disk, release, inputs, progress)
        shutil.copy(disk.key.with_suffix(".pub"), inputs)
        shutil.copy(SETUP, inputs)
        with container(name, machine, inputs):
            docker("exec", name, "sh", f"{INPUTS}/{SETUP.name}", timeout=MAKE_SECONDS)
            root = f"/proc/{docker('inspect', '--format={{.State.Pid}}', name)}/root/mnt"
            tool("mke2fs", "-q", "-t", "ext4", "-O", "^has_journal", "-d", root, str(disk.image))


def unpack_kernel(disk: Disk, release: Release, inputs: Path, progress: Progress) -> None:
    """Fetch the kernel of the release. Its modules are for the guest, the rest is what this machine runs."""
    packages, root = inputs.with_name("packages"), inputs.with_name("kernel")
    package_repository.fetch([KERNEL, APPARMOR], release, [], packages, progress)
    for archive in (*packages.glob(f"{KERNEL}_*.deb"), *packages.glob("libc6_*.deb")):
        tool("dpkg-deb", "--extract", str(archive), str(root))
    disk.kernel.mkdir()
    for program in PROGRAMS:
        found = root / program
        shutil.copy(found if found.exists() else root / program.removeprefix("usr/"), disk.kernel)
    shutil.copytree(root / "usr/lib/uml/modules", inputs / "modules")
    shutil.copy(next(packages.glob(f"{APPARMOR}_*.deb")), inputs / "apparmor.deb")


def tool(*words: str) -> None:
    done = run(words, timeout=MAKE_SECONDS)
    assert done.ok, f"{' '.join(words)[:100]} failed: {done.err[-3000:]}"


if __name__ == "__main__":
    for wanted in releases():
        ensure(wanted, lambda _node, text: print(text, flush=True))  # noqa: T201
