"""Run a Molecule scenario, as `make molecule` does. A second run that changes anything fails it."""

import os
import subprocess
import sys

from bootstrap.base import paths
from labs.lab import say


def run_scenario(scenario, machines):
    """Check that the scenario passes and leaves nothing. Return Molecule's output."""
    subprocess.run(["make", ".venv-molecule/ready"], cwd=paths.CHECKOUT, check=True)
    command = [sys.executable, str(paths.CHECKOUT / "molecule" / "run.py"), scenario]
    done = subprocess.run(command, env=os.environ | {"MACHINES": machines}, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{done.stdout}\n{done.stderr[-8000:]}"
    say(done.stdout.strip().splitlines()[-1])
    assert left(f"molecule-{scenario}" if machines == "docker" else f"molecule-{scenario}-{machines}") == []
    return (paths.CHECKOUT / "build" / "molecule" / f"{scenario}.log").read_text()


def left(env):
    """Return an environment's machines and networks, and its folder with keys and secrets."""
    label = f"--filter=label=utopia.env={env}"
    found = []
    for words in (["ps", "--all", "--format={{.Names}}"], ["network", "ls", "--format={{.Name}}"]):
        done = subprocess.run(["docker", *words, label], capture_output=True, text=True, check=True)
        found += done.stdout.split()
    return [*found, *filter(os.path.exists, (paths.state_path(env), paths.cache_dir() / "qemu" / env))]
