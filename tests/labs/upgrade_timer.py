"""Run the command of the unit in examples/timer, with its variables replaced as systemd does it."""

import os
import re
import shlex
import subprocess
from pathlib import Path

from bootstrap.base import paths

FOLDER = paths.CHECKOUT / "examples/timer"
INSTALLED = "/usr/local/bin/"


def start(programs: Path, **changed: str) -> subprocess.Popen[str]:
    """Start it in a process group of its own. `programs` has `bootstrap`. `changed`: variables of the unit."""
    unit = (FOLDER / "utopia-upgrade.service").read_text()
    values = dict(shlex.split(line)[0].split("=", 1) for line in re.findall(r"^Environment=(.*)", unit, re.M)) | changed
    [line] = re.findall(r"^ExecStart=(.*)", unit, re.M)
    words = []
    for word in line.split():
        if word.startswith("$"):
            words += [values[word[2:-1]]] if word[1] == "{" else values[word[1:]].split()
        else:
            words.append(word.replace(INSTALLED, f"{FOLDER}/"))
    return subprocess.Popen(
        ["env", "--default-signal=INT", f"PATH={programs}:{os.environ['PATH']}", *words],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        start_new_session=True,
    )
