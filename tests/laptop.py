"""An operator's computer as a container: Python, SSH, and a user without root."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

import pip
from bare_hosts import USER, BareHosts

from bootstrap.drivers.docker_cli import attempt, docker

NAME = "laptop"
HOME = f"/home/{USER}"
KEY = f"{HOME}/key"
_PACKAGE = f"{HOME}/venv/lib/python3*/site-packages/bootstrap"
# Only these programs are on the PATH of commands. Every Unix has the last two.
_PROGRAMS = "ssh sh rm"
_STRIP = f"""\
set -eu
rm -r /usr/bin/apt* /usr/bin/dpkg* /usr/bin/sudo* /etc/apt /etc/os-release /usr/lib/os-release
for name in cc gcc g++ docker mvn node npm mmdebstrap gpg restic; do if command -v $name; then exit 1; fi; done
mkdir /opt/bin /opt/start
for name in {_PROGRAMS}; do ln -s "$(command -v $name)" /opt/bin/; done
"""


class Laptop:
    """A computer in the network of bare hosts. In place of the company's DNS, it knows `names` at `edge`."""

    def __init__(self, hosts: BareHosts, address: str, edge: str, names: Iterable[str]) -> None:
        known = (f"--add-host={name}:{edge}" for name in names)
        self._container = hosts.add_computer(NAME, address, "--security-opt=no-new-privileges", *known)
        self.installed: list[str] = []  # the snapshot before the first use
        hosts.give_sources(NAME)
        hosts.run(NAME, _STRIP)
        self.write(KEY, hosts.key.read_bytes())

    def install(self, wheel: Path) -> None:
        """Install our wheel with the locked versions. Debian's Python has no pip to start with, so it gets ours."""
        docker("cp", str(Path(pip.__file__).parent), f"{self._container}:/opt/start/")
        self.write(wheel.name, wheel.read_bytes())
        install = "venv/bin/python /opt/start/pip install --no-compile --no-cache-dir --no-deps"
        lock = f"{_PACKAGE}/_shipped/packaging/controller/requirements.lock"
        self.shell(f"python3 -m venv --without-pip venv; {install} {wheel.name}; {install} -r {lock}")
        self.installed = self.snapshot()

    def run(self, *words: str, folder: str = "site", **variables: str) -> str:
        """Return the output of a program that must succeed. By default, pip has no index to download from."""
        given = {"PATH": f"{HOME}/venv/bin:/opt/bin", "PIP_NO_INDEX": "1", **variables}
        return self._execute(words, f"--workdir={HOME}/{folder}", *(f"--env={n}={v}" for n, v in given.items()))

    def shell(self, script: str, stdin: bytes = b"") -> str:
        """Run a script in the user's home, with all of Debian's small tools."""
        return self._execute(("sh", "-euc", script), f"--workdir={HOME}", stdin=stdin)

    def write(self, path: str, content: str | bytes) -> None:
        """Write a private file of the user."""
        data = content.encode() if isinstance(content, str) else content
        self.shell(f"umask 077; mkdir -p $(dirname {path}); cat >{path}", data)

    def snapshot(self) -> list[str]:
        """Return each file of `bootstrap` with the time of its last change, without Python's bytecode."""
        listed = self.shell(f"find {_PACKAGE} -name __pycache__ -prune -o ! -type d -printf '%p %T@\\n' -o -print")
        return sorted(listed.splitlines())

    def _execute(self, words: tuple[str, ...], *options: str, stdin: bytes = b"") -> str:
        done = attempt("exec", "-i", f"--user={USER}", *options, self._container, *words, stdin=stdin, timeout=1800)
        assert done.ok, f"{words}: exit {done.status}\n{done.out[-6000:]}\n{done.err[-6000:]}"
        return done.out
