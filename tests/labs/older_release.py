"""The programs of an older release, from git's history, with their own locked dependencies."""

import os
import subprocess
import time
from pathlib import Path

from harness import node_python

from bootstrap.base import paths
from labs.lab import Run
from labs.released import COMMITS


def unpack(number: str, folder: Path, *wanted: str) -> None:
    """Write these paths of a release into a folder, or all of them."""
    folder.mkdir(parents=True, exist_ok=True)
    files = subprocess.check_output(["git", "archive", COMMITS[number], *wanted], cwd=paths.CHECKOUT)
    subprocess.run(["tar", "-x"], input=files, cwd=folder, check=True)


class OlderRelease:
    """A checkout in the cache folder, on the Python that each release supports."""

    def __init__(self, number: str) -> None:
        self.number = number
        self.folder = paths.cache_dir() / "releases" / number
        if not (self.folder / ".venv" / "ready").exists():
            unpack(number, self.folder)
            subprocess.run(["make", f"PYTHON={node_python.PYTHON}", ".venv/ready"], cwd=self.folder, check=True)

    def run(
        self, program: str, *args: str, cwd: Path | None = None, env: dict[str, str] | None = None, typed: str = ""
    ) -> Run:
        """Run its `bootstrap` or `utopia` to the end."""
        started = time.monotonic()
        # 0.1.0 builds Mesos with the first g++ on the PATH. Its programs start on a node only if that is Debian 12's.
        path = f"/usr/bin:{os.environ['PATH']}" if self.number == "0.1.0" else os.environ["PATH"]
        done = subprocess.run(
            [self.folder / ".venv" / "bin" / program, *args],
            cwd=cwd or self.folder,
            env={**os.environ, "PYTHONPATH": "", "PATH": path, **(env or {})},
            input=typed,
            capture_output=True,
            text=True,
            timeout=2400,
            check=False,
        )
        return Run(done.returncode, done.stdout, done.stderr, time.monotonic() - started)
