"""The package has everything that its programs import."""

import re
import subprocess
import sys

from builder import package


def test_the_data_server_starts_without_the_checkout(tmp_path):
    package.lay_out(tmp_path)
    program = tmp_path / package.HOME / "libexec/agent-data"
    subprocess.run([sys.executable, "-I", "-S", program, "--help"], check=True, stdout=subprocess.DEVNULL)


def test_a_running_executor_cannot_load_a_module_of_the_next_release(tmp_path):
    package.lay_out(tmp_path)
    late = re.compile(r"^ +(from (\.|utopia|services)\S* import|import (utopia|services))", re.MULTILINE)
    assert not [path.name for path in tmp_path.rglob("*.py") if late.search(path.read_text())]


def test_an_executor_of_0_5_0_still_removes_its_container(tmp_path):
    package.lay_out(tmp_path)
    program, log = tmp_path / package.HOME / "python/utopia_mesos/docker_log.py", tmp_path / "log"
    subprocess.run([sys.executable, "-IS", program, log, "touch", tmp_path / "removed"], check=True)
    assert (tmp_path / "removed").exists()
