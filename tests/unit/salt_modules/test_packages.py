"""The repair after an interrupted installation, with the real dpkg and apt in a folder of their own."""

import hashlib
import os
import subprocess
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import pytest

from bootstrap.base import paths

PROGRAM = str(paths.SALT / "base/files/finish-packages")
FOLDERS = (
    *("var/lib/dpkg/updates", "var/lib/dpkg/info", "var/lib/apt/lists/partial", "var/cache/apt/archives/partial"),
    *("var/log/apt", "etc/apt/apt.conf.d", "etc/apt/preferences.d", "var/cache/utopia/artifacts", "source"),
)
# A package's script kills dpkg once, if the test has created the file.
SCRIPT = """#!/bin/sh
name=$DPKG_ROOT/$DPKG_MAINTSCRIPT_PACKAGE.$DPKG_MAINTSCRIPT_NAME
if [ -e "$name.kill" ]; then rm "$name.kill"; kill -KILL $PPID; fi
[ ! -e "$name.fail" ]
"""


class Machine:
    def __init__(self, root, port, load):
        self.root, self._load = root, load
        for folder in FOLDERS:
            (root / folder).mkdir(parents=True)
        (root / "var/lib/dpkg/status").touch()
        (root / "etc/apt/sources.list").write_text(f"deb [trusted=yes] http://127.0.0.1:{port}/ ./\n")
        options = f'Dpkg::Options:: "--log={root}/log"; Dpkg::Use-Pty 0; Acquire::http::Proxy DIRECT;'
        (root / "apt.conf").write_text(f'Dir "{root}"; APT::Sandbox::User root; {options}')
        (root / ".dpkg.cfg").write_text(f"log {root}/log\nforce-unsafe-io\n")
        self._variables = {
            **{"PATH": f"{os.environ['PATH']}:/usr/sbin:/sbin", "HOME": str(root), "APT_CONFIG": f"{root}/apt.conf"},
            **{"DPKG_ROOT": str(root), "DPKG_FORCE": "not-root,script-chrootless"},
        }

    def run(self, words):
        done = subprocess.run(words, env=self._variables, capture_output=True, text=True, check=False)
        return {"retcode": done.returncode, "stdout": done.stdout.strip(), "stderr": done.stderr}

    def build(self, name, folder="source", depends=""):
        """Return the archive of a package. Those in `source` are in apt's source."""
        tree, archive = self.root / "build" / name, self.root / folder / f"{name}_1.deb"
        control = f"Package: {name}\nVersion: 1\nArchitecture: all\nMaintainer: tests\nDescription: none\n{depends}"
        (tree / "DEBIAN").mkdir(parents=True)
        (tree / "DEBIAN/control").write_text(control)
        (tree / name).write_text("whole")
        for script in ("preinst", "postinst"):
            (tree / "DEBIAN" / script).write_text(SCRIPT)
            (tree / "DEBIAN" / script).chmod(0o755)
        subprocess.run(["dpkg-deb", "-Znone", "--build", tree, archive], check=True, capture_output=True)
        if folder == "source":
            index = self.root / "source/Packages"
            with index.open("a") as file:
                digest, size = _measure(archive)
                file.write(f"{control}Filename: {archive.name}\nSize: {size}\nSHA256: {digest}\n\n")
            listed = "Date: Mon, 01 Jan 2024 00:00:00 UTC\nSHA256:\n {} {} Packages\n".format(*_measure(index))
            index.with_name("Release").write_text(listed)
        return archive

    def interrupt(self, archive, script):
        (self.root / f"{archive.name.partition('_')[0]}.{script}.kill").touch()
        assert self.run(["dpkg", "--install", archive])["retcode"] < 0

    def finish(self, *, test=False):
        return self._load("_states/packages", salt={"cmd.run_all": self.run}, test=test).finished(PROGRAM)

    def install(self, name):
        return self.run(["apt-get", "--yes", "install", name])["retcode"] == 0

    def installed(self):
        lines = self.run(["dpkg-query", "--show", "--showformat=${db:Status-Abbrev}${Package}\n"])["stdout"]
        return {line[3:] for line in lines.splitlines() if line.startswith("ii ")}


def _measure(file):
    return hashlib.sha256(file.read_bytes()).hexdigest(), file.stat().st_size


@pytest.fixture
def machine(tmp_path, load):
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path / "source")) as web:
        Thread(target=web.serve_forever, args=[0.01], daemon=True).start()
        yield Machine(tmp_path, web.server_port, load)
        web.shutdown()


@pytest.mark.parametrize("script", ["preinst", "postinst"])
def test_an_interrupted_package_is_installed_with_its_dependencies(machine, script):
    library = machine.build("library")
    if script == "postinst":
        machine.run(["dpkg", "--install", library])
    machine.interrupt(machine.build("program", depends="Depends: library\n"), script)
    assert not machine.install("library")
    assert machine.finish(test=True)["result"] is None
    assert "program" not in machine.installed()

    assert "dpkg was interrupted" in machine.finish()["changes"]["repaired"]
    assert machine.installed() == {"library", "program"}
    assert (machine.finish()["changes"], machine.finish(test=True)["result"]) == ({}, True)


@pytest.mark.parametrize("is_whole", [True, False])
def test_a_package_from_our_archive_does_not_block_apt(machine, is_whole):
    archive = machine.build("utopia-mesos", "var/cache/utopia/artifacts")
    machine.interrupt(archive, "preinst")
    if not is_whole:
        archive.write_bytes(b"")
    assert machine.finish()["changes"]
    assert machine.run(["apt-get", "check"])["retcode"] == 0
    assert ("utopia-mesos" in machine.installed()) == is_whole


@pytest.mark.parametrize(("kind", "content"), [("Packages", b""), ("Packages", b"\0" * 4096), ("Release", b"")])
def test_a_truncated_list_is_fetched_again(machine, kind, content):
    machine.build("program")
    machine.run(["apt-get", "update"])
    assert not machine.finish()["changes"]
    next(machine.root.glob(f"var/lib/apt/lists/*_{kind}")).write_bytes(content)
    assert f"{kind} is truncated" in machine.finish()["changes"]["repaired"]
    assert machine.run(["apt-get", "update"])["retcode"] == 0
    assert machine.install("program")


def test_a_package_that_cannot_be_configured_stops_no_run(machine):
    archive = machine.build("owners")
    machine.interrupt(archive, "postinst")
    (machine.root / "owners.postinst.fail").touch()
    first, second = machine.finish(), machine.finish()
    assert first["result"] is True
    assert "dpkg was interrupted" in first["warnings"][0]
    assert (second["result"], second["changes"], "warnings" in second) == (True, {}, False)
