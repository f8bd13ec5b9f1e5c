"""Hand variables to `docker run` without arguments, which every user of the host can read.

Most go into an `--env-file`. Its format has no way to write a line break, so the others go into docker's own
environment, and `-e NAME` copies them from there.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

from services.agent.executor.task import TaskError

# Docker reads lines of UTF-8 below 64 KiB, and drops a CR at their end. Its errors would repeat a line.
_LINE = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]*=[^\r\n\ud800-\udfff]*")
_MOST_LINE = 65_000  # bytes


@dataclass(frozen=True, repr=False)
class Variables:
    """Arguments for docker, variables for its environment, and the lines of its `--env-file`."""

    arguments: list[str] = field(default_factory=list)
    environment: dict[str, str] = field(default_factory=dict)
    lines: list[str] = field(default_factory=list)


def divide(variables: Mapping[str, str], *, inside: Collection[str], secret: Collection[str]) -> Variables:
    """Choose the way of each variable. Those of `inside` must stay out of docker's environment. Raise TaskError."""
    made = Variables()
    for name, value in sorted(variables.items()):
        line = f"{name}={value}"
        if "\0" in line:
            raise TaskError(f"The variable {name!r} contains a NUL byte")
        if _LINE.fullmatch(line) and len(line.encode()) <= _MOST_LINE:
            made.lines.append(line)
        elif name not in inside and "=" not in name:
            made.arguments.extend(("-e", name))
            made.environment[name] = value
        elif name not in secret:  # Docker has no third way, and such tasks have always started
            made.arguments.extend(("-e", line))
        else:
            raise TaskError(
                f"The secret variable {name} has several lines or more than {_MOST_LINE} bytes, and its name has a "
                "meaning for docker itself. Give it another name, or make it a file"
            )
    return made
