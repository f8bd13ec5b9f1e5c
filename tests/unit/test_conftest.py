"""The report of a failed test, and the time limits."""

import subprocess
import sys
from pathlib import Path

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


def test_errors_have_their_lines_and_a_test_that_hangs_is_torn_down(tmp_path):
    for name in ("conftest.py", "parts.py"):
        (tmp_path / name).write_text((Path(__file__).parent.parent / name).read_text())
    (tmp_path / "test_failing.py").write_text(FAILING)
    command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "-p", "pytest_timeout", "--assert=plain"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert "NAME IS IN USE" in done.stdout
    assert "Timeout (>600.0s)" in done.stdout
    assert float((tmp_path / "seconds for the teardown").read_text()) > 500
