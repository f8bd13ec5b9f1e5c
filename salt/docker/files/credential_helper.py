#!/usr/bin/python3 -I
# managed by Salt - edit salt/docker/files/credential_helper.py
"""Run the credential helper of a registry, with its variables and an empty home. UTOPIA_REGISTRIES names their file.

`get` follows Docker's protocol for helpers, and developers see its errors. `check` tries all helpers, for operators.
Docker must not run one directly: during a pull, HOME is the task's sandbox, and helpers keep settings and tokens there.
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

SECONDS = 20.0
HUB = "https://index.docker.io/v1/"  # Docker's name for docker.io
_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"


class NoLoginError(Exception):
    """`output`: the helper's own words."""

    def __init__(self, reason: str, output: str = "") -> None:
        super().__init__(reason)
        self.output = output


def login(host: str, entry: dict[str, str]) -> dict[str, str]:
    """Return the answer of an entry's helper. Raise NoLoginError."""
    if "helper" not in entry:
        raise NoLoginError("none is set")
    lines = [line.strip().partition("=") for line in entry.get("variables", "").splitlines()]
    variables = {name: value for name, _, value in lines if name and not name.startswith("#")}
    server = HUB if host == "docker.io" else host
    status, output, errors = _run(f"docker-credential-{entry['helper']}", server, variables)
    if status:
        text = f"{errors} {output}"
        for name, value in sorted(variables.items(), key=lambda pair: -len(pair[1])):
            text = text.replace(value, f"${name}") if value else text
        raise NoLoginError(f"it exited with status {status}", " ".join(text.split())[-500:])
    try:
        answer = {key.lower(): value for key, value in json.loads(output).items()}  # as Docker reads it
    except (ValueError, AttributeError):
        answer = {}
    if not all(isinstance(answer.get(key), str) and answer[key] for key in ("username", "secret")):
        raise NoLoginError("its answer is no JSON with Username and Secret")
    return {"ServerURL": server, "Username": answer["username"], "Secret": answer["secret"]}


def _run(program: str, server: str, variables: dict[str, str]) -> tuple[int, str, str]:
    with tempfile.TemporaryDirectory(prefix="credential-helper-") as home:
        try:
            process = subprocess.Popen(
                [program, "get"],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                cwd=home,
                env={"PATH": _PATH, "HOME": home, **variables},
                errors="replace",
                start_new_session=True,
            )
        except OSError as error:
            raise NoLoginError(f"cannot start {program}: {error.strerror}") from None
        with process:
            try:
                output, errors = process.communicate(server, SECONDS)
            except subprocess.TimeoutExpired:
                os.killpg(process.pid, signal.SIGKILL)
                raise NoLoginError(f"no answer within {SECONDS:g} s") from None
    return process.returncode, output, errors


def main(words: list[str]) -> int:
    """Return the exit status."""
    if words not in (["get"], ["check"]) or "UTOPIA_REGISTRIES" not in os.environ:
        sys.exit("usage: UTOPIA_REGISTRIES=FILE docker-credential-utopia get|check")
    entries = json.loads(Path(os.environ["UTOPIA_REGISTRIES"]).read_bytes())
    hosts, checks, status = [host for host in entries if "helper" in entries[host]], words == ["check"], 0
    for host in hosts if checks else [sys.stdin.read().strip().replace(HUB, "docker.io")]:
        try:
            found = login(host, entries.get(host, {}))
        except NoLoginError as error:
            more = f": {error.output}" if checks and error.output else ""
            sys.stderr.write(f"the credential helper for {host} gives no login: {error}{more}\n")
            status = 1
        else:
            sys.stdout.write("" if checks else json.dumps(found))
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
