"""Turn the output of `apt-get --quiet` into progress."""

from __future__ import annotations

import re
from collections.abc import Callable

_STEPS = {  # no step has a URL, which may contain a login
    r"Could not get lock .* held by process (\d+) \((.*?)\)": r"waiting for apt's lock, held by \2 (process \1)",
    r"Could not get lock": "waiting for apt's lock",
    r"^Need to get ([\d.,]+ [kMG]B)": r"downloading \1 of packages",
    r"^(Get|Hit|Ign):\d+ .* InRelease": "downloading the lists of packages",
    r"^(Unpacking|Setting up) ": "installing the packages",
}


def reader(say: Callable[[str], None]) -> Callable[[str], None]:
    """Return a function for each line of apt. It passes each new step to `say`."""
    said = ""

    def read(line: str) -> None:
        nonlocal said
        steps = (found.expand(text) for pattern, text in _STEPS.items() if (found := re.search(pattern, line)))
        if (step := next(steps, said)) != said:
            said = step
            say(step)

    return read
