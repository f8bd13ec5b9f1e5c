"""Each released module path leads to today's module, in every way that Python offers."""

import pickle
import pkgutil
import subprocess
import sys
from importlib import import_module

import pytest
from releases import files

from bootstrap.base import paths
from utopia.base.older.module_paths import MOVED, NAMES, TABLE

POINTER = paths.CHECKOUT / "packaging/mesos/python"


@pytest.fixture(autouse=True)
def agents_old_name(monkeypatch):
    monkeypatch.syspath_prepend(POINTER)


def exists(module):
    path = paths.CHECKOUT.joinpath(*module.split("."))
    return path.with_suffix(".py").exists() or (path / "__init__.py").exists()


def python(*words):
    done = subprocess.run([sys.executable, *words], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def test_each_row_leads_from_a_free_path_to_a_file():
    released = [row.split()[0] for row in TABLE.read_text().splitlines()]
    assert released == sorted(set(released))
    assert [old for old, new in MOVED.items() if exists(old) or not exists(new)] == []


@pytest.mark.parametrize("version", files.versions("python"))
def test_a_search_finds_each_recorded_path(version):
    assert [old for old in files.read(version, "python") if not exists(old) and old not in MOVED] == []


def test_an_old_path_gives_the_module_of_today():
    assert [old for old, new in MOVED.items() if import_module(old) is not import_module(new)] == []
    assert [new for new in MOVED.values() if import_module(new).__spec__.name != new] == []


def test_a_name_that_left_its_module_gives_the_value_of_today():
    for old, new in NAMES.items():
        module, _, name = old.rpartition(".")
        assert exists(module), f"{old} needs today's path of its module"
        assert getattr(import_module(module), name) is pkgutil.resolve_name(new)
        assert not hasattr(import_module(module), "never_released")


def test_such_a_name_is_loaded_late_and_also_by_a_star():
    program = (
        "import sys, services.console.pages.charts; print('services.console.older.last_day' in sys.modules); "
        "from services.console.pages.charts import *; print(Bar.__module__, Chart.__module__)"
    )
    assert python("-c", program) == "False\nservices.console.older.last_day services.console.pages.charts\n"


def test_a_child_can_be_imported_from_its_old_package():
    lines = [f"import sys; sys.path.append({str(POINTER)!r})"]
    for old, new in MOVED.items():
        package, _, child = old.rpartition(".")
        lines.append(f"from {package} import {child} as m; assert m.__name__ in ({new!r}, {child!r}), m")
    assert subprocess.run([sys.executable, "-"], input="\n".join(lines), text=True, check=False).returncode == 0


def test_no_old_child_hides_a_module_of_today():
    for old, new in MOVED.items():
        package, _, child = old.rpartition(".")
        asked = f"{MOVED.get(package, package)}.{child}"
        assert asked == new or not exists(asked), f"{old} would hide {asked}"


def test_a_module_stays_an_attribute_of_its_package():
    assert python("-c", "import utopia.cli; print(utopia.errors.__name__)") == "utopia.base.errors\n"


def test_an_old_child_leaves_a_function_of_the_same_name():
    program = "from utopia.definition.marathon import marathon as own; from utopia.definition import marathon; "
    assert python("-c", f"{program}print(marathon is own)") == "True\n"


def test_a_moved_program_runs_by_its_old_name():
    program = "import runpy, utopia; utopia.base.older.module_paths.OldPaths({'old': 'utopia.cli'}).install(); "
    assert python("-c", f"{program}runpy.run_module('old', run_name='__main__')", "--version").startswith("utopia 0.")


def test_a_pickle_of_an_older_release_opens():
    assert pickle.loads(b"cutopia.errors\nExit\n.") is import_module("utopia.base.errors").Exit


def test_the_agents_old_name_needs_no_installation():
    program = f"import sys; sys.path.append({str(POINTER)!r}); from utopia_mesos import values; print(values.__name__)"
    assert python("-IS", "-c", program) == "services.agent.values\n"
