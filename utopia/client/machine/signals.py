"""Handle the signals that would leave containers on this machine."""

from __future__ import annotations

import signal
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def hangup_interrupts() -> Iterator[None]:
    """Treat a closed terminal like Ctrl-C, so that no container stays. `nohup` keeps its effect."""
    if sys.platform == "win32" or signal.getsignal(signal.SIGHUP) != signal.SIG_DFL:
        yield
    else:

        def interrupt(number: int, _frame: object) -> None:
            signal.signal(number, signal.SIG_IGN)  # both the shell and the kernel send it
            raise KeyboardInterrupt

        signal.signal(signal.SIGHUP, interrupt)
        try:
            yield
        finally:
            signal.signal(signal.SIGHUP, signal.SIG_DFL)


@contextmanager
def uninterrupted() -> Iterator[None]:
    """Ignore Ctrl-C in the block, so that a second one does not stop the removal."""
    numbers = (signal.SIGINT, signal.SIGTERM) if threading.current_thread() is threading.main_thread() else ()
    before = {number: signal.signal(number, signal.SIG_IGN) for number in numbers}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)
