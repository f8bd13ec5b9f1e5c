"""Start slow checks in threads before the first check. Each is reported at its usual place, with its own exception.

pytest visits such a check twice: first to get its fixtures and start it, then to wait for its end.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable, Generator, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from itertools import pairwise
from typing import TypeVar

import pytest
from _pytest.runner import runtestprotocol  # as in all plugins that run an item again

from bootstrap.health import net

_AT_ONCE = 8
_Check = TypeVar("_Check", bound=Callable[..., None])


def early(check: _Check) -> _Check:
    """Decorate a check that may run beside all others, and whose time limits suit busy nodes.

    It must not have `@settles`. Its fixtures must not wait, and must stay usable until the session ends.
    """
    vars(check)["is_early"] = True
    return check


class SideBySide:
    """The plugin. Without it, all checks run in turn."""

    def __init__(self) -> None:
        self._pool = ThreadPoolExecutor(_AT_ONCE, "check")
        self._started: dict[pytest.Function, Future[None]] = {}
        self._is_starting = False
        self._may_repeat = True

    @pytest.hookimpl(wrapper=True)
    def pytest_runtestloop(self, session: pytest.Session) -> Generator[None, object, object]:
        """Start the early checks. One whose fixtures fail is left to its turn."""
        runs = not (session.testsfailed or session.config.option.collectonly)
        items = [item for item in session.items if runs and hasattr(getattr(item, "obj", None), "is_early")]
        try:
            self._is_starting = True
            for item, following in pairwise([*items, *session.items[:1]]):
                if item is not following:
                    runtestprotocol(item, log=False, nextitem=following)
            self._is_starting = False
            return (yield)
        finally:
            self._pool.shutdown(cancel_futures=True)

    @pytest.hookimpl(tryfirst=True)
    def pytest_pyfunc_call(self, pyfuncitem: pytest.Function) -> bool | None:
        """Start a check, or wait for a started one. Leave any other to pytest."""
        if self._is_starting:
            self._started[pyfuncitem] = self._pool.submit(_call, pyfuncitem.obj, dict(pyfuncitem.funcargs))
        elif pyfuncitem in self._started:
            self._finish(pyfuncitem)
        else:
            return None
        return True

    def _finish(self, item: pytest.Function) -> None:
        """Wait for a started check. If it timed out or was cut off, run it again in its turn.

        The log index yields the CPU to other work, so on a small host our own first checks can starve it.
        It then answers late, or closes the connection without an answer.
        """
        try:
            self._started.pop(item).result()
        except net.UnansweredError as error:
            if not self._may_repeat or str(error) not in map(net.words, (TimeoutError(), ConnectionResetError())):
                raise
            self._may_repeat = False  # stays so after a second failure, or each hung node would add a timeout
            _call(item.obj, item.funcargs)
            self._may_repeat = True


def _call(check: Callable[..., None], fixtures: Mapping[str, object]) -> None:
    check(**{name: fixtures[name] for name in inspect.signature(check).parameters})
