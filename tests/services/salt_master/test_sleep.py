"""The program that lets Salt sleep, beside a real Salt. A stand-in for systemctl records what it would stop."""

import fcntl
import os
import shutil
import subprocess

import pytest
import yaml
from harness import salt_venv
from harness.free_ports import free_port
from harness.waiting import eventually
from real_servers.salt_master import NODE, running

from bootstrap.salt import files, sleep

pytestmark = [pytest.mark.services, pytest.mark.skipif(os.geteuid() != 0, reason="our master runs as root")]

STOPS = ["stop salt-api salt-minion", "stop salt-master", "reset-failed salt-api salt-minion salt-master"]
STAYS = ["start --no-block salt-awake"]


@pytest.fixture(scope="module")
def root(tmp_path_factory):
    return tmp_path_factory.mktemp("s")


@pytest.fixture(scope="module")
def api(root):
    programs = {"systemctl": f'echo "$*" >>{root}/calls', "pgrep": f'{shutil.which("pgrep")} "$@" | grep -F {root}/'}
    own = {f"/sleep/{name}": (f"#!/bin/sh\n{text}\n".encode(), 0o755) for name, text in programs.items()}
    with running(root, own) as made:
        yield made


@pytest.fixture
def run(root, api):
    """Return a function that runs an action, and returns its calls of systemctl. Our own event stream is ignored."""
    port = yaml.safe_load((root / "etc/salt/master").read_text())["publish_port"]

    def action(name, *, recent="0", publish=port, **variables):
        text = (root / sleep.PROGRAM[1:]).read_text().replace(files.BIN, f"{salt_venv.ensure()}/bin")
        for folder in ("/run/", "/etc/salt/", "/var/cache/"):
            text = text.replace(folder, f"{root}{folder}")
        text = text.replace("4505", str(publish)).replace("15 seconds", f"{recent} seconds")
        given = {"API_PORT": str(free_port()), "EXIT_CODE": "exited", "EXIT_STATUS": "0", **variables}
        given |= {"PATH": f"{root}/sleep:{os.environ['PATH']}", "SALT_CONFIG_DIR": f"{root}/etc/salt"}
        (root / "calls").write_text("")
        command = ["sh", "-c", text, "sleep", name]
        done = subprocess.run(command, env=os.environ | given, capture_output=True, text=True, check=False)
        assert (done.returncode, done.stderr) == (0, "")
        return (root / "calls").read_text().splitlines()

    eventually(lambda: action("stop") == STOPS, 30, "an idle Salt")
    return action


def test_the_start_ends_with_an_answer_of_the_minion(run):
    assert run("start")[-1] == "start --no-block salt-minion"
    assert run("stop", recent="60") == STAYS, "its ping was a job"


def test_the_watch_ends_when_the_last_use_is_old(root, run):
    (root / "run/utopia").mkdir(exist_ok=True)
    (used := root / "run/utopia/salt-used").touch()
    os.utime(used, (0, 0))
    assert run("watch") == []


def test_an_interrupted_watch_stops_nothing(run):
    assert run("stop", EXIT_CODE="killed", EXIT_STATUS="TERM") == []


def test_a_client_keeps_it_awake(run, api):
    assert run("stop", API_PORT=api.url.rpartition(":")[2]) == STAYS


def test_a_job_without_a_client_keeps_it_awake(root, run, api):
    os.mkfifo(pipe := root / "pipe")
    api.forward([{"client": "local_async", "tgt": NODE, "fun": "cmd.run", "arg": [f"cat {pipe}"]}])
    with pipe.open("w"):  # returns when the job reads
        assert run("stop") == STAYS


def test_a_run_of_bootstrap_keeps_it_awake(root, run):
    (root / "run/utopia-lock").mkdir()
    with (root / "run/utopia-lock/lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert run("stop") == STAYS
    assert run("stop") == STOPS


def test_the_operators_schedule_keeps_it_awake(root, run):
    (own := root / "etc/salt/minion.d/own.conf").write_text("schedule: {ping: {function: test.ping, days: 1}}\n")
    calls = run("stop")
    own.unlink()
    assert calls == STAYS


def test_a_minion_without_a_connection_keeps_it_awake(run):
    assert run("stop", publish=free_port()) == STAYS
