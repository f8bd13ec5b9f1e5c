import json
import subprocess
import sys

CHECK = """
import subprocess

def test_environment():
    inherited = subprocess.run(["env"], capture_output=True, text=True, check=True).stdout.splitlines()
    assert "PATH=/usr/bin:/bin" in inherited
    assert not [line for line in inherited if line.startswith("PYTEST_")]
"""


def test_no_check_changes_the_environment_from_which_other_threads_start_programs(tmp_path):
    (tmp_path / "test_check.py").write_text(CHECK)
    done = subprocess.run(
        [sys.executable, "-m", "bootstrap.contracts.runner"],
        input=json.dumps(["-p", "no:cacheprovider", f"--rootdir={tmp_path}", str(tmp_path)]),
        env={"PATH": "/usr/bin:/bin"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert "1 passed" in done.stdout
