"""A closed network without a checkout. tests/e2e/hosts/test_laptop.py covers the rest of an installation.

The hosts have no route (tests/labs/bare_hosts.py). So the installed tool creates a mirror,
and the tool from that mirror
sets up the hosts. UTOPIA_E2E_INSTALLED: the third number of their network 172.30.N.0/24.
"""

from __future__ import annotations

import json
import os
import shlex
import zipfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml
from labs.bare_hosts import JUMP, USER, Bare, BareHosts
from labs.installation import Installation, build_wheel, run
from labs.lab import say

from bootstrap.artifacts import tools
from bootstrap.ssh import known_hosts

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

NUMBER = os.environ.get("UTOPIA_E2E_INSTALLED", "47")
NAME, DOMAIN = f"installed-{NUMBER}", "installed.test"
GATE, ADMIN, AGENT = (f"172.30.{NUMBER}.{last}" for last in (5, 10, 11))
# In place of the company's DNS, commands get an /etc/hosts of their own.
WITH_NAMES = ("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"')


@dataclass(frozen=True)
class Closed:
    """The operator's machine in the closed network. `installed`: the state of the installation before its first use."""

    home: Path
    venv: Installation
    installed: dict[Path, int]

    def run(self, program: str, *words: str) -> str:
        env = {
            "UTOPIA_STATE_DIR": str(self.home / "state"),
            "UTOPIA_CACHE_DIR": str(self.home / "cache"),
            "XDG_CONFIG_HOME": str(self.home / "config"),
            "PIP_NO_INDEX": "1",
            "no_proxy": "*",
        }
        return run(*WITH_NAMES, self.home / "hosts", self.venv.bin / program, *words, cwd=self.home / "site", env=env)


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("installed")


@pytest.fixture(scope="module")
def wheel(home: Path) -> Path:
    return build_wheel(home)


@pytest.fixture(scope="module")
def access(home: Path) -> Iterator[list[str]]:
    """Create the hosts. Yield the options of `bootstrap init` for the access to them."""
    hosts = BareHosts(NAME, f"172.30.{NUMBER}.0/24", GATE, home / "keys")
    try:
        hosts.make([Bare("admin-1", ADMIN), Bare("agent-1", AGENT, nested=True)])
        keys = [
            f"--host-key={address}={known_hosts.fingerprint(hosts.host_keys[name]).split()[1]}"
            for name, address in {JUMP: GATE, "admin-1": ADMIN, "agent-1": AGENT}.items()
        ]
        yield [f"--user={USER}", f"--key={hosts.key}", f"--jump={GATE}", *keys]
    finally:
        hosts.remove()


@pytest.fixture(scope="module")
def mirror(home: Path, wheel: Path, access: list[str]) -> Path:
    """Install the wheel with locked versions, and create the topology in an empty folder. Return its mirror."""
    venv = Installation(home / "outside", "--without-pip")
    venv.pip("install", "--no-deps", wheel)
    venv.pip("install", "--no-compile", "-r", venv.shipped / "packaging/controller/requirements.lock")
    installed = venv.snapshot()
    site, env = home / "site", {"UTOPIA_STATE_DIR": str(home / "outside-state")}
    site.mkdir()
    nodes = [f"--admin={ADMIN}", f"--control={ADMIN}", f"--agent={AGENT}", f"--edge={AGENT}"]
    run(venv.bin / "bootstrap", "init", NAME, *nodes, f"--domain={DOMAIN}", "--lab", *access, cwd=site, env=env)
    file = site / NAME / "cluster.yaml"
    topology = yaml.safe_load(file.read_text())
    topology["settings"]["base"] = {"apt_from_admin": True}
    topology["settings"]["elasticsearch"]["java_options"] = ["-XX:TieredStopAtLevel=1"]  # halves the CPU time to start
    file.write_text(yaml.safe_dump(topology, sort_keys=False))
    run(venv.bin / "bootstrap", "artifacts", "mirror", "--env", NAME, "--to", "../mirror", cwd=site, env=env)
    assert venv.snapshot() == installed
    return home / "mirror"


@pytest.fixture(scope="module")
def closed(home: Path, mirror: Path) -> Closed:
    """Install both tools from the mirror, with the command that `bootstrap` prints, and set up the hosts."""
    venv = Installation(home / "inside")
    (home / "hosts").write_text(f"127.0.0.1 localhost\n{AGENT} utopia.{DOMAIN} hello.{DOMAIN}\n")
    pip, *words = shlex.split(tools.install_command(Path("tools")))
    run(venv.bin / pip, "--isolated", *words, cwd=mirror)
    machine = Closed(home, venv, venv.snapshot())
    imported = json.loads(machine.run("bootstrap", "artifacts", "import", str(mirror), "--env", NAME, "--json"))
    assert imported["remarks"] == []
    phases = json.loads(machine.run("bootstrap", "cluster", "--env", NAME, "--json"))["phases"]
    say("installed: " + ", ".join(f"{phase['name']} {phase['seconds']:.0f}" for phase in phases))
    assert {"smoke", "verify"} <= {phase["name"] for phase in phases}
    return machine


def test_the_mirror_has_the_tool_that_created_it(wheel: Path, mirror: Path) -> None:
    def content(archive: zipfile.ZipFile, member: zipfile.ZipInfo) -> object:
        # RECORD follows the order of packing.
        listing = member.filename.endswith(".dist-info/RECORD")
        return sorted(archive.read(member).splitlines()) if listing else member.CRC

    def members(path: Path) -> dict[str, tuple[object, int]]:
        with zipfile.ZipFile(path) as archive:
            return {each.filename: (content(archive, each), each.external_attr) for each in archive.infolist()}

    assert members(mirror / "tools" / wheel.name) == members(wheel)


def test_the_tool_from_the_mirror_sets_up_the_hosts_and_stays_unchanged(closed: Closed) -> None:
    assert closed.venv.snapshot() == closed.installed
