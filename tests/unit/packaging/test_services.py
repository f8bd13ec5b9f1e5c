"""Test the services as artifacts: the content of a release, its version, and the start of its programs."""

from __future__ import annotations

import ast
import importlib.util
import io
import subprocess
import sys
import tarfile
from pathlib import Path
from types import ModuleType

import pytest

from bootstrap.artifacts import builders
from bootstrap.base import paths

FOLDER = paths.CHECKOUT / "packaging" / "services"
FILES = {
    "__init__.py": "",
    "scheduler/__init__.py": "",
    "scheduler/__main__.py": "import sys\nfrom services.scheduler.core import NAME\nprint(NAME, *sys.argv[1:])\n",
    "scheduler/core.py": "NAME = 'the scheduler'\n",
    "scheduler/files/page.html": "<p>",
    "scheduler/README.md": "prose",
    "scheduler/__pycache__/core.cpython-311.pyc": "no",
    "scheduler/.draft/core.py": "no",
    "router/__init__.py": "",
    "console/__main__.py": "",
    "node/__init__.py": "",
    "node/watch.py": "from services.node import counts\n",
    "node/counts.py": "import json\nfrom utopia_lib import ages\n",
}
LIBRARY = {
    "__init__.py": '__version__ = "0.3.0"\n',
    "ages.py": "",
    "model/definition/__init__.py": "",
    "README.md": "prose",
}


@pytest.fixture
def release(monkeypatch: pytest.MonkeyPatch) -> ModuleType:
    """Return packaging/services/release.py as a module."""
    monkeypatch.syspath_prepend(str(FOLDER))
    spec = importlib.util.spec_from_file_location("services_release", FOLDER / "release.py")
    assert spec
    assert spec.loader
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


@pytest.fixture
def tree(tmp_path: Path, release: ModuleType, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Create services/, with utopia/ and utopia_lib/ next to it."""
    monkeypatch.setattr(release, "NODE_PROGRAMS", {"watch": "watch"})
    for folder, files in (("services", FILES), ("utopia", {"__init__.py": ""}), ("utopia_lib", LIBRARY)):
        for name, text in files.items():
            (tmp_path / folder / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / folder / name).write_text(text)
    return tmp_path / "services"


def test_a_release_has_the_packages_and_a_program_for_each_that_runs(release: ModuleType, tree: Path) -> None:
    found = release.release(tree.parent)
    assert sorted(found) == [
        "bin/utopia-console",
        "bin/utopia-scheduler",
        "bin/watch",
        "parts/utopia-console",
        "parts/utopia-scheduler",
        "parts/watch",
        "services/__init__.py",
        "services/console/__main__.py",
        "services/node/__init__.py",
        "services/node/counts.py",
        "services/node/watch.py",
        "services/router/__init__.py",
        "services/scheduler/__init__.py",
        "services/scheduler/__main__.py",
        "services/scheduler/core.py",
        "services/scheduler/files/page.html",
        "utopia_lib/__init__.py",
        "utopia_lib/ages.py",
        "utopia_lib/model/definition/__init__.py",
        "wheels/utopia-0.3.0-py3-none-any.whl",
    ]
    assert found["bin/utopia-scheduler"][1] == 0o755


def test_the_console_has_htmx_from_its_package(release: ModuleType, tree: Path, tmp_path: Path) -> None:
    with tarfile.open(tmp_path / "htmx.tgz", "w:gz") as package:
        member = tarfile.TarInfo("package/dist/htmx.min.js")
        member.size = 2
        package.addfile(member, io.BytesIO(b"42"))
    without = release.release(tree.parent)
    found = release.release(tree.parent, release.htmx(tmp_path / "htmx.tgz"))
    assert found["scripts/htmx.min.js"] == (b"42", 0o644)
    assert {name for name in without if without[name] != found[name]} == {"parts/utopia-console"}


def test_the_same_files_make_the_same_archive(release: ModuleType, tree: Path, tmp_path: Path) -> None:
    made = []
    for name in ("a.tar", "b.tar"):
        (tmp_path / name).write_bytes(release.tar.pack(release.release(tree.parent)))
        made.append((tmp_path / name).read_bytes())
        (tree / "router/__init__.py").touch()
    assert made[0] == made[1]


def test_a_program_runs_from_its_own_release_though_another_is_current(
    release: ModuleType, tree: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(release, "LAUNCHER", release.LAUNCHER.replace(release.PYTHON, sys.executable))
    (tmp_path / "r.tar").write_bytes(release.tar.pack(release.release(tree.parent)))
    (tmp_path / "releases" / "one").mkdir(parents=True)
    subprocess.run(["tar", "-xf", tmp_path / "r.tar", "-C", tmp_path / "releases" / "one"], check=True)
    (tmp_path / "current").symlink_to("releases/one")
    command = [str(tmp_path / "current/bin/utopia-scheduler"), "--config", "x"]
    done = subprocess.run(command, capture_output=True, text=True, cwd=tree, check=False, timeout=300)
    assert (done.returncode, done.stdout) == (0, "the scheduler --config x\n"), done.stderr


@pytest.mark.parametrize(
    ("name", "changed"),
    [
        ("services/scheduler/core.py", {"scheduler"}),
        ("utopia_lib/service/auth.py", {"scheduler", "console"}),
        ("services/__init__.py", {"scheduler", "console"}),
        ("services/router/__init__.py", set()),
        ("services/router/new.py", set()),
        ("services/console/new.py", {"console"}),
        ("utopia_lib/model/definition/new.py", {"console", "scheduler"}),
    ],
)
def test_what_makes_one_service_another(release: ModuleType, tree: Path, name: str, changed: set[str]) -> None:
    before = release.release(tree.parent)
    (tree.parent / name).parent.mkdir(exist_ok=True)
    (tree.parent / name).write_text("# another\n")
    after = release.release(tree.parent)
    assert {
        each for each in ("scheduler", "console") if before[f"parts/utopia-{each}"] != after[f"parts/utopia-{each}"]
    } == changed


@pytest.mark.parametrize(
    ("name", "restarts"),
    [
        ("services/node/watch.py", True),
        ("services/node/counts.py", True),
        ("utopia_lib/ages.py", True),
        ("utopia_lib/model/definition/__init__.py", False),
        ("utopia_lib/__init__.py", False),
        ("services/node/other.py", False),
    ],
)
def test_a_node_program_restarts_only_for_what_it_imports(
    release: ModuleType, tree: Path, name: str, restarts: bool
) -> None:
    before = release.release(tree.parent)["parts/watch"]
    with (tree.parent / name).open("a") as file:
        file.write("# another\n")
    assert (release.release(tree.parent)["parts/watch"] != before) is restarts


def test_a_node_program_that_runs_all_the_time_imports_nothing_heavy(release: ModuleType) -> None:
    recorded = [name for name in release.NODE_PROGRAMS if name.startswith(("access-log", "log-canary", "newrelic"))]
    modules = ", ".join(f"services.node.{release.NODE_PROGRAMS[name]}" for name in recorded)
    code = f"import sys, {modules}; assert 'asyncio' not in sys.modules"
    # With -S, no third-party package can be imported.
    done = subprocess.run([sys.executable, "-BSc", code], cwd=paths.CHECKOUT, capture_output=True, check=False)
    assert (done.returncode, done.stderr) == (0, b"")


@pytest.mark.parametrize(
    ("name", "matters"),
    [
        ("scheduler/core.py", True),
        ("scheduler/files/page.html", True),
        ("scheduler/new.py", True),
        ("scheduler/README.md", False),
        ("scheduler/.draft/core.py", False),
        ("scheduler/__pycache__/core.cpython-311.pyc", False),
    ],
)
def test_what_makes_another_release(
    tree: Path, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, name: str, matters: bool
) -> None:
    monkeypatch.setattr(builders, "BUILDERS", {"services": builders.Builder(tmp_path / "release.py", {}, (tree,))})
    before = builders.fingerprint("services", {})
    (tree / name).write_text("# another\n")
    assert (builders.fingerprint("services", {}) != before) is matters


def test_the_builders_read_what_they_are_made_of() -> None:
    services = {str(path.relative_to(paths.CHECKOUT)) for path in builders.BUILDERS["services"].inputs()}
    assert {"services/__init__.py", "packaging/services/release.py", "bootstrap/base/tar.py"} <= services
    assert not any("/." in name or "__pycache__" in name for name in services)
    wheels = {path.name for path in builders.BUILDERS["service-wheels"].inputs()}
    assert wheels == {"wheels.py", "tar.py", "requirements.lock", "install.sh", "debian.py"}


def test_the_wheels_are_those_that_the_tests_run_with() -> None:
    def versions(lock: Path) -> dict[str, str]:
        lines = [line.split(" ")[0] for line in lock.read_text().splitlines() if "==" in line and line[0] not in " #"]
        return dict(line.split("==") for line in lines)

    ours, all_of_them = versions(FOLDER / "requirements.lock"), versions(paths.CHECKOUT / "requirements.lock")
    assert {"aiohttp", "orjson", "kazoo", "jinja2", "pip"} <= set(ours)
    assert {name: version for name, version in ours.items() if all_of_them.get(name) != version} == {}


def imported(module: str, found: set[str]) -> set[str]:
    """Add the files of a module and of all that it imports from services/ and utopia/."""
    file = paths.CHECKOUT / f"{module.replace('.', '/')}.py"
    file = file if file.is_file() else file.with_suffix("") / "__init__.py"
    name = str(file.relative_to(paths.CHECKOUT))
    if not module.startswith(("services", "utopia")) or name in found or not file.is_file():
        return found
    found.add(name)
    for node in ast.walk(ast.parse(file.read_text())):
        if isinstance(node, ast.Import):
            names = [each.name for each in node.names]
        elif isinstance(node, ast.ImportFrom):
            names = [str(node.module), *(f"{node.module}.{each.name}" for each in node.names)]
        else:
            continue
        for each in names:
            imported(each, found)
    return found


@pytest.mark.parametrize(
    "name", sorted({file.parent.name for file in paths.CHECKOUT.glob("services/*/__main__.py")} - {"database"})
)
def test_a_service_restarts_for_every_file_that_it_imports(release: ModuleType, name: str) -> None:
    covered = (f"services/{name}/", "services/__init__.py", "utopia_lib/", *release.MORE.get(name, ()))
    assert [file for file in sorted(imported(f"services.{name}.__main__", set())) if not file.startswith(covered)] == []
