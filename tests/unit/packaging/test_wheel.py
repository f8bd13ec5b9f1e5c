"""The wheel of `bootstrap` is complete, gives the results of a checkout, and shares no module with `utopia`."""

from __future__ import annotations

import shutil
import sys
import sysconfig
import tarfile
import zipfile
from pathlib import Path

import pytest
from labs.installation import Installation, build_wheel, run

from bootstrap import __version__
from bootstrap.base import paths

CLI_WHEEL = paths.CHECKOUT / "packaging" / "services" / "cli_wheel.py"
FOR_CONTRIBUTORS = (".", "tests/", "molecule/", "Makefile", "README.md", "CONTRIBUTING.md", "requirements.lock")
FOR_CONTRIBUTORS += ("reference/", "mkdocs.yml")
HASHES = """
from bootstrap.artifacts import builders, wheelhouse
from bootstrap.base import paths
from bootstrap.drivers import image
from bootstrap.salt import files

for name in builders.BUILDERS:
    print(name, builders.fingerprint(name, {}))
print(wheelhouse.key(), image.key(sorted(path.parent.name for path in paths.SALT.glob("*/install.sls")), {}, ""))
print(files.sums(files.states(paths.SALT)), files.extensions_hash(files.extensions(paths.SALT)))
"""
OWN_WHEEL = """
import pathlib
from hatchling.builders.wheel import WheelBuilder
from bootstrap.artifacts import tools, wheelhouse

def without_an_index(source, folder):
    list(WheelBuilder(str(source)).build(directory=str(folder), versions=["standard"]))

wheelhouse.build_wheel = without_an_index
tools._own_wheel(pathlib.Path.cwd())
"""


@pytest.fixture(autouse=True)
def folders(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("UTOPIA_STATE_DIR", "UTOPIA_CACHE_DIR", "XDG_CONFIG_HOME"):
        monkeypatch.setenv(name, str(tmp_path / name))


@pytest.fixture(scope="module")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return build_wheel(tmp_path_factory.mktemp("wheel"))


def with_dependencies(folder: Path) -> Installation:
    """Return an environment that borrows the tests' packages. Python does not follow their link to the checkout."""
    made = Installation(folder, "--without-pip")
    (made.packages / "dependencies.pth").write_text(sysconfig.get_path("purelib"))
    return made


def install(target: Installation, wheel: Path, *options: str) -> None:
    target.pip("install", "--no-index", "--no-deps", "--ignore-installed", *options, wheel)


@pytest.fixture(scope="module")
def installed(tmp_path_factory: pytest.TempPathFactory, wheel: Path) -> Installation:
    """Return an installation behind a symbolic link, as in a home folder that was moved."""
    link = tmp_path_factory.mktemp("link") / "home"
    link.symlink_to(tmp_path_factory.mktemp("installed"))
    made = with_dependencies(link / "venv")
    install(made, wheel)
    return made


def test_the_wheel_has_one_top_level_package(wheel: Path) -> None:
    with zipfile.ZipFile(wheel) as archive:
        names = archive.namelist()
    assert {name.partition("/")[0] for name in names} == {
        "bootstrap",
        "utopia_bootstrap.pth",
        f"utopia_bootstrap-{__version__}.dist-info",
    }
    assert [name for name in names if "__pycache__" in name] == []


def test_an_installation_packs_the_manual_for_the_console(installed: Installation, tmp_path: Path) -> None:
    script = installed.packages / "bootstrap/_shipped/packaging/services/release.py"
    run(installed.bin / "python", "-B", script, "--output", tmp_path, cwd=tmp_path)
    with tarfile.open(tmp_path / "utopia-services_1.tar") as release:
        assert b'"start/first-application"' in release.extractfile("manual/pages.json").read()


def test_every_file_of_the_product_is_installed_unchanged(installed: Installation) -> None:
    def content(path: Path) -> tuple[bytes, int] | None:
        return (path.read_bytes(), path.stat().st_mode & 0o100) if path.exists() else None

    tracked = run("git", "ls-files", cwd=paths.CHECKOUT).splitlines()
    places = {
        name: (installed.packages if name.startswith("bootstrap/") else installed.shipped) / name
        for name in tracked
        if not name.startswith(FOR_CONTRIBUTORS) or name.startswith(("molecule/playbooks/", "molecule/tasks/"))
    }
    places["packaging/controller/utopia_bootstrap.pth"] = installed.packages / "utopia_bootstrap.pth"
    assert "Vagrantfile" in places
    assert [name for name, path in places.items() if content(path) != content(paths.CHECKOUT / name)] == []


def test_cache_keys_are_those_of_the_checkout(installed: Installation, tmp_path: Path) -> None:
    expected = run(sys.executable, "-c", HASHES, cwd=paths.CHECKOUT)
    assert run(installed.bin / "python", "-c", HASHES, cwd=tmp_path) == expected


def test_the_services_are_packed_as_in_the_checkout(installed: Installation, tmp_path: Path) -> None:
    def packed(python: str | Path, top: Path) -> bytes:
        name = run(python, top / "packaging/services/release.py", f"--output={tmp_path}", cwd=tmp_path)
        return Path(name.strip()).read_bytes()

    assert packed(installed.bin / "python", installed.shipped) == packed(sys.executable, paths.CHECKOUT)


@pytest.mark.parametrize("env", ["local", "vagrant", "./stage"])
def test_each_driver_has_a_plan(installed: Installation, tmp_path: Path, env: str) -> None:
    shutil.copytree(paths.PILLAR / "env" / "prod", tmp_path / "stage")
    before = installed.snapshot()
    assert "zookeeper" in run(installed.bin / "bootstrap", "plan", "--env", env, cwd=tmp_path)
    assert installed.snapshot() == before


def test_vagrant_keeps_its_data_in_the_state_folder(installed: Installation, tmp_path: Path) -> None:
    program = (
        "from bootstrap.drivers.vagrant_cli import Tool\n"
        "print(Tool('vagrant', 'vagrant', {'provider': 'docker'})._vagrant.env['VAGRANT_DOTFILE_PATH'])"
    )
    shown = run(installed.bin / "python", "-c", program, cwd=tmp_path)
    assert Path(shown.strip()).parent == paths.state_path("vagrant")


def test_messages_name_installed_pages(installed: Installation, tmp_path: Path) -> None:
    program = "from bootstrap.base import paths; print(open(paths.doc('reference/exit-statuses.md')).read(), end='')"
    page = paths.CHECKOUT / "docs/reference/exit-statuses.md"
    assert run(installed.bin / "python", "-c", program, cwd=tmp_path) == page.read_text()


def test_an_installation_builds_a_wheel_with_the_same_pages(
    installed: Installation, wheel: Path, tmp_path: Path
) -> None:
    def pages(path: Path) -> list[tuple[str, int]]:
        with zipfile.ZipFile(path) as archive:
            return sorted((each.filename, each.CRC) for each in archive.infolist() if "/docs/" in each.filename)

    run(installed.bin / "python", "-B", "-c", OWN_WHEEL, cwd=tmp_path)
    assert pages(tmp_path / wheel.name) == pages(wheel)


@pytest.mark.parametrize(("first", "second"), [("bootstrap", "utopia"), ("utopia", "bootstrap")])
def test_both_wheels_are_independent(wheel: Path, tmp_path: Path, first: str, second: str) -> None:
    developers = Path(run(sys.executable, CLI_WHEEL, f"--output={tmp_path}", cwd=tmp_path).strip())
    wheels = {"bootstrap": wheel, "utopia": developers}
    both = with_dependencies(tmp_path / "venv")
    for name in (first, second):
        install(both, wheels[name], "--no-compile")
    with (both.packages / "utopia" / "__init__.py").open("a") as file:
        file.write('__version__ = "99"\n')  # another release
    versions = {"bootstrap": __version__, "utopia": "99"}

    def version(program: str) -> str:
        return run(both.bin / program, "--version", cwd=tmp_path).split()[-1]

    assert {program: version(program) for program in versions} == versions
    both.pip("uninstall", "--yes", wheels[second].name.partition("-")[0])
    assert run(both.bin / "python", "-m", f"{first}.cli", "--version", cwd=tmp_path).split()[-1] == versions[first]


def test_the_wheel_alone_has_the_developers_program(installed: Installation, tmp_path: Path) -> None:
    assert run(installed.bin / "utopia", "--version", cwd=tmp_path).split()[-1] == __version__
    assert "_shipped" in run(installed.bin / "python", "-c", "import services; print(services.__file__)", cwd=tmp_path)
