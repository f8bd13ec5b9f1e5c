"""A signal ends a command, also if it does not wake the main thread."""

import subprocess
import sys

import pytest

from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus

PROGRAM = """
import signal, sys, threading, time
from bootstrap import cli
from bootstrap.cli import plan

def send(gate):
    gate.acquire()
    signal.pthread_kill(threading.get_ident(), signal.SIG{name})

def run(args, report):
    sys.setswitchinterval(600)  # the sender runs only once this thread waits
    gate = threading.Lock()
    gate.acquire()
    threading.Thread(target=send, args=(gate,)).start()
    gate.release()
    {wait}

plan.run = run
cli.main()
"""


@pytest.mark.parametrize(
    ("name", "wait"), [("HUP", "threading.Event().wait()"), ("TERM", "time.sleep(600)"), ("INT", "signal.pause()")]
)
def test_a_signal_that_reaches_another_thread_ends_the_command(name, wait):
    command = ["env", "--default-signal=INT,HUP", sys.executable, "-c", PROGRAM.format(name=name, wait=wait), "plan"]
    done = subprocess.run(command, cwd=paths.CHECKOUT, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == ExitStatus.INTERRUPTED, done.stderr
