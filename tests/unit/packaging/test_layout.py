"""The package has everything that its programs import."""

import re
import subprocess
import sys

from builder import package


def test_the_data_server_starts_without_the_checkout(tmp_path):
    package.lay_out(tmp_path)
    program = tmp_path / package.HOME / "libexec/agent-data"
    subprocess.run([sys.executable, "-I", "-S", program, "--help"], check=True, stdout=subprocess.DEVNULL)


def test_a_running_executor_cannot_load_a_module_of_the_next_release():
    late = re.compile(r"^ +(from (\.|utopia)\S* import|import utopia)", re.MULTILINE)
    assert not [path.name for path in (package.HERE / "python").rglob("*.py") if late.search(path.read_text())]
