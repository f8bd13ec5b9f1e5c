"""Run the ConsoleLab of a checkout in a process of that checkout's Python."""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from against_release.rounds import Side

_PROGRAM = """
import json, sys
from pathlib import Path
from labs.console_lab import HOST, ConsoleLab
from utopia.cli.shared.context import environments
folder = Path(sys.argv[1])
with ConsoleLab(folder, consoles=1, **json.loads(sys.argv[2])) as lab:
    ca = (folder / "tls").read_text().partition("-----BEGIN PRIVATE")[0]
    url = f"https://{HOST}:{lab.consoles[0].port}"
    environments.save(environments.Environment("local", url, lab.client()._token, "dev1", ca=ca))
    print("ready", flush=True)
    sys.stdin.read()
"""


@contextmanager
def running(side: Side, folder: Path, **settings: object) -> Iterator[Path]:
    """Yield the folder with the login of a developer of the team shop. `settings`: of the console."""
    folder.mkdir()
    env = os.environ | {"PYTHONPATH": f"{side.root}:{side.root}/tests", "XDG_CONFIG_HOME": str(folder)}
    command = [str(side.programs / "python"), "-c", _PROGRAM, str(folder), json.dumps(settings)]
    with subprocess.Popen(command, cwd=side.root, env=env, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as lab:
        if not (lab.stdout and lab.stdout.readline()):
            raise RuntimeError(f"the platform of {side.name} has not started; its error is above")
        yield folder
