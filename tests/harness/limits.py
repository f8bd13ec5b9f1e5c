"""Stretch the tests' time limits on a slow machine: UTOPIA_TEST_SLOWNESS=3 makes them three times as long.

The product's own limits stay. With the default of 1, nothing is replaced.
"""

from __future__ import annotations

import asyncio
import functools
import http.client
import inspect
import math
import os
import queue
import socket
import subprocess
import sys
import threading
import urllib.request
from collections.abc import Callable
from concurrent import futures
from pathlib import Path
from typing import Any

VARIABLE = "UTOPIA_TEST_SLOWNESS"
SHORTEST = 5  # seconds. A shorter timeout of a library call is a pause, or is meant to run out
_OWN_TIME = ("simulation", "stand_ins")  # virtual time, and imitated delays
_CALLS = {
    subprocess: ("run", "call", "check_call", "check_output"),
    subprocess.Popen: ("wait", "communicate"),
    asyncio: ("timeout", "wait", "wait_for"),
    threading.Event: ("wait",),
    threading.Thread: ("join",),
    threading.Barrier: ("__init__", "wait"),
    futures.Future: ("result", "exception"),
    queue.Queue: ("get",),
    socket: ("create_connection",),
    socket.socket: ("settimeout",),
    http.client.HTTPConnection: ("__init__",),
    http.client.HTTPSConnection: ("__init__",),
    urllib.request: ("urlopen",),
    urllib.request.OpenerDirector: ("open",),
}
_POSITIONS = {"timeout": 0, "settimeout": 1}  # their signatures have no parameter `timeout`


def factor(text: str) -> float:
    """Return the variable's value, or exit."""
    try:
        value = float(text or 1)
    except ValueError:
        value = math.nan
    if not 1 <= value <= 1000:
        sys.exit(f"{VARIABLE} is {text!r}: set it to a number from 1 to 1000, such as 2.5, or unset it")
    return value


FACTOR = factor(os.environ.get(VARIABLE, ""))


def stretched(seconds: float) -> float:
    """Return a time limit for this machine. Use it for a deadline that you compute yourself."""
    return seconds * FACTOR


def stretch_library_calls(tests: Path) -> None:
    """Stretch each timeout that code in this folder passes directly to the standard library."""
    if FACTOR != 1:
        for owner, names in _CALLS.items():
            for name in names:
                setattr(owner, name, _patient(getattr(owner, name), tests))


def _patient(function: Callable[..., Any], tests: Path) -> Callable[..., Any]:
    position = _POSITIONS.get(function.__name__)
    if position is None and "timeout" in (names := inspect.getfullargspec(function).args):
        position = names.index("timeout")
    ours, others = f"{tests}/", tuple(f"{tests / folder}/" for folder in _OWN_TIME)

    def longer(value: Any) -> Any:
        return stretched(value) if isinstance(value, int | float) and value >= SHORTEST else value

    @functools.wraps(function)
    def call(*args: Any, **named: Any) -> Any:
        caller = sys._getframe(1).f_code.co_filename
        if caller.startswith(ours) and not caller.startswith(others):
            args = tuple(longer(value) if index == position else value for index, value in enumerate(args))
            if "timeout" in named:
                named["timeout"] = longer(named["timeout"])
        return function(*args, **named)

    return call
