"""Test Salt's wheels: built once, completely or not at all, and verified before installation."""

import hashlib
import subprocess
import sys
from pathlib import Path

import pytest

from bootstrap.artifacts import wheelhouse
from bootstrap.base.errors import ArtifactError
from bootstrap.base.process import Result

RUNNING = "python{}.{}".format(*sys.version_info)


def quiet(_node, _text):
    pass


LOCK = """\
# locked
native-tool==2 \\
    --hash=sha256:01
    # via tool
only.source==3 --hash=sha256:02
pip==26.3 --hash=sha256:03
tool==1 --hash=sha256:00
"""


@pytest.fixture
def lock(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_CACHE_DIR", str(tmp_path / "cache"))
    monkeypatch.setattr(wheelhouse, "run", lambda argv, **_: Result(argv[0], 0, "", ""))  # it leaves all to pip
    file = tmp_path / "requirements.lock"
    file.write_text(LOCK)
    return file


class Index:
    """Replaces pip. It has a wheel for each Python of one project, and only the source of another."""

    def __init__(self):
        self.downloads = {}
        self.built = "only_source-3-py3-none-any.whl"

    def __call__(self, argv, _on_line, **_kw):
        if "wheel" in argv:
            if "--require-hashes" in argv:
                self.built_from = Path(argv[argv.index("--require-hashes") + 1].partition("=")[2]).read_text()
            (Path(argv[argv.index("--wheel-dir") + 1]) / self.built).write_text("built")
            return Result(argv[0], 0, "", "")
        (requirements,) = (word.partition("=")[2] for word in argv if word.startswith("--requirement="))
        (python,) = (word.partition("=")[2] for word in argv if word.startswith("--python-version="))
        wanted = [line.split("==")[0] for line in Path(requirements).read_text().splitlines() if "==" in line]
        self.downloads[python] = wanted
        files = {
            "native-tool": f"native_tool-2-cp{python.replace('.', '')}-cp{python.replace('.', '')}-linux.whl",
            "only.source": "only_source-3.tar.gz",
            "pip": "pip-26.3-py3-none-any.whl",
            "tool": "tool-1-py3-none-any.whl",
        }
        assert {"--require-hashes", "--no-deps"} <= set(argv)
        for name in wanted:
            (Path(argv[argv.index("--dest") + 1]) / files[name]).write_text(name)
        return Result(argv[0], 0, "", "")


@pytest.fixture
def pip(monkeypatch):
    index = Index()
    monkeypatch.setattr(wheelhouse, "stream", index)
    return index


def test_each_python_of_the_nodes_gets_its_wheels(lock, pip):
    folder = wheelhouse.ensure(quiet, lock)
    assert {path.name for path in folder.glob("*.whl")} == {
        "native_tool-2-cp311-cp311-linux.whl",
        "native_tool-2-cp313-cp313-linux.whl",
        "only_source-3-py3-none-any.whl",
        "pip-26.3-py3-none-any.whl",
        "tool-1-py3-none-any.whl",
    }
    assert list(folder.glob("*.tar.gz")) == []
    assert pip.downloads == {"3.11": ["native-tool", "only.source", "pip", "tool"], "3.13": ["native-tool"]}


def test_salt_is_built_from_its_locked_source_in_one_step(lock, pip):
    lock.write_text("salt==1 --hash=sha256:04\ntool==1 --hash=sha256:00\n")
    pip.built = "salt-1-py3-none-any.whl"
    assert (wheelhouse.ensure(quiet, lock) / pip.built).exists()
    assert pip.downloads["3.11"] == ["tool"]
    assert pip.built_from == "salt==1 --hash=sha256:04"


def test_what_would_be_compiled_for_this_machine_is_refused(lock, pip):
    pip.built = "only_source-3-cp311-cp311-linux_x86_64.whl"
    with pytest.raises(ArtifactError, match="published as source only"):
        wheelhouse.ensure(quiet, lock)


@pytest.mark.parametrize("damage", [None, Path.unlink, lambda wheel: wheel.write_text("")])
def test_salts_wheels_are_reused_if_they_have_the_locked_hashes(lock, pip, monkeypatch, damage):
    monkeypatch.setattr(wheelhouse, "LOCK", lock)
    salts = wheelhouse.ensure(quiet, lock)
    if damage:
        damage(next(salts.glob("native_tool-*")))
    other, digest = lock.with_name("other.lock"), hashlib.sha256(b"native-tool").hexdigest()
    other.write_text(f"native-tool==2 --hash=sha256:{digest}\ntool==1 --hash=sha256:00\n")
    folder = wheelhouse.ensure(quiet, other)
    assert pip.downloads["3.11"] == (["native-tool", "tool"] if damage else ["tool"])
    assert [wheel.read_text() for wheel in folder.glob("native_tool-*")] == ["native-tool"] * 2


def test_fetched_once(lock, pip):
    folder = wheelhouse.ensure(quiet, lock)
    pip.downloads.clear()
    assert wheelhouse.ensure(quiet, lock) == folder
    assert pip.downloads == {}
    assert (folder / "STAMP").read_text().strip() == folder.name == wheelhouse.key(lock)
    subprocess.run(["sha256sum", "--check", "--strict", "--quiet", "SHA256SUMS"], cwd=folder, check=True)


def test_another_lock_is_another_wheelhouse(lock, pip):
    first = wheelhouse.ensure(quiet, lock)
    lock.write_text(LOCK.replace("tool==1", "tool==4"))
    assert wheelhouse.ensure(quiet, lock) != first


def test_a_failed_fetch_leaves_nothing(lock, monkeypatch, tmp_path):
    failed = Result("pip", 1, "", "THESE PACKAGES DO NOT MATCH THE HASHES")
    monkeypatch.setattr(wheelhouse, "stream", lambda *_args, **_kw: failed)
    with pytest.raises(ArtifactError) as failure:
        wheelhouse.ensure(quiet, lock)
    assert failure.value.lines == failed.tail()
    assert [path for path in (tmp_path / "cache/wheelhouse").iterdir() if path.is_dir()] == []


def test_what_an_interrupted_run_left_is_made_anew(lock, pip):
    folder = wheelhouse.ensure(quiet, lock)
    (folder / "STAMP").unlink()
    (folder / "leftover").touch()
    wheelhouse.ensure(quiet, lock)
    assert (folder / "STAMP").exists()
    assert not (folder / "leftover").exists()


def test_the_lock_has_a_hash_for_every_requirement():
    text = wheelhouse.LOCK.read_text().replace("\\\n", " ")
    requirements = [line for line in text.splitlines() if "==" in line and not line.lstrip().startswith("#")]
    assert any(line.startswith("salt==3008.7 ") for line in requirements)
    assert [line for line in requirements if "--hash=sha256:" not in line] == []


def install(wheels, target):
    command = ["sh", str(wheelhouse.INSTALLER), str(wheels), str(target)]
    return subprocess.run(
        command, env={"PYTHON": sys.executable, "PATH": "/usr/bin:/bin"}, capture_output=True, text=True, check=False
    )


def test_installer_refuses_a_changed_wheel_and_keeps_the_old_venv(lock, pip, tmp_path):
    wheels = wheelhouse.ensure(quiet, lock)
    target = tmp_path / "venv"
    target.mkdir()
    (target / ".stamp").write_text("an older one\n")
    (wheels / "tool-1-py3-none-any.whl").write_text("changed")
    done = install(wheels, target)
    assert done.returncode != 0
    assert "tool-1-py3-none-any.whl" in done.stdout + done.stderr
    assert (target / ".stamp").read_text() == "an older one\n"


def test_installer_puts_the_old_venv_back_when_it_fails(lock, pip, tmp_path):
    wheels = wheelhouse.ensure(quiet, lock)  # its pip is no pip
    target = tmp_path / "venv"
    target.mkdir()
    (target / ".stamp").write_text("an older one\n")
    assert install(wheels, target).returncode != 0
    assert (target / ".stamp").read_text() == "an older one\n"
    assert not (tmp_path / "venv.old").exists()


@pytest.mark.parametrize(("library", "kept"), [(RUNNING, True), ("python3.5", False)])
def test_installer_keeps_an_equal_venv_unless_it_is_of_another_python(lock, pip, tmp_path, library, kept):
    wheels = wheelhouse.ensure(quiet, lock)
    target = tmp_path / "venv"
    (target / "lib" / library).mkdir(parents=True)
    (target / ".stamp").write_text(wheelhouse.key(lock) + "\n")
    done = install(wheels, target)
    assert (done.stdout == f"unchanged: {target}\n") is kept
