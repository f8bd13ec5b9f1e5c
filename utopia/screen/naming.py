"""Name the application in suggested commands. In a set, a plain `utopia rollback` would mean another one. Pure."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Iterator

_READ_A_FILE = ("deploy", "plan", "preview", "run", "validate")
_OF_AN_APPLICATION = ("config", "data", "exec", "job", "logs", "releases", "remove", "restart", "rollback", "rules")
_NAMES = "|".join((*_READ_A_FILE, *_OF_AN_APPLICATION, "calls", "promote", "scale", "secret", "status", "why"))
_COMMAND = re.compile(rf"(?:^ *|: +|`)utopia ({_NAMES})\b.*?(?=  | < | -- |[`,;]|$)")


def named(step: str, file: str, app: str) -> str:
    """Return a next step with `-f FILE` or `-a TEAM/NAME` in its commands."""

    def with_option(found: re.Match[str]) -> str:
        if re.search(r" (-a|--all)\b", found[0]):
            return found[0]
        return f"{found[0]} -f {shlex.quote(file)}" if found[1] in _READ_A_FILE or not app else f"{found[0]} -a {app}"

    step = _COMMAND.sub(with_option, re.sub(r"(?<![\w./])utopia\.yaml", lambda _: file, step))
    return _for_preview(step, app)


def _for_preview(step: str, app: str) -> str:
    """Replace `utopia deploy`, which would make the branch live."""
    from utopia.definition.previews import name_in  # its package would slow down every start

    return step.replace("utopia deploy", f"utopia preview {name_in(app)}") if name_in(app) else step


def as_chosen(lines: Iterable[str], app: str, env: str) -> Iterator[str]:
    """Repeat the user's -a and -e in the commands after `next:` and `undo:`."""

    def with_options(found: re.Match[str]) -> str:
        words = found[0]
        if app and found[1] not in _READ_A_FILE and not re.search(r" (-a|--all)\b", words):
            words += f" -a {shlex.quote(app)}"
        if env and found[1] != "run" and " -e " not in words:
            words += f" -e {shlex.quote(env)}"
        return words

    is_step = False
    for line in lines:
        is_step = line.startswith(("next: ", "undo: ")) or (is_step and line.startswith(" "))
        yield _for_preview(_COMMAND.sub(with_options, line), app) if is_step else line
