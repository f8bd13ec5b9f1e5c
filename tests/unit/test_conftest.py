"""The report of a failed test."""

import subprocess
import sys
from pathlib import Path

FAILING = """
import pytest
from bootstrap.base.errors import MachinesError

@pytest.fixture
def machine():
    raise MachinesError("docker run failed", lines=["name is in use".upper()])

def test_it(machine): ...
"""


def test_it_has_the_lines_of_an_operators_error(tmp_path):
    (tmp_path / "conftest.py").write_text((Path(__file__).parent.parent / "conftest.py").read_text())
    (tmp_path / "test_failing.py").write_text(FAILING)
    done = subprocess.run([sys.executable, "-m", "pytest"], cwd=tmp_path, capture_output=True, text=True, check=False)
    assert "NAME IS IN USE" in done.stdout
