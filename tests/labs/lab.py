"""The `bootstrap` command as a program, and ways to look at and break its machines: for tests and benchmarks."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import lru_cache
from pathlib import Path
from typing import Any

import pytest
import yaml
from harness.limits import stretched

from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus
from bootstrap.state import journal
from bootstrap.topology import config

# The environment that end-to-end tests use: `local`, or a topology of the same nodes at other addresses beside it.
SPEC = os.environ.get("UTOPIA_E2E_ENV", "local")
NAME = config.locate(SPEC).resolve().parent.name
BOOTSTRAP = (sys.executable, "-m", "bootstrap.cli")


@dataclass(frozen=True)
class Run:
    """A finished `bootstrap` command."""

    status: int
    out: str
    err: str
    seconds: float

    @property
    def document(self) -> dict[str, Any]:
        """Return the document that `--json` printed."""
        return dict(json.loads(self.out))

    def expect(self, status: ExitStatus = ExitStatus.OK) -> Run:
        """Fail the test with everything that was said unless the exit status is as expected."""
        assert self.status == status, f"exit {self.status}, expected {status!r}\n{self.out[-4000:]}\n{self.err[-6000:]}"
        return self


def bootstrap(*args: str, timeout: float = 1500, env: dict[str, str] | None = None) -> Run:
    """Run the command to its end; what it says about progress is shown as it comes."""
    started = time.monotonic()
    process = start(*args, env=env)
    try:
        out, err = process.communicate(timeout=timeout)
    except subprocess.TimeoutExpired:
        process.send_signal(signal.SIGINT)
        out, err = process.communicate(timeout=120)
        pytest.fail(f"bootstrap {' '.join(args)} did not end within {timeout} s\n{err[-4000:]}")
    return Run(process.returncode, out, err, time.monotonic() - started)


def start(*args: str, env: dict[str, str] | None = None) -> subprocess.Popen[str]:
    """Start the command and leave it running. It hears SIGINT even where the tests run in the background."""
    return subprocess.Popen(
        ["env", "--default-signal=INT", *BOOTSTRAP, *args],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        env={**os.environ, **(env or {})},
    )


def say(text: str) -> None:
    """Print the progress of slow parts on the terminal, also while pytest captures output."""
    print(f"      {text}", file=sys.__stderr__, flush=True)


def changed_copy(folder: Path, env: str, change: Callable[[dict[str, Any]], None]) -> str:
    """Copy a topology into `folder` with some changes. The copy has the same name and machines."""
    path = config.locate(env)
    topology = yaml.safe_load(path.read_text())
    change(topology)
    copy = folder / path.resolve().parent.name / "cluster.yaml"
    copy.parent.mkdir(exist_ok=True)
    copy.write_text(yaml.safe_dump(topology, sort_keys=False))
    return str(copy)


def container(env: str, node: str) -> str:
    """Return the name of a node's container."""
    return f"utopia-{env}-{node}"


def on_node(node: str, command: str, *, env: str = NAME, check: bool = True, timeout: float = 60) -> str:
    """Run a shell command in a machine, past SSH, so that faults can be made whatever state it is in."""
    result = subprocess.run(
        ["docker", "exec", container(env, node), "sh", "-c", command],
        capture_output=True,
        text=True,
        timeout=timeout,
        check=False,
    )
    if check:
        assert result.returncode == 0, f"{node}: {command}\n{result.stdout}{result.stderr}"
    return result.stdout.strip()


def wait_for(what: str, probe: Callable[[], Any], *, within: float, every: float = 0.3) -> Any:
    """Poll until `probe` gives something true; fails at the bound with the last answer. Returns that something."""
    within = stretched(within)
    deadline = time.monotonic() + within
    while True:
        found = probe()
        if found:
            return found
        if time.monotonic() > deadline:
            pytest.fail(f"{what}: not within {within} s; last answer: {found!r}")
        time.sleep(every)


def events(env: str = NAME) -> list[dict[str, Any]]:
    """Return what the environment's journal holds so far."""
    file = paths.state_dir(env) / "journal.jsonl"
    return list(_read_events(file.parent, file.read_bytes() if file.exists() else b""))


@lru_cache(maxsize=1)
def _read_events(folder: Path, _content: bytes) -> tuple[dict[str, Any], ...]:
    """Parse only a journal that has changed. Tests poll it while the run needs the processors."""
    return tuple(journal.read(folder))


def in_phase(phase: str, seen: int, env: str = NAME) -> bool:
    """Return whether a phase has started since the journal had `seen` events."""
    return any(event["event"] == "phase-start" and event["phase"] == phase for event in events(env)[seen:])


@dataclass(frozen=True)
class Health:
    """True without problems. A wait that fails shows them."""

    problems: list[Any]

    def __bool__(self) -> bool:
        return not self.problems


def healthy(env: str = SPEC) -> Health:
    """Return whether `bootstrap status` finds no problem of a service. Alerts outlast a fault by up to ten minutes."""
    document = bootstrap("status", "--env", env, "--json", timeout=180).document
    if not document.get("found"):
        return Health([document])
    return Health([row for row in document["found"] if row["state"] in ("failed", "degraded", "unknown")])
