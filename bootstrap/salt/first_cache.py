"""Fill a minion's cache of states over SSH. Otherwise, each file costs the master two requests per node.

Salt uses a cached file only if it has the master's checksum.
"""

from __future__ import annotations

import gzip
import tarfile

from bootstrap.base import tar
from bootstrap.salt.files import STATES, Files
from bootstrap.topology.model import OWN_STATES

ARCHIVE = "/var/cache/salt/minion/states.tar.gz"
_CACHE = "/var/cache/salt/minion/files/base"
UNPACK = f"(umask 077; mkdir -p {_CACHE}; tar -xzmf {ARCHIVE} --no-same-owner -C {_CACHE})\nrm {ARCHIVE}\n"


def archive(states: Files) -> Files:
    """Return the file for UNPACK. The operator's states stay out: they may be large, and for few nodes."""
    members = {
        path.removeprefix(f"{STATES}/"): (content, 0o600)
        for path, (content, mode) in states.items()
        if mode & 0o044 and not path.startswith(f"{STATES}/{OWN_STATES}/")  # the files of their roles are private
    }
    return {ARCHIVE: (gzip.compress(tar.pack(members, tarfile.PAX_FORMAT), compresslevel=3), 0o600)}
