"""The `vagrant` command as a program, for tests."""

from __future__ import annotations

import os
import subprocess
import time

from bootstrap.base import paths
from bootstrap.topology import config
from labs.lab import Run


def run_vagrant(spec: str, *args: str, timeout: float = 600, **environment: str) -> Run:
    """Run the command for an environment as a person would, in the checkout."""
    name = config.locate(spec).resolve().parent.name
    chosen = {"UTOPIA_ENV": spec, "VAGRANT_DOTFILE_PATH": str(paths.state_dir(name) / "dot-vagrant")}
    started = time.monotonic()
    done = subprocess.run(
        ["vagrant", *args],
        cwd=paths.CHECKOUT,
        env={**os.environ, "VAGRANT_CHECKPOINT_DISABLE": "1", **chosen, **environment},
        capture_output=True,
        text=True,
        timeout=timeout,
        check=False,
    )
    return Run(done.returncode, done.stdout, done.stderr, time.monotonic() - started)
