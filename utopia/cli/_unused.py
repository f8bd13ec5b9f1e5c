"""Find options that have no effect. Scripts may contain them, so they cause a warning and no error."""

from __future__ import annotations

import argparse
from collections.abc import Iterator

_OF_LOGIN = ("user", "password_stdin", "token_stdin", "ca")
_NEVER = {"login": ("app", "file"), "admin": ("app", "file"), "completion": ("env", "app", "file")}
_READ_THE_FILE = ("init", "validate", "run", "plan", "deploy")  # the others need only the name in it
_REPLACES: dict[str, dict[str, tuple[str, ...]]] = {  # command -> option -> those that it overrules
    "deploy": {"plan": ("tag", "build", "overwrite", "file"), "detach": ("timeout", "verdict")},
    "login": {"list": ("url", "env", *_OF_LOGIN), "url": ("env",), "token_stdin": ("user", "password_stdin")},
    "run": {"build": ("tag",)},
    "init": {"source": ("context",)},
    "status": {"app": ("all",), "all": ("file",)},
}
_SPELLINGS = {"url": "a URL", "source": "--from"}


def options(parser: argparse.ArgumentParser, args: argparse.Namespace) -> Iterator[str]:
    """Yield one sentence for each option without an effect."""
    command = parser.prog.split()[-1]
    given = {name for name, value in vars(args).items() if value != parser.get_default(name)}
    reasons = dict.fromkeys(_NEVER.get(command, ()), f"on `{parser.prog}`")
    if "app" in given and command not in _READ_THE_FILE:
        reasons.setdefault("file", "with --app")
    for stronger, weaker in _REPLACES.get(command, {}).items():
        if stronger in given:
            reasons = dict.fromkeys(weaker, f"with {_spelled(stronger)}") | reasons
    for name in sorted(given & reasons.keys()):
        yield f"{_spelled(name)} has no effect {reasons[name]}"


def _spelled(name: str) -> str:
    return _SPELLINGS.get(name, f"--{name.replace('_', '-')}")
