"""Large projects get the same result, with work that grows only with their size."""

import re
import sys
from pathlib import Path

import pytest
import yaml
from samples import source_folders

from utopia.init.dockerfiles.project import Project
from utopia.init.frameworks import needs, sources

PROJECTS = yaml.safe_load(Path(__file__).with_name("projects.yaml").read_text())
DJANGO = {
    "requirements.txt": "django\npsycopg",
    "manage.py": "import django\nos.environ.setdefault('DJANGO_SETTINGS_MODULE', 'zoo.live')",
    "zoo/live.py": "SECRET_KEY = os.environ['SECRET_KEY']\nDATABASES = {'default': {'ENGINE': 'a.postgresql'}}",
}


def of(folder, dockerfile="FROM debian\nWORKDIR /app\nCOPY . ."):
    return needs.of(Project(folder), dockerfile, {"name": "cart"})


def test_thousands_of_modules_hide_nothing(tmp_path):
    small = of(source_folders.write(tmp_path, DJANGO | {"zoo/zebra.py": "os.environ['LAST']"}))
    assert {"databases", "release", "secrets"} <= set(small.settings)
    assert small.missing == ("LAST",)
    assert of(source_folders.write(tmp_path, {f"app{n // 20}/m{n}.py": "a = 1" for n in range(2100)})) == small


def test_the_limit_spares_the_settings_and_names_what_it_cuts(tmp_path, monkeypatch):
    small = of(source_folders.write(tmp_path, DJANGO))
    monkeypatch.setattr(sources, "MOST_CHARACTERS", 1000)
    large = of(source_folders.write(tmp_path, {f"a{n}.py": "a = 1\n" * 100 for n in range(3)}))
    assert large.settings == small.settings
    assert "did not read all of a2.py;" in large.notes[0]


def test_a_file_that_is_cut_is_named(tmp_path):
    found = of(source_folders.write(tmp_path, DJANGO | {"table.py": f"# {'a' * sources.MOST_OF_A_FILE}"}))
    assert "did not read all of table.py;" in found.notes[0]


def steps(folder):
    """Count the lines of our code that run. Unlike seconds, they are the same on a busy machine."""
    count, before = 0, sys.gettrace()

    def trace(frame, *_):
        nonlocal count
        is_ours = "/utopia/" in frame.f_code.co_filename
        count += is_ours  # finalizers of other tests' objects can run at any time
        return trace if is_ours else None

    re.purge()  # a full cache would drop patterns between the two runs
    of(folder)  # compiles the patterns
    sys.settrace(trace)
    try:
        of(folder)
    finally:
        sys.settrace(before)
    return count


def multiplied(files, times):
    """Return the files with copies of their code, in them and beside them. Each copy has its own names."""
    more = dict(files)
    for name, text in files.items():
        stem, _, suffix = name.rpartition(".")
        for number in range(100, 100 + times) if suffix in ("py", "js", "ts", "go") else ():
            more[f"{stem}_{number}.{suffix}"] = re.sub(r"""(?<=["'.])(?=[A-Z_]{4})""", f"N{number}_", text)
            more[name] += f"\n{text}"
    return more


@pytest.mark.parametrize("name", PROJECTS)
def test_each_further_copy_of_the_code_costs_the_same(name, tmp_path):
    few, some, many = (
        steps(source_folders.write(tmp_path / str(times), multiplied(PROJECTS[name]["files"], times)))
        for times in (2, 10, 18)
    )
    assert many - some <= 1.1 * (some - few)
