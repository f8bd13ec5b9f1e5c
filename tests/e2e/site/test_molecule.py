"""A site tests its role and its formula with Molecule and pytest. It has the installed package, and no checkout."""

from __future__ import annotations

import os
import re
import subprocess
import sysconfig
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
import yaml
from labs.installation import Installation, build_wheel, run
from labs.lab import say

from bootstrap.base import paths

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

ROLE = "greeter"
ENV = f"molecule-{ROLE}"
STATES = "formulas/token/init.sls"
FILES = {
    STATES: "/etc/token:\n  file.managed:\n    - contents_pillar: token:value\n    - mode: '0600'\n",
    "pillar/token.sls": "token: {value: 'secret://given-token'}\n",
    "formulas/test_token.py": '''
def test_token(host, secrets):
    """It has the token"""
    is_right = host.file("/etc/token").content_string.strip() == secrets.value("given-token")
    assert is_right, "it differs"
''',
}


@dataclass(frozen=True)
class Site:
    folder: Path
    venv: Installation

    def run(self, *words: str) -> str:
        path = os.pathsep.join((str(self.venv.bin), str(paths.CHECKOUT / ".venv-molecule/bin"), os.environ["PATH"]))
        env = {"PATH": path, "NO_COLOR": "1", "MACHINES": "", "ANSIBLE_HOME": str(self.folder.parent / "ansible")}
        return run(*words, cwd=self.folder, env=env)


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    subprocess.run(["make", ".venv-molecule/ready"], cwd=paths.CHECKOUT, check=True)
    venv = Installation(tmp_path / "venv", "--without-pip")
    (venv.packages / "dependencies.pth").write_text(sysconfig.get_path("purelib"))
    venv.pip("install", "--no-index", "--no-deps", "--ignore-installed", build_wheel(tmp_path))
    site = Site(tmp_path / "site", venv)
    for name, text in FILES.items():
        (site.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (site.folder / name).write_text(text)
    site.run("bootstrap", "role", ROLE)
    # One machine of the image that other tests use too.
    file = site.folder / ENV / "cluster.yaml"
    topology = yaml.safe_load(file.read_text()) | {"formulas": {"token": {"secrets": ["given-token"]}}}
    topology["nodes"]["admin-1"]["roles"] += topology["nodes"].pop("node-1")["roles"]
    topology["driver"]["image_of"] = "local"
    file.write_text(yaml.safe_dump(topology))
    yield site
    site.run("bootstrap", "destroy", "--env", ENV, "--state")


def test_a_scenario_passes_and_finds_a_wrong_node_and_a_restless_state(site: Site) -> None:
    installed = site.venv.snapshot()
    assert Path(site.run("bootstrap", "scenario", "--playbooks").strip()).is_relative_to(site.venv.shipped)
    output = site.run("molecule", "test", "-s", ROLE, "--destroy", "never")
    say("; ".join(re.findall(rf"{ROLE}: \d+ .* s", output)))
    first, second = map(int, re.findall(rf"{ROLE}: (\d+) changes in ", output))
    assert (first > 0, second) == (True, 0)
    assert re.search(rf"{ROLE}: \d+ checks passed", output)
    assert site.venv.snapshot() == installed
    assert "2 passed" in site.run("python", "-Pm", "pytest", "--utopia-env", ENV)

    site.run("bootstrap", "ssh", "--env", ENV, "admin-1", "--", "truncate", "--size=0", "/etc/token")
    with pytest.raises(AssertionError, match=r"admin-1: It has the token \(formula.token\): it differs"):
        site.run("bootstrap", "verify", "--env", ENV, "--role", ROLE, "--role", "formula.token", "--junit", "out.xml")
    suites = ET.parse(site.folder / "out.xml").getroot()
    assert {suite.get("name"): suite.get("failures") for suite in suites} == {ROLE: "0", "formula.token": "1"}

    with pytest.raises(AssertionError, match=r"admin-1: It has the token \(formula.token\): it differs"):
        site.run("molecule", "verify", "-s", ROLE)

    (site.folder / STATES).write_text(FILES[STATES] + "date:\n  cmd.run: []\n")
    (site.folder / "roles" / ROLE / "test_broken.py").write_text("def test_x(:\n")
    with pytest.raises(AssertionError, match=r"test_broken.py: line 1: SyntaxError"):
        site.run("bootstrap", "cluster", "--env", ENV)
    with pytest.raises(AssertionError, match="Idempotence test failed") as failed:
        site.run("molecule", "idempotence", "-s", ROLE)
    assert set(re.findall(r"admin-1: changed (.+) \(", str(failed.value))) == {"2. token: date"}

    site.run("molecule", "destroy", "-s", ROLE)
    assert site.run("docker", "ps", "--all", "--quiet", f"--filter=label=utopia.env={ENV}") == ""
    assert not paths.state_path(ENV).exists()
