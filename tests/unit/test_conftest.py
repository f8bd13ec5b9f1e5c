"""The report of a failed test, and the time limits."""

import json
import shutil
import subprocess
import sys
from pathlib import Path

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


def run(folder, text):
    (folder / "tests").mkdir()
    shutil.copy(TESTS / "conftest.py", folder / "tests")
    (folder / "tests/test_it.py").write_text(text)
    command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "-p", "pytest_timeout", "--assert=plain"]
    command += ["-o", f"pythonpath='{TESTS}'"]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)


def test_the_times_tell_a_setup_that_computes_from_a_call_that_waits_and_fails(tmp_path):
    assert "1 failed" in run(tmp_path, TIMED).stdout
    rows = [json.loads(line) for line in (tmp_path / "build/tests/pytest.times").read_text().splitlines()]
    assert [row["phase"] for row in rows] == ["collect", "setup", "call", "teardown"]
    _, setup, call, _ = rows
    assert call["name"] == "tests/test_it.py::test_waits"
    assert min(setup["own"], setup["machine"], call["waiting"]) > 2 * call["own"]


def test_errors_have_their_lines_and_a_test_that_hangs_is_torn_down(tmp_path):
    done = run(tmp_path, FAILING)
    assert "NAME IS IN USE" in done.stdout
    assert "Timeout (>600.0s)" in done.stdout
    assert float((tmp_path / "seconds for the teardown").read_text()) > 500
