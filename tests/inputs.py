"""Which files the result of a part depends on.

Every file counts for every part, except tests and pages. Those count for the parts that collect or read them.
"""

from __future__ import annotations

import fnmatch
import hashlib
import json
import os
import re
import subprocess
from collections.abc import Collection
from pathlib import Path

import parts
from reads import EVERYTHING, PAGES

from bootstrap.artifacts.builders import manual_files

# What targets read outside pytest. Any other target without pytest, such as `lint`, depends on everything.
OUTSIDE_PYTEST = {"site": [PAGES], "basic-programs": [], "programs": [], "machines": [], "guest-disks": []}
_TEST = re.compile(r"tests/(.+/)?test_[^/]*\.py")
# Other folders, such as salt/ and examples/, go to nodes and into images with their READMEs.
_PAGE = re.compile(
    r"[^/]+\.md|docs/.+\.md|(bootstrap|services|utopia|tests/(bench|releases|simulation))/(.+/)?README\.md"
)


def read_by(part: str, recorded: Path) -> list[str]:
    """Return the patterns of what a part has read. `recorded`: the file of `reads.watch`."""
    if not recorded.exists():
        return OUTSIDE_PYTEST.get(part, [EVERYTHING])
    return sorted({*os.fsdecode(recorded.read_bytes()).splitlines(), *OUTSIDE_PYTEST.get(part, [])})


class Snapshot:
    """The present state of all files that git does not ignore, and of options that could deselect tests."""

    def __init__(self, checkout: Path) -> None:
        listed = subprocess.check_output(["git", "ls-files", "-zco", "--exclude-standard"], cwd=checkout)
        self._options = os.environ.get("PYTEST_ADDOPTS", "")
        self._files: dict[str, tuple[bool, str]] = {}
        self._tests: dict[str, set[str]] = {}  # with their suites
        for name in sorted(set(os.fsdecode(listed).split("\0"))):
            if (file := checkout / name).is_file():
                content = file.read_bytes()
                self._files[name] = os.access(file, os.X_OK), hashlib.sha256(content).hexdigest()
                if _TEST.fullmatch(name):
                    self._tests[name] = parts.suites_in(content)
        served = {str(file.relative_to(checkout)) for file in manual_files(checkout / "docs")}  # by the console
        self._pages = set(filter(_PAGE.fullmatch, self._files)) - served

    def fingerprint(self, part: str, patterns: Collection[str]) -> str:
        """Return a hash of the inputs of a part that has read the files with these patterns."""
        optional = {*self._tests, *self._pages}
        own = {
            name
            for name, suites in self._tests.items()
            if part in parts.PARTS and parts.collects(part, name.removeprefix("tests/"), suites)
        }
        read = optional.intersection(patterns)
        read.update(name for pattern in set(patterns) - optional for name in fnmatch.filter(optional, pattern))
        # No one reports that a test looked for a file. A part that reads the tests of others may also read a new one.
        names = optional if read - own - self._pages else self._pages
        unread = optional - own - read
        contents = {name: state for name, state in self._files.items() if name not in unread}
        return hashlib.sha256(json.dumps([self._options, sorted(names), contents]).encode()).hexdigest()
