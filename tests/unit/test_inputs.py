"""Which edits void the result of a part. Real runs of pytest record what they read."""

import shutil
import subprocess
import sys
from pathlib import Path

import inputs
import pytest
import reads
import results
import run

TESTS = Path(run.__file__).parent
LONG = "release"
STATES, HISTORY, LINT = "states", "release-history", "lint"
ALL = {STATES, HISTORY, LINT, "machines"}
OPTIONS = f"--disable-plugin-autoload -p pytest_timeout -o \"pythonpath=tests '{TESTS}'\""
FILES = {
    ".gitignore": "build\n__pycache__\n",
    "Makefile": f"""
unexport PYTHONDONTWRITEBYTECODE
{STATES} {HISTORY}: ; @'{sys.executable}' -m pytest {OPTIONS} tests --part=$@
lint machines: ; @true
""",
    "tests/states/test_own.py": """
import subprocess
from other import test_imported
def test_it():
    open("docs/operate/opened.md").close()
    subprocess.run("cat docs/operate/by_child.md", shell=True, check=True)
""",
    "tests/releases/test_long.py": f"import pytest\n@pytest.mark.{LONG}\ndef test_it(): open('CHANGELOG.md').close()\n",
}
EDITS = {
    "CHANGELOG.md": {HISTORY, LINT},
    "docs/operate/opened.md": {STATES, LINT},
    "docs/operate/by_child.md": {STATES, LINT},
    "docs/operate/unread.md": {LINT},
    "services/router/README.md": {LINT},
    "tests/states/test_own.py": {STATES, LINT},
    "tests/other/test_imported.py": {STATES, LINT},
    "tests/releases/test_long.py": {HISTORY, LINT},
    "tests/releases/test_quick.py": {LINT},
    "docs/develop/served.md": ALL,
    "examples/web/README.md": ALL,
    "salt/contracts/test_product.py": ALL,
    "tests/labs/shared.py": ALL,
    "unknown.txt": ALL,
}


@pytest.fixture(scope="module")
def passed(tmp_path_factory):
    folder = tmp_path_factory.mktemp("passed")
    for name, text in (dict.fromkeys(EDITS, "") | FILES).items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    shutil.copy(TESTS / "conftest.py", folder / "tests")
    (folder / "build").mkdir()
    subprocess.run(["git", "init", "--quiet", "--template="], cwd=folder, check=True)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(run, "CHECKOUT", folder)
        patch.setattr(run, "LOGS", folder / "build")
        run.run_lane((*sorted(ALL), STATES))  # the second run imports compiled files
    assert void(folder) == set()
    return folder


@pytest.fixture
def checkout(passed, tmp_path):
    return shutil.copytree(passed, tmp_path / "copy")


def void(folder):
    code = inputs.Snapshot(folder)
    return {part for part in ALL if results.read(folder / "build", part, code).verdict != results.OK}


@pytest.mark.parametrize("name", EDITS)
def test_an_edit_voids_only_the_readers_and_a_removal_at_least_those(checkout, name):
    (checkout / name).write_text(FILES.get(name, "") + "# edited")
    assert void(checkout) == EDITS[name]
    (checkout / name).unlink()
    assert void(checkout) >= EDITS[name]


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("tests/releases/test_quick.py", {HISTORY, LINT}),
        ("tests/releases/test_new.py", {HISTORY, STATES, LINT}),
        ("tests/other/test_new.py", {STATES, LINT}),
        ("docs/operate/new.md", ALL),
    ],
)
def test_a_new_file_or_mark_voids_the_parts_that_could_find_it(checkout, name, expected):
    (checkout / name).write_text(FILES["tests/releases/test_long.py"])
    assert void(checkout) == expected


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("git ls-files -z", {reads.EVERYTHING}),
        ("pip wheel {}", {reads.EVERYTHING}),
        ("tar -c .", {reads.EVERYTHING}),
        ("docker run --volume={}/docs:/docs image", {"docs/*"}),
        ("grep -r word tests/states docs/*/*.md", {"tests/states/*", "docs/*/*.md"}),
        ("pytest tests/other/test_imported.py::test_it", {"tests/other/test_imported.py"}),
        ("python -m bootstrap.cli artifacts mirror --to /mirror", {reads.PAGES}),
        ("git archive 1234567 services", set()),
        ("{}/.venv/bin/python -m services.router /elsewhere/README.md", set()),
    ],
)
def test_what_a_program_reads(passed, command, expected):
    assert set(reads.of_program(passed, command.format(passed).split(), str(passed))) == expected
