"""The copy of a service's files: private, exact, and never of a program."""

from __future__ import annotations

import os
import random
import re
import stat
import time

import pytest

from bootstrap.base import paths


@pytest.fixture
def copies(load, tmp_path):
    """Return the module, for a service that has just started."""

    def show(_name):
        return {"ActiveState": "active", "ExecMainStartTimestampMonotonic": str(int(time.monotonic() * 1e6))}

    module = load("_modules/last_ready", salt={"units.show": show})
    module.FOLDER = tmp_path / "last-ready"
    return module


def write(path, content, mode=0o600, when=1000):
    path.unlink(missing_ok=True)
    path.write_bytes(content)
    path.chmod(mode)
    os.utime(path, (when, when))


def state(paths):
    return [(path.read_bytes(), path.stat().st_mode) if path.exists() else None for path in paths]


@pytest.mark.parametrize("seed", range(10))
def test_any_change_is_undone_exactly(copies, tmp_path, seed):
    chance, paths = random.Random(seed), [tmp_path / f"file-{number}" for number in range(5)]

    def scramble(when):
        for path in chance.sample(paths, 4):
            write(path, chance.randbytes(chance.randrange(3)), chance.choice([0o600, 0o644, 0o755]), when)
        chance.choice(paths).unlink(missing_ok=True)

    scramble(1000)
    before = state(paths)
    copies.watch("web", list(map(str, paths)), "web")
    copies.keep("web")
    scramble(2000)
    restored = copies.restore("web", lambda: True)
    assert state(paths) == before
    assert {os.stat(path).st_mtime for path in restored if os.path.exists(path)} <= {1000}  # noqa: PTH110, PTH116
    assert copies.differing("web") == []


def test_a_certificate_comes_back_with_its_key_and_only_root_reads_the_copy(copies, tmp_path):
    pair = [tmp_path / "node.crt", tmp_path / "node.key"]
    for path in pair:
        write(path, b"old")
    copies.watch("web", [str(pair[0])], "web")
    copies.keep("web")
    for path in pair:
        write(path, b"new")
    assert copies.restore("web", lambda: True) == list(map(str, pair))
    assert {stat.S_IMODE(path.stat().st_mode) for path in (copies.FOLDER, *copies.FOLDER.iterdir())} == {0o700, 0o600}


def test_neither_the_ca_nor_an_artifact_is_copied(copies):
    copies.watch("registry", ["/etc/utopia/ca.crt", "/var/cache/utopia/artifacts/base.tar", "/etc/own"], "registry")
    assert copies.watched("registry")["files"] == ["/etc/own"]


def test_a_program_never_goes_back(copies, tmp_path):
    stamps = ["/var/lib/dpkg/info/haproxy.list", "/opt/utopia/services/part-web", "/var/lib/utopia/marathon-release"]
    stamps.append("/usr/lib/utopia/zookeeper/3.9.7-f5f5f5f5/.whole")
    unit, options = tmp_path / "index.service", tmp_path / "jvm.options"
    write(unit, b"[Service]\nExecStart=/opt/index-8.1/bin/index\n")
    write(options, b"-Xmx1g")
    copies.watch("index", [*stamps, str(unit), str(options)], "index")
    assert set(copies.watched("index")["files"]) == {str(unit), str(options)}
    copies.keep("index")
    write(unit, b"[Service]\nExecStart=/opt/index-8.2/bin/index\n")
    write(options, b"-Xmx1")
    assert copies.restore("index", lambda: True) == [str(options)]
    assert b"8.2" in unit.read_bytes()


@pytest.mark.parametrize(("jars", "goes_back"), [("3.9.7", True), ("3.9.8", False)])
def test_the_unit_of_zookeeper_goes_back_only_with_the_same_jars(copies, tmp_path, jars, goes_back):
    unit, template = tmp_path / "zookeeper.service", (paths.SALT / "zookeeper/files/zookeeper.service").read_text()
    write(unit, old := template.replace("{{ jars }}", "/usr/lib/utopia/zookeeper/3.9.7").encode())
    copies.watch("zookeeper", [str(unit)], "zookeeper")
    copies.keep("zookeeper")
    write(unit, new := template.replace("{{ jars }}", f"/usr/lib/utopia/zookeeper/{jars}").encode() + b"Nice=5\n")
    assert copies.restore("zookeeper", lambda: True) == ([str(unit)] if goes_back else [])
    assert unit.read_bytes() == (old if goes_back else new)


def test_a_folder_in_the_place_of_a_file_harms_neither_itself_nor_the_copy(copies, tmp_path):
    write(path := tmp_path / "config.json", b"good")
    copies.watch("web", [str(path)], "web")
    copies.keep("web")
    path.unlink()
    path.mkdir()
    copies.keep("web")
    assert copies.restore("web", lambda: True) == []
    path.rmdir()
    copies.restore("web", lambda: True)
    assert path.read_bytes() == b"good"


def test_the_key_of_an_earlier_boot_never_comes_back(copies):
    copies.watch("haproxy", ["/run/utopia-access-log", "/etc/own"], "haproxy")
    assert copies.watched("haproxy")["files"] == ["/etc/own"]


def test_states_that_remove_a_service_name_the_files_with_its_secrets(copies, tmp_path):
    (tmp_path / "password").write_text("secret")
    copies.watch("shop", [str(tmp_path / "password")], "probe")
    copies.keep("shop")
    written = {path.suffix for path in copies.FOLDER.iterdir()}
    texts = {path: path.read_text() for kind in ("sls", "jinja", "py") for path in paths.SALT.rglob(f"*.{kind}")}
    named = {path: set(re.findall(r"last-ready/[^.\n\"]*(\.[\w*]+)?", text)) for path, text in texts.items()}
    assert any(named.values())
    assert {path: ends for path, ends in named.items() if ends not in (set(), written, {".*"})} == {}
