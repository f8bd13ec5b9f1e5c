"""Every test is in exactly one part, and pytest runs it there."""

import re
import shutil
import subprocess
import sys
from pathlib import Path

import parts
import pytest
from labs.released import COMMITS

TESTS = Path(parts.__file__).parent
FILES = sorted(TESTS.rglob("test_*.py"))
NEW = """
import pytest
def test_quick(): pass
@pytest.mark.nightly
def test_alone(): pass
@pytest.mark.nightly
def test_on_the_cluster(local): pass
"""
# These hooks and fixtures are the real ones. Only the command is replaced.
WITHOUT_MACHINES = """
def bootstrap(command, *_):
    from unittest.mock import Mock
    print(f"<{command}>")
    return Mock(status=0, seconds=0, document={"phases": [], "changes": 0})
"""
FAILING = """
import pytest
pytestmark = pytest.mark.{mark}
def step(name):
    if name == "{when}":
        pytest.fail(name)
@pytest.fixture(scope="module")
def app(local):
    print("<deploy>")
    yield
    print("<remove>")
@pytest.fixture
def fault():
    step("setup")
    yield
    step("teardown")
def test_first(app, fault): step("call")
def test_second(app): print("<second>")
def test_third(app): print("<third>")
"""
STORY = """
import functools, os, pathlib, pytest
@pytest.fixture(scope="module")
def rows(story):
    story.at_end("machines", functools.partial(print, "<destroy>"))
    return story.once("setup", lambda: print("<cluster>") or [])
def test_first(rows):
    rows.append("row")
    pathlib.Path(os.environ["UTOPIA_STATE_DIR"]).mkdir()
def test_second(rows): assert not os.path.exists("broken")
def test_third(rows):
    assert os.path.exists(os.environ["UTOPIA_STATE_DIR"])
    print(f"<{''.join(rows)}>")
"""


def test_every_file_is_collected_by_the_parts_of_its_tests():
    for file in FILES:
        path = file.relative_to(TESTS)
        suites = {"", *re.findall(r"mark\.(release|nightly)\b", "" if file.samefile(__file__) else file.read_text())}
        for marks in ([suite, local] for suite in suites for local in ("", "local")):
            part = parts.part_of(str(path), marks)
            assert part, f"no part runs {path} with the marks {marks}"
            assert all(parts.collects(part, str(step)) for step in (path, *path.parents[:-1]))


def test_the_upgrade_from_a_release_is_a_part_of_its_own():
    for name in ("nightly-upgrade-0.1.0", "nightly-upgrade-0.5.0", "release-upgrade"):
        command = [sys.executable, "-m", "pytest", "-q", "--collect-only", f"--part={name}", "tests"]
        found = re.findall(r"::test_\w+\[(.+)\]", subprocess.check_output(command, cwd=TESTS.parent, text=True))
        assert found == [parts.PARTS[name].case or list(COMMITS)[-1]]


def test_a_new_test_cannot_lengthen_the_gate(run):
    text = "import pytest\n@pytest.mark.release\ndef test_it(): pass"
    assert "no part runs tests/e2e/test_new.py::test_it" in run("e2e", text, "--part=e2e-others")


def test_each_path_exists_and_has_one_part_in_a_suite():
    for name, part in parts.PARTS.items():
        assert parts.named(name) == [name]
        for path in part.paths:
            assert (TESTS / path).exists()
            for local in (True, False) if part.local is None else (part.local,):
                assert parts.part_of(path, [name.split("-")[0], "local" * local], part.case) == name


def test_no_test_takes_an_address_from_the_command_hostname():
    """It prints every address of the name, and can print one twice. The topology has the right one."""
    asks = re.compile(r"""\bhostname[ "',]+(-[iI]\b|--(all-)?ip-address)""")
    assert [file for kind in ("*.py", "*.sh") for file in TESTS.rglob(kind) if asks.search(file.read_text())] == []


@pytest.fixture
def run(tmp_path):
    """Return a function that runs pytest on one new file, with our configuration. It returns the output."""
    (tmp_path / "tests/e2e").mkdir(parents=True)
    (tmp_path / "tests/unit").mkdir()
    shutil.copy(TESTS.parent / "pyproject.toml", tmp_path)
    shutil.copy(TESTS / "conftest.py", tmp_path / "tests")
    (tmp_path / "tests/e2e/conftest.py").write_text((TESTS / "e2e/conftest.py").read_text() + WITHOUT_MACHINES)

    def call(folder, text, *options):
        (tmp_path / "tests" / folder / "test_new.py").write_text(text)
        command = [sys.executable, "-m", "pytest", "-qs", "--tb=no", "-o", f"pythonpath='{TESTS}'", "tests", *options]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
        return done.stdout + done.stderr

    return call


@pytest.mark.parametrize(
    ("part", "test"), [("e2e-others", "quick"), ("nightly-others", "alone"), ("nightly-local-rest", "on_the_cluster")]
)
def test_a_new_file_needs_no_entry(run, tmp_path, part, test):
    (tmp_path / "tests/unit/conftest.py").write_text("raise SystemExit")
    assert re.findall(r"::test_(\w+)", run("e2e", NEW, "--collect-only", f"--part={part}")) == [test]


def test_a_test_without_a_part_is_an_error(run):
    assert "no part runs tests/unit/test_new.py::test_alone" in run("unit", NEW, "--part=unit-bootstrap")


@pytest.mark.parametrize(
    ("mark", "when"), [("nightly", "setup"), ("release", "call"), ("nightly", "teardown"), ("e2e", "call")]
)
def test_a_failed_long_test_leaves_a_new_cluster_to_the_next(run, mark, when):
    anew = ["remove", "destroy", "cluster", "deploy"] if mark in parts.LONG else []
    output = run("e2e", FAILING.format(mark=mark, when=when))
    assert re.findall(r"<(\w+)>", output) == ["cluster", "deploy", *anew, "second", "third", "remove"], output


@pytest.mark.parametrize(
    ("options", "anew"),
    [(["--stepwise"], []), (["--stepwise-reset"], ["destroy", "cluster"]), ([], ["destroy", "cluster"])],
)
def test_a_story_continues_with_its_failed_step_or_removes_what_that_has_left(run, tmp_path, options, anew):
    (tmp_path / "broken").touch()
    failed = run("e2e", STORY, "--stepwise")
    assert "FAILED tests/e2e/test_new.py::test_second" in failed
    assert re.findall(r"<(\w+)>", failed) == ["cluster"]
    (tmp_path / "broken").unlink()
    assert re.findall(r"<(\w+)>", run("e2e", STORY, *options)) == [*anew, "row", "destroy"]
    assert not Path(re.search(r"are in (\S+)", failed)[1]).exists()


def test_a_failed_story_leaves_no_machine_unless_asked(run, tmp_path):
    (tmp_path / "broken").touch()
    assert re.findall(r"<(\w+)>", run("e2e", STORY, "--exitfirst")) == ["cluster", "destroy"]
