"""Record which tests and pages a run of pytest reads, as patterns of paths in the checkout.

Python reports each file that this process opens or imports, and each program that it starts. A pytest below it
records for itself. Other programs count as reading all that their arguments name. Add to PROGRAMS if one reads more.
"""

from __future__ import annotations

import glob
import os
import re
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

VARIABLE = "UTOPIA_TEST_READS"  # the file in which run.py expects the patterns
EVERYTHING, PAGES = "*", "*.md"
PROGRAMS = {
    r"\bgit\b.* (ls-files|grep)\b|\b(ruff|mypy|yamllint)\b": EVERYTHING,
    r"\bartifacts (mirror|tools)\b|\bmake\b.* (wheels|docs|site)\b|\bmkdocs\b": PAGES,  # our wheel contains the pages
    r"-m (reference|build)\b|\breleases[./](probes|replay|record)": PAGES,
}
_COMPILED = re.compile(r"__pycache__/([^./]+)\.[^/]*$")
_TEST_OR_PAGE = re.compile(r"\btest_[^/]*\.py$|\.md$")
_WORD = re.compile(r"""[^\s'"=:,;()<>|&]+""")


def of_file(checkout: Path, path: str) -> Iterator[str]:
    """Yield the pattern for an opened file, if it is a test or page. An import may open only the compiled file."""
    source = _COMPILED.sub(r"\1.py", path)
    if _TEST_OR_PAGE.search(source) and (file := Path(os.path.realpath(source))).is_relative_to(checkout):
        yield glob.escape(str(file.relative_to(checkout)))


def of_program(checkout: Path, words: Sequence[str], folder: str | None) -> Iterator[str]:
    """Yield the patterns for a command. `folder`: the working folder, if the caller chose one."""
    command = " ".join(words)
    yield from (pattern for program, pattern in PROGRAMS.items() if re.search(program, command))
    base = os.path.realpath(folder or "")
    for word in {*words, *_WORD.findall(command)}:
        path = os.path.normpath(Path(base, word))
        if path == str(checkout):
            if word.startswith("/") or (folder and word):  # other dots are for `docker exec`, `tar -C` and the like
                yield EVERYTHING
        elif path.startswith(f"{checkout}/"):
            name = path.removeprefix(f"{checkout}/")
            if _WORD.fullmatch(name) and _TEST_OR_PAGE.search(name):
                yield name
            elif ("/" in word or name in ("docs", "tests")) and os.path.isdir(path):  # noqa: PTH112 - any length
                yield f"{name}/*"
            elif name.startswith(("docs/", "tests/")) and "*" in name and _WORD.fullmatch(name):
                yield name


def watch(checkout: Path, file: str) -> None:
    """Add to `file` what this process reads from now on."""
    seen: set[str] = set()
    open_file = open  # tests replace it
    with open_file(file, "a") as patterns:
        patterns.write(f"{EVERYTHING}\n" if sys.pycache_prefix else "")  # then imports open files elsewhere

    def hook(event: str, args: tuple[Any, ...]) -> None:
        if event == "open" and not isinstance(args[0], int):
            found = of_file(checkout, os.fsdecode(args[0]))
        elif event == "subprocess.Popen":
            found = of_program(checkout, [*map(os.fsdecode, args[1])], args[2] and os.fsdecode(args[2]))
        elif event == "os.system":
            found = of_program(checkout, [os.fsdecode(args[0])], None)
        else:
            return
        try:
            new = set(found) - seen
        except (OSError, ValueError):  # a deleted working folder, or no valid path: that must not fail the test
            new = {EVERYTHING} - seen
        if new:
            seen.update(new)
            with open_file(file, "ab") as patterns:
                patterns.write(b"".join(os.fsencode(pattern) + b"\n" for pattern in new))

    sys.addaudithook(hook)
