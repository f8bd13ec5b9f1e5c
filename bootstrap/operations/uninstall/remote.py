"""Send the program in on_host/ to hosts, and run one of its steps."""

from __future__ import annotations

import io
import json
import zipfile
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING, Any

from bootstrap.base.errors import DiskFullError, StateFailedError
from bootstrap.operations.uninstall.on_host.order import Order

if TYPE_CHECKING:
    from bootstrap.ssh.hosts import Hosts

SECONDS = 3600  # for one step on one host
# /run is in memory, so this also works with a full disk.
COMMAND = """\
set -eu
program=$(mktemp /run/utopia-uninstall.XXXXXX)
trap 'rm -f "$program"' EXIT
cat >"$program"
/usr/bin/python3 -I -B "$program"
"""


def program(step: str, node: str, order: Order) -> bytes:
    """Return the input of COMMAND: an archive that Python can run."""
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, text in _sources().items():
            archive.writestr(f"on_host/{name}", text)
        archive.writestr("__main__.py", f"from on_host.steps import main\nmain({step!r}, {node!r}, {order!r})\n")
    return buffer.getvalue()


def call(hosts: Hosts, node: str, step: str, order: Order) -> dict[str, Any]:
    """Return the answer of a step. Raise OperatorError."""
    hosts.become_root(node)
    done = hosts.run(node, COMMAND, sudo=True, stdin=program(step, node, order), timeout=SECONDS)
    kind = DiskFullError if "No space left on device" in done.err else StateFailedError
    done.require(kind, f"the step {step} of the removal failed on {node}", where=f"node {node}")
    return dict(json.loads(done.out.splitlines()[-1]))


@cache
def _sources() -> dict[str, bytes]:
    return {file.name: file.read_bytes() for file in sorted(Path(__file__).with_name("on_host").glob("*.py"))}
