"""Explain the error of a console that lacks a key of the request for a restore."""

from __future__ import annotations

from collections.abc import Container, Iterator
from contextlib import contextmanager
from http import HTTPStatus

from utopia.base.errors import Exit, UsageError, UtopiaError
from utopia.client.console.client import Console

_BEFORE_0_3 = ("0.1.0", "0.2.0")  # the console of 0.2.0 calls itself 0.1.0
_BEFORE_0_5 = (*_BEFORE_0_3, "0.3.0", "0.4.0")
_KEYS = (("backup", _BEFORE_0_3, "data"), ("of", _BEFORE_0_5, "into a new database"), ("at", _BEFORE_0_5, "with --at"))


@contextmanager
def known_to(console: Console, request: Container[str]) -> Iterator[None]:
    """Raise UsageError if the console rejects the request, and its version lacks one of the keys."""
    try:
        yield
    except UtopiaError as error:
        if (error.http, error.status) != (HTTPStatus.BAD_REQUEST, Exit.USAGE):
            raise
        version = console.get("/v1/about")["version"]
        for key, versions, aim in _KEYS:
            if key in request and version in versions:
                what = f"this console is too old to restore {aim}; nothing was changed"
                raise UsageError(what, "ask an operator to upgrade the platform") from error
        raise
