"""Warn of the parts of a command line that are ignored. Refuse it only where ignoring them could cost data."""

from __future__ import annotations

import argparse
from collections.abc import Callable, Iterator, Mapping, Sequence

from bootstrap.base.errors import UsageError

# An unset variable in a script gives an empty value. For these options, that means "none", without a warning.
MAY_BE_EMPTY = frozenset({"--skip", "--restart-anyway", "--accept-switch", "--login-file", "--host-key", "--ca"})
# Without a value, these would remove all machines, and take a backup instead of checking one.
_NEVER_EMPTY = frozenset({("destroy", "--node"), ("backup", "--verify")})
_LISTS = "--list restores nothing"

# Command, option, when it has no effect, and why.
_RULES: tuple[tuple[str, str, Callable[[argparse.Namespace], object], str], ...] = (
    ("destroy", "--node", lambda args: args.state, "--state removes the keys and secrets of all nodes"),
)
# The same for warnings: scripts with these keep working.
_HARMLESS: tuple[tuple[str, str, Callable[[argparse.Namespace], object], str], ...] = (
    ("artifacts", "--to", lambda args: args.action not in ("mirror", "tools"), "only mirror and tools write there"),
    (
        "artifacts",
        "--key",
        lambda args: args.action != "import" and not (args.action == "verify" and "/" in "".join(args.names)),
        "only import and the verification of a mirror check a signature",
    ),
    ("env", "--env", lambda args: args.action == "promote" and args.env not in args.names, "promote takes two names"),
    ("init", "--env", lambda args: args.env != args.name, "NAME is the new environment"),
    ("restore", "--index", lambda args: args.list, _LISTS),
    ("restore", "--overwrite", lambda args: args.list, _LISTS),
    ("node", "--accept-downtime", lambda args: args.action == "resume", "resume stops nothing"),
    (
        "recovery",
        "--plan",
        lambda args: not (args.anew or args.store) and args.end_newer is None,
        "it is for --store, --anew and --end-newer",
    ),
    ("role", "--env", lambda _args: True, "a role is for all environments of the folder"),
    ("ssh", "--json", lambda _args: True, "the output is that of the remote command"),
)


def check(args: argparse.Namespace, given: Mapping[argparse.Action, Sequence[str]]) -> list[str]:
    """Return warnings, or raise UsageError with all mistakes. `given`: each value of each option, as it was typed."""
    options = {action.option_strings[-1] for action in given}
    mistakes, warnings = (
        [
            f"{option} has no effect here: {why}"
            for command, option, applies, why in rules
            if command == args.command and option in options and applies(args)
        ]
        for rules in (_RULES, _HARMLESS)
    )
    for is_mistake, text in _values(args, given):
        (mistakes if is_mistake else warnings).append(text)
    if mistakes:
        step = f"bootstrap {args.command} --help"
        raise UsageError(f"{mistakes[0]}; nothing was done", lines=mistakes[1:], next_step=step)
    return warnings


def _values(args: argparse.Namespace, given: Mapping[argparse.Action, Sequence[str]]) -> Iterator[tuple[bool, str]]:
    for action, values in given.items():
        option = action.option_strings[-1]
        counted = values if isinstance(getattr(args, action.dest), list) else values[-1:]
        if args.command != "init" and option not in MAY_BE_EMPTY and not all(each.strip(", ") for each in counted):
            yield (args.command, option) in _NEVER_EMPTY, f"the value of {option} is empty"
        if set(values) != set(counted):
            yield False, f"{option} takes one value, but has {len(values)}; the last counts"
