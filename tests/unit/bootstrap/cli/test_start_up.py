"""Commands that connect to nothing do not load the libraries of SSH and Salt, which take half of their time."""

import os
import subprocess
import sys

import pytest

PROGRAM = "import sys; from bootstrap import cli; status = cli.main(); print(*sys.modules); sys.exit(status)"


@pytest.mark.parametrize("command", ["vagrant", "rotate --list", "plan"])
def test_an_offline_command_loads_no_client(command, tmp_path):
    words = [sys.executable, "-c", PROGRAM, *command.split(), "--env", "vagrant"]
    loaded = subprocess.check_output(words, env=os.environ | {"UTOPIA_STATE_DIR": str(tmp_path)}, text=True)
    assert {"paramiko", "pepper"} & set(loaded.split()) == set()
