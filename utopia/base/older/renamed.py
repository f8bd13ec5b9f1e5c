"""Let programs keep using the former name of a parameter."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from typing import Any, TypeVar, cast

F = TypeVar("F", bound=Callable[..., Any])


def parameter(old: str, new: str) -> Callable[[F], F]:
    """Decorate a function whose parameter `new` was called `old`."""

    def decorate(function: F) -> F:
        @wraps(function)
        def either(*args: Any, **keywords: Any) -> Any:
            former = {new: keywords.pop(old)} if old in keywords else {}
            return function(*args, **former, **keywords)

        vars(either)["former_names"] = {old: new}
        return cast("F", either)

    return decorate
