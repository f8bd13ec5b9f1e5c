"""Let a pure rule use answers that its snapshot may still lack. Changes and watches share this."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable
from typing import Any, cast

from services.console.rollout.snapshot import Answers, Request, T


class UnansweredError(Exception):
    """The rule needs an answer that the snapshot lacks. It runs again from its start, with a snapshot that has it."""


class Asking:
    """Collects the requests of a rule that have no answer yet."""

    def __init__(self, answers: Answers) -> None:
        self._answers = answers
        self.requests: list[Request[Any]] = []

    def get(self, request: Request[T]) -> T:
        """Return the answer to a request, or raise its refusal."""
        for asked, answer in self._answers:
            if asked == request:
                if isinstance(answer, Exception):
                    raise answer
                return cast(T, answer)
        self.requests.append(request)
        raise UnansweredError

    def do(self, *requests: Request[Any]) -> None:
        """Add effects whose results do not matter. Raise the refusal of one that was tried."""
        for request in requests:
            if any(asked == request for asked, _ in self._answers):
                self.get(request)
            elif request not in self.requests:
                self.requests.append(request)


async def in_order(requests: Iterable[Request[Any]], answer: Callable[[Request[Any]], Awaitable[Any]]) -> Answers:
    """Carry out requests up to the first refusal, and return their answers."""
    answers = []
    for request in requests:
        answers.append((request, found := await answer(request)))
        if isinstance(found, Exception):
            break
    return tuple(answers)
