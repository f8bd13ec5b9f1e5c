"""The sandbox of each service, with the score that systemd gives it, as salt/README.md has it."""

from __future__ import annotations

import os
import re
import subprocess
import tempfile
from pathlib import Path

from harness.golden_files import GOLDEN, content

from bootstrap.base import paths

DOCUMENT = paths.SALT / "README.md"
TABLE = re.compile(
    r"(<!-- made by tests/states/test_sandboxes.py [^\n]*systemd (\d+):[^\n]*-->\n)(.*?)(<!-- end -->)", re.DOTALL
)
WITHOUT = {"mesos-agent", "mesos-tasks", "utopia-hosts", "utopia-firewall", "container-names", "bamboo-reload"}
WITHOUT |= {"utopia-hosts-late", "utopia-firewall-shut"}


def units() -> dict[str, Path]:
    """Return the rendered units of all components by name."""
    return {path.stem: path for path in sorted((GOLDEN / "nodes").glob("*/etc/systemd/system/*.service"))}


def score(unit: Path) -> str:
    with tempfile.TemporaryDirectory() as folder:
        (file := Path(folder, unit.name)).write_text(content(unit.read_text()))
        command = ["systemd-analyze", "security", "--offline=true", "--no-pager", str(file)]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
    found = re.search(r"Overall exposure level for \S+: ([0-9.]+)", done.stdout)
    assert found, done.stderr
    return found[1]


def test_every_service_is_in_a_sandbox_unless_it_cannot_bear_one() -> None:
    assert {name for name, path in units().items() if "salt/sandbox.jinja" not in content(path.read_text())} == WITHOUT


def test_the_document_has_the_score_of_each_unit() -> None:
    text = DOCUMENT.read_text()
    found = TABLE.search(text)
    assert found
    if os.environ.get("UPDATE_DOCS"):
        rows = "".join(f"| {name} | {score(path)} |\n" for name, path in units().items())
        DOCUMENT.write_text(text[: found.start(3)] + f"| service | score |\n|---|---|\n{rows}" + text[found.end(3) :])
        return
    documented = dict(re.findall(r"^\| (\S+) \| ([0-9.]+) \|$", found[3], re.MULTILINE))
    assert documented.keys() == units().keys()
    version = subprocess.run(["systemd-analyze", "--version"], capture_output=True, text=True, check=True).stdout
    if version.split()[1] == found[2]:  # other versions count differently
        assert documented == {name: score(path) for name, path in units().items()}
