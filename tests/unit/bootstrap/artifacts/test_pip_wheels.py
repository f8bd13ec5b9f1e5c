"""Fetch locked wheels from an index on loopback, with the real pip."""

import functools
import hashlib
import http.server
import os
import threading

import pytest

from bootstrap.artifacts import wheelhouse

OLD, NEW, OTHER = (
    f"native_tool-2-{tags}.whl"
    for tags in (
        "cp311-cp311-manylinux_2_17_x86_64.manylinux2014_x86_64",
        "cp313-cp313-manylinux_2_28_x86_64",
        "cp313-cp313-win_amd64",
    )
)
PURE = "native_tool-2-py3-none-any.whl"


def digest(name):
    return hashlib.sha256(name.encode()).hexdigest()


@pytest.fixture
def index(tmp_path, monkeypatch):
    """Yield the project's folder in the index. The content of each file is its name."""
    project = tmp_path / "index" / "native-tool"
    project.mkdir(parents=True)
    names = (PURE, OLD, NEW, OTHER, NEW.replace("-2-", "-3-"))
    for name in names:
        (project / name).write_text(name)
    (project / "index.html").write_text("".join(f'<a href="{name}#sha256={digest(name)}">x</a>' for name in names))
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=project.parent)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        for name in [name for name in os.environ if name.startswith("PIP_") or name.lower().endswith("_proxy")]:
            monkeypatch.delenv(name)
        monkeypatch.setenv("PIP_CONFIG_FILE", os.devnull)
        monkeypatch.setenv("PIP_NO_CACHE_DIR", "1")
        monkeypatch.setenv("PIP_INDEX_URL", f"http://127.0.0.1:{server.server_port}/")
        yield project
        server.shutdown()


def fetched(tmp_path, *locked, warn=pytest.fail):
    """Return the files, and the projects that are left to pip."""
    (folder := tmp_path / "wheels").mkdir()
    hashes = "".join(f" \\\n    --hash=sha256:{digest(name)}" for name in locked)
    wanted = {"native-tool": f"Native.Tool==2{hashes}", "absent": f"absent==1{hashes}"}
    rest = wheelhouse._fetch_wheels(wanted, folder, ["3.11", "3.13"], warn)
    return {path.name for path in folder.iterdir()}, [*rest]


@pytest.mark.parametrize(
    ("locked", "expected"),
    [
        ((PURE, OLD, NEW, OTHER), ({OLD, NEW}, ["absent"])),
        ((PURE, OLD, OTHER), ({OLD, PURE}, ["absent"])),
        ((OTHER,), (set(), ["native-tool", "absent"])),
    ],
)
def test_each_python_gets_its_best_locked_wheel(index, tmp_path, locked, expected):
    assert fetched(tmp_path, *locked) == expected


def test_a_changed_file_is_left_to_pip(index, tmp_path):
    (index / PURE).write_text("something else")
    assert fetched(tmp_path, PURE) == (set(), ["native-tool", "absent"])


def test_the_operators_no_index_holds(index, tmp_path, monkeypatch):
    monkeypatch.setenv("PIP_NO_INDEX", "1")
    assert fetched(tmp_path, PURE) == (set(), ["native-tool", "absent"])


def test_a_pip_with_other_insides_is_reported(index, tmp_path, monkeypatch):
    (tmp_path / "pip.py").touch()
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    warnings = []
    assert fetched(tmp_path, PURE, warn=warnings.append) == (set(), ["native-tool", "absent"])
    assert len(warnings) == 1 and "so pip fetches the wheels: ModuleNotFoundError" in warnings[0]
