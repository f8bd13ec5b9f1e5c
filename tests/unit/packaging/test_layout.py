"""The package has everything that its programs import."""

import subprocess
import sys

from builder import package


def test_the_data_server_starts_without_the_checkout(tmp_path):
    package.lay_out(tmp_path)
    program = tmp_path / package.HOME / "libexec/agent-data"
    subprocess.run([sys.executable, "-I", "-S", program, "--help"], check=True, stdout=subprocess.DEVNULL)
