"""Find the values with which an image replaces the defaults in its code: options of the command, and variables."""

from __future__ import annotations

import posixpath
import re
from itertools import takewhile

from utopia.init.frameworks import edits
from utopia.init.frameworks.code import Code, Line


def of_line(code: Code, line: Line) -> dict[str, str]:
    """Return the image's value for each default in a line that declares an option or reads a variable."""
    if re.search(r"(?i)flag|option|argument|\.String\w*\(", line.text):
        texts = [each.removeprefix("f")[1:-1] for each in re.findall(edits.STRING, line.text)]
        # The names of an option come first. Another text with a dash starts the next option.
        spelled = list(takewhile(lambda text: text.startswith("-"), texts))
        names = re.findall(r"(?<![\w-])--?(\w[\w.-]*)", " ".join(spelled)) or texts[:1]
        if value := next(filter(None, map(code.options.get, names)), ""):
            return dict.fromkeys(takewhile(lambda text: not text.startswith("-"), texts[len(spelled) or 1 :]), value)
    return {
        each.default: code.image.variables[each.name]
        for each in code.reads_by_line.get((line.file, line.number), ())
        if each.default and code.image.variables.get(each.name)
    }


def folder(code: Code, line: Line, usual: str) -> str:
    """Return the folder that the image puts in the place of `usual`, which this line names."""
    for default, value in of_line(code, line).items():
        old, new = (posixpath.normpath(posixpath.join(code.image.workdir, each)) for each in (default, value))
        if old == usual:
            return new
        if posixpath.dirname(old) == usual != code.image.workdir:
            return posixpath.dirname(new) if posixpath.splitext(old)[1] else new
    return usual
