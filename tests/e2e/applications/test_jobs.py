"""A migration, manual runs and a scheduled job on the cluster, with the real output of their containers."""

from __future__ import annotations

import json
import random
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from clients.marathon_api import IMAGE
from clients.terminal import Terminal
from harness.waiting import eventually

pytestmark = [pytest.mark.e2e, pytest.mark.nightly, pytest.mark.usefixtures("local")]

UTOPIA = str(Path(sys.executable).with_name("utopia"))
SETTINGS = {
    **{"name": "once", "team": "e2e-jobs", "image": IMAGE, "command": "sleep 3600", "memory": 32},
    **{"config": {"VERSION": "one"}, "update": {"watch": 0, "stop": "2s"}},
}


def utopia(*words: str, given: bytes = b"") -> subprocess.CompletedProcess[bytes]:
    return subprocess.run([UTOPIA, *words], input=given, capture_output=True, timeout=300, check=False)


def deploy(**changes: object) -> subprocess.CompletedProcess[bytes]:
    Path("utopia.yaml").write_text(yaml.safe_dump({**SETTINGS, **changes}))
    return utopia("deploy")


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.chdir(tmp_path)
    yield
    utopia("remove", "--yes")


def test_a_migration_and_manual_runs() -> None:
    done = deploy(release="echo migrating to $VERSION")
    assert (done.returncode, b"| migrating to one" in done.stdout) == (0, True), done
    done = deploy(release="echo no way to $VERSION >&2; exit 3", config={"VERSION": "two"})
    assert (done.returncode, b"| no way to two" in done.stdout) == (21, True), done

    done = utopia("job", "run", "--", r"echo $VERSION; seq 15000; printf '\377\000'; printf oh >&2; exit 42")
    numbers = b"".join(b"%d\n" % number for number in range(1, 15_001))
    assert (done.returncode, done.stdout == b"one\n" + numbers + b"\xff\x00") == (42, True), done.stderr
    assert (b"oh" in done.stderr, b"executor" in done.stderr) == (True, False)
    assert utopia("job", "logs").stdout == done.stdout
    assert utopia("job", "run", "--timeout", "2s", "--", "sleep", "600").returncode == 124

    with subprocess.Popen([UTOPIA, "job", "run", "--", "echo begun; sleep 600"], stdout=subprocess.PIPE) as process:
        assert process.stdout
        assert process.stdout.readline() == b"begun\n"
        process.send_signal(signal.SIGTERM)
        assert process.wait(120) == 130
    states = [run["state"] for run in json.loads(utopia("job", "list", "--json").stdout)["runs"]]
    assert states[:5] == ["stopped", "timed out", "failed", "failed", "succeeded"]


def test_a_scheduled_job_fails_while_the_application_is_stopped() -> None:
    done = deploy(instances=0, jobs={"often": {"command": "echo tried; exit 5", "schedule": "* * * * *"}})
    assert done.returncode == 0, done
    problem = b"The last run of job often exited with status 5."
    eventually(lambda: problem in utopia("why").stdout, 180, lambda: str(utopia("job", "list")))
    assert utopia("job", "logs", "-f", "often").stdout == b"tried\n"
    eventually(lambda: b"[run] tried" in utopia("logs").stdout, 120, lambda: str(utopia("logs")))


def test_input_and_a_terminal_also_without_a_live_release(tmp_path: Path) -> None:
    assert deploy(release="exit 3", jobs={"count": {"command": "wc -c", "schedule": "0 0 1 1 *"}}).returncode == 21
    assert b"the release command exited with status 3" in utopia("why").stdout
    data = random.Random(1).randbytes(3_000_000)
    done = utopia("job", "run", "--", "cat; exit 42", given=data)
    assert (done.returncode, done.stdout == data) == (42, True), done.stderr
    assert utopia("job", "run", "count", given=b"abc").stdout == b"3\n"
    assert utopia("job", "run", "--", "true", given=data).returncode == 0
    assert utopia("job", "run", "--", "no-such-program", "x", given=data).returncode == 127
    with Terminal(tmp_path) as terminal:
        terminal.type("utopia job run -- sh")
        terminal.wait_for("#", 120)
        terminal.type("echo $VERSION $(stty size); exit 7")
        terminal.wait_for("one 50 140")
        assert terminal.finished().status == 7


@pytest.mark.parametrize(("given", "script", "status"), [(b"half\n", "head -n1; cat", 137), (b"", "echo; sleep 5", 0)])
def test_a_lost_client_ends_only_a_run_with_half_of_its_input(given: bytes, script: str, status: int) -> None:
    assert deploy(instances=0).returncode == 0
    with subprocess.Popen(
        [UTOPIA, "job", "run", "--", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0
    ) as process:
        process.stdin.write(given)
        assert process.stdout.readline()
        process.kill()
        process.wait()
    utopia("job", "logs", "-f")
    assert json.loads(utopia("job", "list", "--json").stdout)["runs"][0]["exit_status"] == status
