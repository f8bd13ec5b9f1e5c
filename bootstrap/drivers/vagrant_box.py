"""Make our own Vagrant box from the disk of virtual machines, and add it to Vagrant. No box service is needed.

Its name has a hash of all inputs. It accepts Vagrant's well-known key, which Vagrant replaces at the first boot.
"""

from __future__ import annotations

import hashlib
import json
import os
import shlex
import shutil
from collections.abc import Sequence
from pathlib import Path
from string import Template

from bootstrap.base import file_lock, paths
from bootstrap.base.errors import MachinesError
from bootstrap.base.process import Progress, run
from bootstrap.drivers import disk
from bootstrap.topology.model import Cluster

FILES = paths.CHECKOUT / "vagrant" / "box"
_FORMAT = "1"  # increase this number when `pack` changes the result
_ALONE = {"VAGRANT_VAGRANTFILE": "none"}  # Vagrant must not read our Vagrantfile, which may have called us
_SECONDS = 1800.0


def ensure(cluster: Cluster, provider: str, progress: Progress) -> str:
    """Return the name of the box for `cluster`. Build and add it if Vagrant does not have it."""
    folder = paths.cache_dir() / "box" / "draft"
    with file_lock.exclusive(folder.with_suffix(".lock")):
        listed = _run(["vagrant", "box", "list"])  # this also creates the file of the key
        home = Path(os.environ.get("VAGRANT_HOME") or "~/.vagrant.d").expanduser()
        key = _run(["ssh-keygen", "-y", "-f", str(home / "insecure_private_key")]).strip()
        login = f"key={shlex.quote(key)}\n{(FILES / 'login.sh').read_text(encoding='utf-8')}"
        source = disk.ensure(cluster, progress, customize=login)
        name = name_of(source)
        if [name, f"({provider},"] in (line.split()[:2] for line in listed.splitlines()):
            return name
        progress("", f"adding the box {name} for {provider} (once)")
        shutil.rmtree(folder, ignore_errors=True)  # of a killed run
        folder.mkdir()
        try:
            _run(["vagrant", "box", "add", "--name", name, str(pack(source, provider, folder))])
        finally:
            shutil.rmtree(folder)
    return name


def name_of(source: Path) -> str:
    """Return the name of the box of a disk, whose own name has a hash of its inputs."""
    parts = [_FORMAT, source.stem, (FILES / "box.ovf").read_text(encoding="utf-8")]
    return f"utopia-{hashlib.sha256(json.dumps(parts).encode()).hexdigest()[:16]}"


def pack(source: Path, provider: str, folder: Path) -> Path:
    """Return a box file with the qcow2 disk `source`, in `folder`."""
    metadata: dict[str, object] = {"provider": provider}
    if provider == "libvirt":
        metadata |= {"format": "qcow2", "virtual_size": disk.SIZE_GIB}
        names = ["box.img"]
        (folder / "box.img").symlink_to(source)
    else:
        names = ["box.ovf", "disk.vmdk"]
        description = Template((FILES / "box.ovf").read_text(encoding="utf-8"))
        (folder / "box.ovf").write_text(description.substitute(capacity=disk.SIZE_GIB << 30), encoding="utf-8")
        convert = ["qemu-img", "convert", "-f", "qcow2", "-O", "vmdk", "-o", "subformat=streamOptimized"]
        _run([*convert, str(source), str(folder / "disk.vmdk")])
    (folder / "metadata.json").write_text(json.dumps(metadata), encoding="utf-8")
    box = folder / "utopia.box"
    _run(["tar", "--create", "--dereference", f"--file={box}", f"--directory={folder}", "metadata.json", *names])
    return box


def _run(words: Sequence[str]) -> str:
    done = run(words, env={**os.environ, **_ALONE}, timeout=_SECONDS)
    failed = f"the Vagrant box could not be made: {words[0]} ended with status {done.status}"
    step = "correct what the lines above name and run the same command again, or name a box in driver.box"
    done.require(MachinesError, failed, where=shlex.join(words), next_step=step)
    return done.out
