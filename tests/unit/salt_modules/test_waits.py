"""Test the report of a run's current step, with real locks and processes."""

import contextlib
import os
import shutil
import subprocess
import sys
from types import SimpleNamespace

import pytest

HOLD = (
    "import fcntl, sys; f = open(sys.argv[1], 'w'); fcntl.lockf(f, fcntl.LOCK_EX); print(flush=True); sys.stdin.read()"
)
PACKAGE = {"state": "pkg", "__id__": "install java", "name": "install java"}
SCRIPT = "set -e; curl -u me:secret x | sh"


@pytest.fixture
def waits(load, tmp_path):
    module = load("_modules/waits", salt={"saltutil.find_job": lambda pid: pid and {"pid": pid}})
    module.FOLDER, module.APT_LOCKS = tmp_path / "waits", (tmp_path / "missing", tmp_path / "lock")
    return module


def during(waits, low, pid=None):
    """Return the report while a state runs, in this process or in another."""

    def call(_low):
        (waits.FOLDER / str(os.getpid())).rename(waits.FOLDER / str(pid or os.getpid()))
        return waits.of(pid or os.getpid())

    run = SimpleNamespace(call=call)
    with waits.recorded():
        waits.follow(run)
        return run.call(low)


@contextlib.contextmanager
def running(*command):
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        yield process.pid


@pytest.mark.parametrize(
    ("low", "text"),
    [
        (PACKAGE, "install java"),
        ({"state": "file", "name": "/x/a.deb", "source": "https://me:secret@admin/a"}, "downloading a.deb"),
        ({"state": "file", "__id__": "configure a", "source": "salt://a"}, "configure a"),
        ({"state": "once", "__id__": "unpack a", "name": SCRIPT}, "unpack a"),
        ({"state": "cmd", "__id__": SCRIPT, "name": SCRIPT, "__sls__": "own"}, "running a command of own"),
    ],
)
def test_a_step_has_no_script_and_no_url(waits, low, text):
    assert during(waits, low) == text
    assert not list(waits.FOLDER.iterdir())


def test_only_another_holder_of_a_needed_lock_is_named(waits):
    with running(sys.executable, "-c", HOLD, waits.APT_LOCKS[1]) as holder, running("sh", "-c", "echo; read x") as run:
        text = during(waits, PACKAGE, run)
        assert text.startswith("waiting for apt's lock, held by python")
        assert text.endswith(f"(process {holder}): install java")
        assert during(waits, {"state": "user", "__id__": "create a user"}, run) == "create a user"
        assert during(waits, PACKAGE) == "install java"  # the holder is a child of this process


def test_a_download_of_apt(waits, tmp_path):
    (tmp_path / "http").symlink_to(shutil.which("sh"))
    with running(tmp_path / "http", "-c", "echo; read x"):
        assert during(waits, PACKAGE) == "downloading with apt: install java"


def test_a_run_works_without_its_notes(waits, tmp_path):
    waits.FOLDER = tmp_path / "no" / "such"
    with waits.recorded():
        waits.note("lost")
        assert waits.of(os.getpid()) == "applying states"
    assert waits.of(0) == ""
