"""Read states and files from the machines of the environment `bench`, and prepare them for Ansible."""

from __future__ import annotations

import hashlib
import io
import json
import subprocess
import tarfile
from collections.abc import Iterable
from pathlib import Path

from labs.lab import container, on_node

from ansible_peer.tasks import File, State

ENV = "bench"
ANY_ID = b"@MACHINE@"  # replaces the id of a machine, which Docker's settings contain
_FETCHED = "/var/cache/utopia/artifacts/"  # large, and the playbook needs no copy


def states(node: str) -> list[State]:
    """Return the states as the node's minion compiles them."""
    command = "/opt/saltstack/salt/bin/salt-call --out=json --log-level=quiet state.show_lowstate"
    return list(json.loads(on_node(node, command, env=ENV, timeout=180))["local"])


def files(node: str, paths: Iterable[str]) -> dict[str, File]:
    """Return those of `paths` that exist."""
    options = ("--create", "--absolute-names", "--no-recursion", "--hard-dereference", "--ignore-failed-read")
    packed, own = _docker("exec", container(ENV, node), "tar", *options, *paths), id_of(node)
    found = {}
    with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
        for each in archive:
            stream = archive.extractfile(each) if each.isfile() else None
            data = stream.read() if stream else each.linkname.encode()
            content = hashlib.sha256(data).digest() if each.name.startswith(_FETCHED) else data.replace(own, ANY_ID)
            found[each.name] = File(each.uname, each.gname, f"{each.mode:04o}", content)
    return found


def id_of(node: str) -> bytes:
    """Return the id of the node's container."""
    return _docker("inspect", "--format", "{{.Id}}", container(ENV, node)).strip()


def download_python_apt(folder: Path) -> None:
    """Download what Ansible's module `apt` needs. Debian's images for clouds have it, and ours does not."""
    folder.mkdir()
    command = ["apt-get", "download", "python3-apt", "python-apt-common", "distro-info-data"]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode:
        raise SystemExit(f"{done.stderr}cannot download python3-apt for Ansible; next: sudo apt-get update")


def install(node: str, folder: Path) -> None:
    """Install the Debian packages of `folder`."""
    _docker("cp", str(folder), f"{container(ENV, node)}:/root/debs")
    on_node(node, "dpkg --install /root/debs/*.deb", env=ENV)


def _docker(*args: str) -> bytes:
    done = subprocess.run(["docker", *args], capture_output=True, check=False)
    assert done.returncode == 0, done.stderr.decode()
    return done.stdout
