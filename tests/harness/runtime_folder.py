"""Give tests their own runtime folder, and remove it at the end.

The state folders of tests have long paths, so the sockets of SSH connections are in the runtime folder.
"""

from __future__ import annotations

import atexit
import os
import shutil
import tempfile


def create() -> None:
    """Create the folder, and set XDG_RUNTIME_DIR. Its path is short, as for a user who is logged in."""
    folder = tempfile.mkdtemp(prefix="u-", dir="/tmp")
    os.environ["XDG_RUNTIME_DIR"] = folder
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
