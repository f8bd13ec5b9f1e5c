"""The report of a failed test, and the time limits."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from harness import limits

TESTS = Path(__file__).parent.parent
FAILING = """
import signal
import pytest
from bootstrap.base.errors import MachinesError

@pytest.fixture
def machine():
    raise MachinesError("docker run failed", lines=["name is in use".upper()])

def test_it(machine): ...

@pytest.fixture
def cluster():
    yield
    open("seconds for the teardown", "w").write(str(signal.getitimer(signal.ITIMER_REAL)[0]))

def test_hangs(cluster):
    signal.setitimer(signal.ITIMER_REAL, 0.01)  # the limit is nearly over
    signal.sigtimedwait([], 60)
"""
SLOW = """
import asyncio, http.client, socket, subprocess
from unittest.mock import patch
import pytest
from harness.waiting import eventually

@pytest.mark.parametrize("limit", [1800, pytest.param(300, marks=pytest.mark.timeout(100))])
def test_whole(request, limit):
    assert request.node.get_closest_marker("timeout").args == (limit,)

def test_waiting():
    with pytest.raises(AssertionError, match="after 0.03 s"):
        eventually(bool, 0.01, "never")

def test_library_calls_are_stretched_once():
    assert http.client.HTTPSConnection("localhost", timeout=10).timeout == 30
    with patch.object(subprocess.Popen, "_communicate", return_value=("", "")) as inner:
        subprocess.check_output(["true"], timeout=100)
    assert inner.call_args.args[-1] == 300
    with patch.object(asyncio.events, "get_running_loop") as loop:
        loop().time.return_value = 0
        assert asyncio.timeout(10).when() == 30

def test_pauses_and_the_product_stay():
    with socket.socket() as one:
        for given, file, expected in ((10, __file__, 30), (1, __file__, 1), (None, __file__, None), (10, "cli.py", 10)):
            exec(compile("one.settimeout(given)", file, "exec"))
            assert one.gettimeout() == expected
"""
TIMED = """
import subprocess, sys, time
import pytest

@pytest.fixture
def child():
    subprocess.run([sys.executable, "-c", "import time\\nwhile time.process_time() < 0.3: pass"], check=True)

def test_waits(child):
    time.sleep(0.3)
    assert False
"""


def run(folder, text, slowness=""):
    (folder / "tests").mkdir()
    shutil.copy(TESTS / "conftest.py", folder / "tests")
    (folder / "tests/test_it.py").write_text(text)
    command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "-p", "pytest_timeout", "--assert=plain"]
    command += ["-o", f"pythonpath='{TESTS}'"]
    env = os.environ | {"UTOPIA_TEST_SLOWNESS": slowness}
    return subprocess.run(command, cwd=folder, env=env, capture_output=True, text=True, check=False)


def test_the_times_tell_a_setup_that_computes_from_a_call_that_waits_and_fails(tmp_path):
    assert "1 failed" in run(tmp_path, TIMED).stdout
    rows = [json.loads(line) for line in (tmp_path / "build/tests/pytest.times").read_text().splitlines()]
    assert [row["phase"] for row in rows] == ["collect", "setup", "call", "teardown"]
    _, setup, call, _ = rows
    assert call["name"] == "tests/test_it.py::test_waits"
    assert min(setup["own"], setup["machine"], call["waiting"]) > 2 * call["own"]


def test_one_factor_stretches_the_limits(tmp_path):
    output = run(tmp_path, SLOW, slowness="3").stdout
    assert "5 passed" in output, output


@pytest.mark.parametrize("text", ["slow", "0", "0.5", "-2", "nan", "inf", "1,5"])
def test_a_wrong_factor_is_an_error(text):
    with pytest.raises(SystemExit, match="set it to a number from 1"):
        limits.factor(text)


def test_errors_have_their_lines_and_a_test_that_hangs_is_torn_down(tmp_path):
    done = run(tmp_path, FAILING)
    assert "NAME IS IN USE" in done.stdout
    assert "Timeout (>600.0s)" in done.stdout
    assert float((tmp_path / "seconds for the teardown").read_text()) > 500
