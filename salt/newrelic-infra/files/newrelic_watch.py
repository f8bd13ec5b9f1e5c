#!/usr/bin/python3 -I
# managed by Salt - edit salt/newrelic-infra/files/newrelic_watch.py
"""Find out whether New Relic accepts the samples of its agent.

    newrelic-watch LEVEL PROGRAM   run the agent, note its results, and print its log from LEVEL upwards
    newrelic-watch                 print the verdict; the status is 0 if samples are accepted

Only the agent's debug log reports accepted samples (internal/agent/event_sender.go). Its status API checks the key at
another service, and stays healthy while samples are refused.
"""

from __future__ import annotations

import json
import re
import signal
import subprocess
import sys
import time
from collections.abc import Iterable
from pathlib import Path

NOTES = Path("/run/newrelic-watch")  # systemd removes it when the agent stops
DOCKER = (Path("/etc/newrelic-infra/integrations.d/utopia-docker.yml"), Path("/var/run/docker.sock"))
FRESH = 120  # seconds; the agent samples the host every 5, and containers every 15
_RANKS = {"trace": 0, "debug": 1, "info": 2, "warn": 3, "warning": 3, "error": 4, "fatal": 5, "panic": 5}
_FIELD = re.compile(r'([\w.-]+)=(?:"([^"\\]*(?:\\.[^"\\]*)*)"|(\S*))')
_KEY = re.compile(r"\b[A-Za-z0-9]{40}\b")  # an answer may repeat the licence key


def main(arguments: list[str]) -> int:
    """Return the exit status."""
    if not arguments:
        found = problem()
        print(found or "New Relic accepts its samples")
        return int(bool(found))
    level, *command = arguments
    with subprocess.Popen(command, stdout=subprocess.PIPE, encoding="utf-8", errors="replace") as agent:
        signal.signal(signal.SIGTERM, lambda *_: agent.terminate())
        follow(agent.stdout or (), level)
    return 0 if agent.returncode == -signal.SIGTERM else agent.returncode


def follow(lines: Iterable[str], level: str) -> None:
    """Note the last result of sending samples and of reading containers, and print the lines from `level` upwards."""
    for line in lines:
        entry = _fields(line)
        rank, message = _RANKS.get(entry.get("level", ""), _RANKS["error"]), entry.get("msg")
        is_docker = entry.get("integration_name") == "nri-docker"
        if message == "Metrics post succeeded.":
            _note("samples", "")
        elif message == "metric sender can't process":
            _note("samples", _cause(entry))
        elif is_docker and message == "Received payload.":
            _note("containers", "")
        elif message and rank >= _RANKS["warn"]:
            _note("containers" if is_docker else "warning", _cause(entry))
        if rank >= _RANKS.get(level, _RANKS["info"]):
            print(_KEY.sub("***", line), end="", flush=True)


def problem() -> str:
    """Return why the node's metrics do not arrive, or "" if they do."""
    if not NOTES.is_dir():
        return "newrelic-infra does not run, or waits for a restart"
    warning = _read("warning")
    if found := _failure("samples", f"its last warning: {warning[1]}" if warning else "the agent has sent none yet"):
        return f"New Relic accepts no samples: {found}. Check the secret given-newrelic-license, and the network"
    if all(path.exists() for path in DOCKER) and (found := _failure("containers", "it has not reported yet")):
        return f"nri-docker reads no containers: {found}"
    return ""


def _failure(name: str, without_note: str) -> str:
    if (note := _read(name)) is None:
        return without_note
    age, cause = note
    return cause or (f"the last success was {age:.0f} s ago" if age > FRESH else "")


def _fields(line: str) -> dict[str, str]:
    """Read a line in either of the agent's formats."""
    if not line.startswith("{"):
        return {name: quoted.replace('\\"', '"') or bare for name, quoted, bare in _FIELD.findall(line)}
    try:
        entry = json.loads(line)
    except ValueError:
        return {}
    return {name: str(value) for name, value in {**entry.get("context", {}), **entry}.items()}


def _cause(entry: dict[str, str]) -> str:
    return ": ".join(_KEY.sub("***", entry[name])[:400] for name in ("msg", "error", "stderr") if entry.get(name))


def _note(name: str, cause: str) -> None:
    draft = NOTES / "draft"
    draft.write_text(json.dumps([time.monotonic(), cause]))
    draft.replace(NOTES / name)


def _read(name: str) -> tuple[float, str] | None:
    """Return the age of a note in seconds, and its cause."""
    try:
        at, cause = json.loads((NOTES / name).read_text())
    except FileNotFoundError:
        return None
    return time.monotonic() - at, cause


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
