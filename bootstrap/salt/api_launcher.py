"""Start salt-api on the admin node, with a workaround for CPython issue 148594. Runs in Salt's own Python.

On Debian 13, a write to a closed connection leaves an error in OpenSSL's queue of that thread. From then on, the thread
drops each request that it has to wait for. Each run closes its event stream, so all threads would soon be affected.
"""

from __future__ import annotations

import ctypes
import importlib
import ssl
import sys
from collections.abc import Callable
from typing import Any


def clear_errors_before_io() -> None:
    """Empty the thread's queue before each read and write, as OpenSSL's manual demands."""
    # The library that Python uses. A built-in module has no file; None then means the program itself.
    clear = ctypes.CDLL(getattr(sys.modules["_ssl"], "__file__", None)).ERR_clear_error

    def clearing(method: Callable[..., Any]) -> Callable[..., Any]:
        def call(*args: Any, **options: Any) -> Any:
            clear()
            return method(*args, **options)

        return call

    for name in ("read", "send"):  # recv, recv_into and sendall call these
        setattr(ssl.SSLSocket, name, clearing(getattr(ssl.SSLSocket, name)))


if __name__ == "__main__":
    clear_errors_before_io()
    sys.exit(importlib.import_module("salt.scripts").salt_api())
