"""Verify servers outside the platform: with the system's authorities, and with one that operators have added."""

from __future__ import annotations

import functools
import ssl


@functools.lru_cache(maxsize=64)  # reading the system's authorities is slow
def trusting(ca: str) -> ssl.SSLContext:
    """Return a context for clients. `ca`: PEM, or an empty text."""
    context = ssl.create_default_context()
    if ca:
        context.load_verify_locations(cadata=ca)
    return context
