"""Measure the first `utopia deploy` of the example `orders` without PostgreSQL, and with it.

    python tests/bench/bench_database.py

It needs the running cluster `local`, and removes its applications. Each run has a new team, and builds all its images
without Docker's cache. The watch after a deployment is off. Exit with 1 if PostgreSQL takes more than 3 times as long.
"""

from __future__ import annotations

import os
import shlex
import shutil
import sys
import tempfile
import time
import uuid
from pathlib import Path

import yaml
from bench_roll import utopia

from bootstrap.base import paths

MOST_RATIO = 3.0
NO_CACHE = '#!/bin/sh\nif [ "$1" = build ]; then shift; set -- build --no-cache "$@"; fi\nexec {} "$@"\n'


def main() -> int:
    """Measure and print."""
    with tempfile.TemporaryDirectory() as name:
        docker = Path(name, "docker")
        docker.write_text(NO_CACHE.format(shlex.quote(shutil.which("docker") or sys.exit("docker is missing"))))
        docker.chmod(0o755)
        os.environ["PATH"] = f"{name}:{os.environ['PATH']}"
        slow = measure(Path(name, "with"), has_database=True)  # first, so that it pays for what both need
        plain = measure(Path(name, "without"), has_database=False)
    print(f"{slow:.1f} s with PostgreSQL, {plain:.1f} s without: {slow / plain:.2f} times (at most {MOST_RATIO:g})")
    return int(slow / plain > MOST_RATIO)


def measure(folder: Path, *, has_database: bool) -> float:
    """Return the seconds until the application is live."""
    shutil.copytree(paths.CHECKOUT / "examples" / "orders", folder)
    name = f"bench-{uuid.uuid4().hex[:6]}"
    settings = {"name": name, "team": name, "port": 8000, "health": "/health", "update": {"watch": 0}}
    if has_database:
        settings |= {"databases": {"DATABASE_URL": "postgres"}, "release": "django-admin migrate"}
    else:
        settings |= {"config": {"DATABASE_URL": "postgresql:///unused"}}
    (folder / "utopia.yaml").write_text(yaml.safe_dump(settings))
    began = time.monotonic()
    utopia(folder, "deploy")
    seconds = time.monotonic() - began
    utopia(folder, "remove", "--yes")
    if has_database:
        utopia(folder, "database", "remove", "--yes", f"{name}-postgres")
    return seconds


if __name__ == "__main__":
    sys.exit(main())
