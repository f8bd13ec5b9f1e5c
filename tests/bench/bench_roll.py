"""Measure how long `utopia deploy` takes to replace 1 instance and 10, while clients send requests.

    python tests/bench/bench_roll.py

It needs the running cluster `local`, and removes its application. The watch after a deployment is off, because it
would add the same time to both. Exit with 1 if 10 take more than 3 times as long as 1, or if a request failed.
"""

from __future__ import annotations

import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from clients.marathon_api import IMAGE, SERVER
from loads.steady_client import SteadyClient

EDGE = ("127.0.0.1", 10080)  # published by the environment `local`
ROUNDS = 3
MOST_RATIO = 3.0
SETTINGS = {
    "name": "roll",
    "team": "bench",
    "image": IMAGE,
    "command": ["sh", "-c", SERVER],
    "port": 8080,
    "health": "/",
    "memory": 32,
    "update": {"watch": 0},
}


def main() -> int:
    """Measure and print."""
    print("instances  median s  requests  failed  each roll, s")
    with tempfile.TemporaryDirectory() as name:
        try:
            (one, failed), (ten, more_failed) = measure(Path(name), 1), measure(Path(name), 10)
        finally:
            utopia(Path(name), "remove", "--yes")
    print(f"10 instances take {ten / one:.2f} times as long as 1 (at most {MOST_RATIO:g})")
    return int(ten / one > MOST_RATIO or failed + more_failed > 0)


def measure(folder: Path, instances: int) -> tuple[float, int]:
    """Return the median seconds of a roll, and the number of failed requests."""
    deploy(folder, instances, "first")
    with SteadyClient(*EDGE, "roll.localhost") as client:
        seconds = [deploy(folder, instances, f"v{number}") for number in range(ROUNDS)]
    seen, median = client.seen, statistics.median(seconds)
    print(f"{instances:9}  {median:8.1f}  {seen.requests:8}  {len(seen.failures):6} ", *(f"{s:.1f}" for s in seconds))
    for at, method, what in seen.failures[:5]:
        print(f"  {at:.2f} s {method}: {what}")
    if not any(body.startswith(f"v{ROUNDS - 1} ") for body in seen.bodies):
        raise RuntimeError(f"the last release never answered: {dict(seen.bodies)}")
    return median, len(seen.failures)


def deploy(folder: Path, instances: int, version: str) -> float:
    """Return the seconds of one deployment."""
    settings = SETTINGS | {"instances": instances, "config": {"VERSION": version}}
    (folder / "utopia.yaml").write_text(yaml.safe_dump(settings))
    began = time.monotonic()
    utopia(folder, "deploy")
    return time.monotonic() - began


def utopia(folder: Path, *words: str) -> None:
    """Run a command. Raise RuntimeError with its output if it fails."""
    command = [str(Path(sys.executable).with_name("utopia")), *words, "-e", "local"]
    run = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=600, check=False)
    if run.returncode:
        raise RuntimeError(f"utopia {words[0]} exited with {run.returncode}:\n{run.stdout}{run.stderr}")


if __name__ == "__main__":
    sys.exit(main())
