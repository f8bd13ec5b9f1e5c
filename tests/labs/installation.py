"""Build our wheel, and install it as an operator does: in a virtual environment outside the checkout."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

from bootstrap.base import paths


def run(*words: str | Path, cwd: Path, env: Mapping[str, str] | None = None) -> str:
    """Return the output of a program that must succeed. No variable leads it to the checkout."""
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("PYTHON")}
    done = subprocess.run(
        words,
        cwd=cwd,
        env={**inherited, **(env or {})},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=1800,
        check=False,
    )
    assert done.returncode == 0, f"{words}: exit {done.returncode}\n{done.stdout[-6000:]}\n{done.stderr[-6000:]}"
    return done.stdout


def build_wheel(folder: Path) -> Path:
    """Build the source archive of the checkout, and from that the wheel. Return the wheel."""
    run(sys.executable, "-m", "build", "--no-isolation", f"--outdir={folder}", paths.CHECKOUT, cwd=folder)
    (wheel,) = folder.glob("utopia_bootstrap-*.whl")
    return wheel


class Installation:
    """A new virtual environment."""

    def __init__(self, folder: Path, *options: str) -> None:
        run(sys.executable, "-m", "venv", *options, folder, cwd=folder.parent)
        self.folder, self.bin = folder, folder / "bin"
        (self.packages,) = folder.glob("lib/python3*/site-packages")
        self.shipped = self.packages / "bootstrap" / "_shipped"

    def pip(self, *words: str | Path) -> str:
        """Run the tests' pip for this environment, which may have none."""
        return run(sys.executable, "-m", "pip", f"--python={self.bin / 'python'}", *words, cwd=self.folder)

    def snapshot(self) -> dict[Path, int]:
        """Return the time of the last change of each file and folder of `bootstrap`."""
        return {path: path.lstat().st_mtime_ns for path in (self.packages / "bootstrap").rglob("*")}
