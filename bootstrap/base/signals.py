"""Make sure that a signal is handled while the main thread waits.

Python runs a handler only when the main thread runs. A signal does not wake that thread if it comes just before a wait,
or reaches another thread. A stopped run would then go on until the wait ends.
"""

from __future__ import annotations

import os
import signal
import threading
import time

_WAKE = signal.SIGURG  # ignored by default, so it is harmless at the exit
_TRIES = 30  # one a second: this signal can come just before the wait too


def wake_main_thread() -> None:
    """From now on, interrupt the main thread's wait after each signal. Python resumes it unless a handler raises."""
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    signal.signal(_WAKE, lambda *_: None)
    signal.set_wakeup_fd(writer, warn_on_full_buffer=False)
    threading.Thread(target=_wake, args=(reader, threading.get_ident()), name="signals", daemon=True).start()


def _wake(reader: int, main: int) -> None:
    while numbers := os.read(reader, 4096):
        if set(numbers) != {_WAKE}:
            for _ in range(_TRIES):
                time.sleep(1)
                signal.pthread_kill(main, _WAKE)
