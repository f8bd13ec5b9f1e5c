"""Name each line that writes a file, unless its path seems to be kept or temporary. A trial sends no user's request."""

from __future__ import annotations

import posixpath
import re
from bisect import bisect_left
from itertools import islice

from utopia.init.frameworks import tables
from utopia.init.frameworks.code import Code, Line
from utopia.init.frameworks.proposal import Proposal
from utopia_lib.model import names

_ARGUMENT = r"(?:[^,()]|\((?:[^()]|\([^()]*\))*\))*"
_MODE = r"""(?:mode *= *)?["'](?:[wax][bt]?\+?|rb?\+)b?["']"""
_WRITES = (  # one group has the path
    rf"\b(?:(?:write|append)File(?:Sync)?|createWriteStream|\w+\.WriteFile|os\.Create|shelve\.open|to_csv(?=\([^)]))"
    rf"\(({_ARGUMENT})"
    rf"|\b(?:open|OpenFile)\(({_ARGUMENT}), *(?:{_MODE}|.*O_(?:CREATE|WRONLY|RDWR))"
    rf"|\b(?:os\.(?:[rR]ename|replace)|fs\.(?:rename|renameSync))\({_ARGUMENT},({_ARGUMENT})"
    rf"|^(.*)\.(?:write_(?:text|bytes)\(|open\({_MODE})"
)
_PASSING = re.compile(r"(?i)(?<![a-z])(logs?|te?mp(file|dir)?|cache|pid|swagger|openapi|devnull)(?![a-z])|/dev/")
_STEPS, _MOST_LINES, _MOST_VALUES = 3, 200, 5
_Assigned = dict[tuple[str, str], list[Line]]  # by file and name; the file "" stands for all


def add(code: Code, proposal: Proposal) -> None:
    """Warn once. Call it after all steps that add to `data`."""
    if not (writes := list(islice(code.lines(_WRITES), _MOST_LINES))):
        return
    found, assigned = proposal.result(), _assigned(code)
    said = " ".join([*found.notes, *re.findall(r"ln -s .*", code.dockerfile), *(each.why for each in found.changes)])
    places = [*proposal.folders, *re.findall(r"(?<!\w)/[\w./-]*\w", said)]
    variables = {**code.options, **code.image.variables, **proposal.settings.get("config", {})}
    known = {*map(posixpath.basename, places), *(name for name, value in variables.items() if proposal.keeps(value))}
    lines = []
    for line in writes:
        path = _spelled_out(line, assigned)
        words = re.findall(r"""(?<=["'`/])[\w.-]+|\b[A-Z_]+\b""", path)
        is_settled = _PASSING.search(path) or known.intersection(words) or f"{line.file}:" in said
        if not (is_settled or "management/commands/" in line.file or tables.is_script(code, line.file)):
            lines.append(str(line))
    if lines:
        proposal.danger(
            f"the code writes files at {names.some(lines)}; each restart DELETES those outside `data`. "
            "If they matter, let it write to a folder of its own, and name that in `data`"
        )


def _assigned(code: Code) -> _Assigned:
    found: _Assigned = {}
    for line in code.lines(r"""\b(\w+)["'\]]*(?:: *\w+)? *:?=(?![=>]) *(.*)"""):
        for file in ("", line.file):
            found.setdefault((file, line.match[1]), []).append(line)
    return found


def _spelled_out(line: Line, assigned: _Assigned) -> str:
    """Return the expression of the path, with the values of its names. The nearest assignment above it wins."""
    texts = ["".join(filter(None, line.match.groups()))]
    for _ in range(_STEPS):
        values = []
        for name in dict.fromkeys(re.findall(r"""\b(?<!["'/])\w+\b(?![.(])|\b[A-Z_]+\b""", texts[-1])):
            every, own = assigned.get(("", name), []), assigned.get((line.file, name), [])
            above = own[: bisect_left(own, line.number, key=lambda each: each.number)]
            values += [each.match[2] for each in above[-1:] or (every[:_MOST_VALUES] if not name.islower() else ())]
        texts.append(" ".join(values))
    return " ".join(texts)
