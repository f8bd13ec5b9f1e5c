"""Remove the tools that a build has installed on the admin node, so that it keeps no compiler, Maven or Node.js."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager

from bootstrap.artifacts import builders, fetching
from bootstrap.base import engine
from bootstrap.base.errors import EngineError
from bootstrap.base.events import READY
from bootstrap.base.process import Progress, run

TOOLS = {*fetching.CLIENTS, *(name for each in builders.BUILDERS.values() for name in each.programs.values())}
_SECONDS = 300
# A package that others only recommend or suggest is not needed.
_TRIAL = (
    *("apt-get", "--simulate", "--no-install-recommends", "--no-upgrade", "--autoremove"),
    *(f"--option=APT::AutoRemove::{kind}Important=false" for kind in ("Recommends", "Suggests")),
)


@contextmanager
def removed_afterwards(of_roles: Collection[str], progress: Progress, warn: Callable[[str], None]) -> Iterator[None]:
    """Remove the tools that the block installs, also after a failure. `of_roles`: the packages of the node's roles."""
    before = _installed()
    try:
        yield
    finally:
        new = _installed() - before
        try:
            if new & TOOLS:
                progress("tools", "removing them")
                engine.purge(_needless(new, of_roles))
                progress("tools", READY)
        except EngineError as error:
            tools, why = " ".join(sorted(new & TOOLS)), " ".join(error.lines[-1:])
            warn(f"the build tools stay: {why}. Correct that, and run `sudo apt-get autopurge {tools}` there")


def _needless(new: set[str], of_roles: Collection[str]) -> list[str]:
    """Return the new packages that nothing else needs, once the roles have theirs."""
    wanted = sorted(set(of_roles).intersection(_output("apt-cache", "pkgnames").split()))
    _output("apt-mark", "auto", *sorted(new & TOOLS))
    if kept := sorted(new.intersection(wanted)):  # such as Java, which the owner's `apt autoremove` would take
        _output("apt-mark", "manual", *kept)
    return sorted(new.intersection(re.findall(r"(?m)^(?:Remv|Purg) ([^\s:]+)", _output(*_TRIAL, "install", *wanted))))


def _installed() -> set[str]:
    listed = _output("dpkg-query", "--show", "--showformat=${db:Status-Status} ${Package}\\n")
    return set(re.findall(r"(?m)^(?!not-installed|config-files)\S+ (\S+)$", listed))


def _output(*command: str) -> str:
    done = run(command, timeout=_SECONDS)
    if not done.ok:
        raise EngineError(f"{command[0]} failed", lines=done.tail(), next_step="correct that, and run this again")
    return done.out
