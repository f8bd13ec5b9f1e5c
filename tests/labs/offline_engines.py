"""Wrap Docker and Podman, so that they pull nothing and replace no image of this machine.

Each function yields a folder to use as the whole PATH.
"""

from __future__ import annotations

import os
import shlex
import shutil
import subprocess
import tempfile
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from real_servers.backup_servers import from_conda_forge

# Images get private names. Their registry is a closed port, so a missing one is not pulled from elsewhere.
_WRAPPER = """#!/bin/sh
export PATH={path}
[ "$1" != pull ] || {{ echo "this test pulls no images" >&2; exit 1; }}
for word; do
    shift
    case $word in
    *docker.io/*) word=${{word%%docker.io/*}}{private}/${{word#*docker.io/}};;
    utopia-database-*:* | utopia-build:*) word={private}/$word;;
    esac
    case $word in --tag=utopia-build:*) word=--tag={private}/${{word#*=}};; esac
    set -- "$@" "$word"
done
{start} "$@"
"""
_PODMAN = """[containers]
init_path = "{init}"
default_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]  # the defaults may exceed this machine's limits
[network]
network_config_dir = "{folder}/networks"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
runtime = "{prefix}/bin/runc"
helper_binaries_dir = ["{prefix}/lib/podman"]
"""


@contextmanager
def docker() -> Iterator[Path]:
    """Use this machine's engine. Remove the images at the end."""
    real = str(shutil.which("docker"))
    with tempfile.TemporaryDirectory() as folder:
        private = _wrap(Path(folder, "docker"), f"exec {real}")
        try:
            yield Path(folder)
        finally:
            names = subprocess.check_output([real, "images", "--format={{.Repository}}:{{.Tag}}"], text=True).split()
            if own := [name for name in names if name.startswith(private)]:
                subprocess.run([real, "image", "rm", *own], check=True)


@contextmanager
def podman() -> Iterator[Path]:
    """Give Podman its own storage, and a network namespace for its bridge and packet rules. Only builds leave that."""
    real, network = from_conda_forge("podman=5.8", "podman"), f"podman-{uuid.uuid4().hex[:8]}"
    with tempfile.TemporaryDirectory() as folder:
        init = shutil.which("catatonit") or shutil.which("docker-init")
        Path(folder, "conf").write_text(_PODMAN.format(folder=folder, prefix=real.parents[1], init=init))
        (settings := Path(folder, ".config/containers")).mkdir(parents=True)
        shutil.copy(real.parents[1] / "etc/containers/policy.json", settings)
        command = f"{real} --root={folder}/root --runroot={folder}/run --tmpdir={folder}/tmp"
        command += " --storage-driver=overlay --storage-opt=overlay.skip_mount_home=true"
        lines = [
            f"export HOME={folder} CONTAINERS_CONF={folder}/conf PATH=$PATH:{real.parent}",
            f'[ "$1" != build ] || {{ shift; exec {command} build --network=host --pull=never "$@"; }}',
            f"exec nsenter --net=/run/netns/{network} {command}",
        ]
        _wrap(Path(folder, "podman"), "\n".join(lines))
        subprocess.run(["ip", "netns", "add", network], check=True)
        try:
            subprocess.run(["ip", "-n", network, "link", "set", "lo", "up"], check=True)
            yield Path(folder)
        finally:
            subprocess.run([Path(folder, "podman"), "rm", "--all", "--force", "--time=0"], check=False)
            subprocess.run(["ip", "netns", "delete", network], check=True)


def _wrap(program: Path, start: str) -> str:
    """Write the program. Return the start of its images' names."""
    private = f"127.0.0.1:1/{uuid.uuid4().hex[:8]}"
    program.write_text(_WRAPPER.format(path=shlex.quote(os.environ["PATH"]), private=private, start=start))
    program.chmod(0o755)
    return private
