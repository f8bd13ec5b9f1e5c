"""Real shells fail to start real files, and the cause is named."""

import os
import subprocess
from functools import partial
from pathlib import Path

import pytest

from utopia.client.machine import docker, start_failure
from utopia.client.screen import redrawing

BINARY = Path("/bin/true").read_bytes()
FAULTS = {  # the file `start`, its mode, the command, and the cause
    "CRLF": (b"#!/bin/sh\r\ntrue\r\n", 0o755, "./start", "/start ends in a carriage return"),
    "CRLF after env": (b"#!/usr/bin/env sh\r\ntrue\r\n", 0o755, "./start", "Windows line ends"),
    "CRLF without a first line": (b"\r\ntrue\r\n", 0o644, "sh start", "Windows line ends"),
    "no interpreter": (b"#!/bin/nosh -e\n", 0o755, "./start", "names the interpreter /bin/nosh"),
    "no interpreter after env": (b"#!/usr/bin/env nosh\n", 0o755, "./start", "nosh"),
    "no execute bit": (b"#!/bin/sh\n", 0o644, "./start", "/start has the mode 644"),
    "another processor": (BINARY[:18] + b"\x02\x00" + BINARY[20:], 0o755, "./start", "another processor"),
    "another C library": (BINARY.replace(b"/ld-linux", b"/ld-other"), 0o755, "./start", "needs the loader"),
    "no library": (BINARY.replace(b"libc.so.6", b"libq.so.6"), 0o755, "./start", "lacks the library libq.so.6"),
    "no file": (b"", 0o755, "./begin", "has no ./begin"),
    "no program": (b"", 0o755, "nosuch --serve", "has no nosuch in the folders of PATH"),
    "no program in a script": (b"#!/bin/sh\necho a\nexec nosuch\n", 0o755, "./start", "has no nosuch"),
    "not in PATH": (b"#!/bin/sh\n", 0o755, "start", "/start is in no folder of PATH"),
}


def read(path):
    file = Path(path)
    if not file.exists():
        return None
    return start_failure.File(file.stat().st_mode & 0o777, file.read_bytes()[:4096] if file.is_file() else None)


@pytest.fixture
def explain(tmp_path):
    def explained(content, mode, words):
        (tmp_path / "start").write_bytes(content)
        (tmp_path / "start").chmod(mode)
        done = subprocess.run(words, cwd=tmp_path, env={"PATH": os.defpath}, capture_output=True, check=False)
        lines = redrawing.of(done.stderr.decode(errors="replace"))
        find = partial(start_failure.find, read, str(tmp_path), os.defpath)
        return start_failure.explain(done.returncode, lines, words[0], find)

    return explained


@pytest.mark.skipif(os.uname().machine != "x86_64", reason="it changes a binary for the hosts' processor")
@pytest.mark.parametrize("shell", ["sh", "bash"])
@pytest.mark.parametrize("fault", FAULTS)
def test_the_cause_is_named(explain, fault, shell):
    content, mode, command, cause = FAULTS[fault]
    assert cause in explain(content, mode, [shell, "-c", command.replace("sh start", f"{shell} -e start")]).cause


@pytest.mark.parametrize("script", ["exit 127", "exit 126", "cat nosuch", "nosuch; exit 1", "echo > /proc/a; exit 126"])
def test_no_cause_is_named_without_evidence(explain, script):
    assert explain(f"#!/bin/sh\n{script}\n".encode(), 0o755, ["./start"]) is None


def test_the_message_of_the_init_process():
    files = {"/app/start.sh": start_failure.File(0o755, b"#!/bin/sh\r\n")}
    line = "[FATAL tini (7)] exec ./start.sh failed: No such file or directory"
    found = start_failure.explain(127, [line], "", partial(start_failure.find, files.get, "/app", "/bin"))
    assert found.cause.startswith("the first line of /app/start.sh ends in a carriage return")


def test_the_files_come_from_the_ended_container(tmp_path, monkeypatch):
    (tmp_path / "start").write_bytes(b"#!/bin/nosh\n" + bytes(1 << 20))
    (engine := tmp_path / "docker").write_text('#!/bin/sh\ntest -e "${3#*:}" && exec tar -chf - "${3#*:}"\n')
    engine.chmod(0o755)
    config = {"Env": [f"PATH=/nowhere:{tmp_path}"], "Entrypoint": None, "Cmd": ["start"], "WorkingDir": ""}
    monkeypatch.setattr(docker, "program", lambda: str(engine))
    monkeypatch.setattr(docker, "inspect", lambda *_, **__: {"Config": config})
    assert "names the interpreter /bin/nosh" in start_failure.of("a", 127, []).cause
    assert start_failure.of("a", 1, ["boom"]) is None
