"""Copy a folder or a stream from one node to another through this computer. Nodes have no SSH keys."""

from __future__ import annotations

import base64
import os
import shlex
from concurrent.futures import ThreadPoolExecutor

from bootstrap.base.errors import MachinesError
from bootstrap.base.process import Result
from bootstrap.ssh.hosts import Hosts

_SECONDS = 12 * 3600.0
_DRAFT = ".utopia-incoming"  # inside the folder, which may be a mount point
_PACK = f"""\
set -eu -o pipefail; cd "$1"
tar --create --sparse --exclude=./lost+found --exclude=./{_DRAFT} . | gzip -1 | base64 -w 65536
"""
# Owners go by name. The checksum of gzip finds a stream that is cut or damaged.
_UNPACK = f"""\
set -eu -o pipefail; umask 022; mkdir -p "$1"; cd "$1"; rm -rf {_DRAFT}; mkdir -m 700 {_DRAFT}
gzip -d | tar --extract --preserve-permissions -C {_DRAFT} || {{ rm -rf {_DRAFT}; exit 1; }}
"""
_SWAP = f"""\
set -eu; cd "$1"; aside=; shopt -s dotglob nullglob
for old in *; do
    case $old in lost+found | {_DRAFT}) continue ;; esac
    aside=${{aside:-$(mktemp -d "$1.before-XXXX")}}
    mv -- "$old" "$aside"
done
for new in {_DRAFT}/*; do mv -- "$new" .; done
chown --reference={_DRAFT} .; chmod --reference={_DRAFT} .; rmdir {_DRAFT}; sync -f .; echo "$aside"
"""


def copy(hosts: Hosts, folder: str, source: str, target: str) -> str:
    """Give `target` the folder of `source`, if that exists. Return where its own files are now, or "".

    Raise MachinesError or UnreachableError. The target's files stay until the copy is complete.
    """
    what = f"cannot copy {folder} from {source} to {target}"

    def command(script: str) -> str:
        return shlex.join(["bash", "-c", script, "copy", folder])

    if not _checked(hosts.run(source, command('[ ! -d "$1" ] || echo exists'), sudo=True, stdin=""), what):
        return ""
    _transfer(hosts, source, command(_PACK), target, command(_UNPACK), what=what)
    return _checked(hosts.run(target, command(_SWAP), sudo=True, stdin="", timeout=_SECONDS), what)


def pipe(hosts: Hosts, source: str, producer: str, target: str, consumer: str, *, what: str) -> None:
    """Pass the output of a command on one node to a command on another. Raise MachinesError or UnreachableError."""
    scripts = (f"{producer} | gzip -1 | base64 -w 65536", f"gzip -d | {consumer}")
    pack, unpack = (shlex.join(["bash", "-o", "pipefail", "-c", script]) for script in scripts)
    _transfer(hosts, source, pack, target, unpack, what=what)


def _checked(result: Result, what: str) -> str:
    result.require(MachinesError, what, where=f"node {result.name}")
    return result.out.strip()


def _transfer(hosts: Hosts, source: str, pack: str, target: str, unpack: str, *, what: str) -> None:
    reading, writing = os.pipe()

    def receive() -> Result:
        with os.fdopen(reading, "rb") as stream:
            return hosts.run(target, unpack, sudo=True, stdin=stream, timeout=_SECONDS)

    def send() -> Result:
        with os.fdopen(writing, "wb") as stream:

            def forward(line: str) -> None:
                stream.write(base64.b64decode(line))

            return hosts.run(source, pack, sudo=True, stdin="", timeout=_SECONDS, on_line=forward)

    with ThreadPoolExecutor(max_workers=2) as pool:
        sent, received = pool.submit(send), pool.submit(receive)
    error = sent.exception()
    if error and isinstance(error.__cause__ or error, BrokenPipeError):  # the target has given up, and knows why
        _checked(received.result(), what)
    _checked(sent.result(), what)
    _checked(received.result(), what)
