"""The fast reading of source files finds what a plain one finds."""

import random
import re
from pathlib import Path

import pytest
import yaml
from samples import source_folders

from utopia.init.dockerfiles.project import Project
from utopia.init.frameworks import needs, reads, signs, sources
from utopia.init.frameworks.code import Code

PROJECTS = yaml.safe_load(Path(__file__).with_name("projects.yaml").read_text())
LETTERS = "abiksAS _#\N{LATIN SMALL LETTER LONG S}\N{KELVIN SIGN}\N{LATIN CAPITAL LETTER I WITH DOT ABOVE}\u0131é"


def pattern(chance, depth=3):
    def inner():
        return pattern(chance, depth - 1)

    forms = ["({}|{})", "(?:{}){}", "({})?{}", "({})+{}", "({})*?{}", "(?!{}){}", "(?={}){}", "(?i:{}){}", "(|{}){}"]
    if depth and chance.random() < 0.7:
        return chance.choice(forms).format(inner(), inner())
    return "".join(chance.choices([*map(re.escape, LETTERS), *"abis", ".", "[ab]", r"\b", "^"], k=chance.randint(1, 3)))


@pytest.mark.parametrize("seed", range(5))
def test_lines_are_those_of_a_search_in_each_line(tmp_path, seed):
    chance = random.Random(seed)
    texts = {f"m{at}.py": "".join(chance.choices(f"{LETTERS}\n", k=chance.randrange(12))) for at in range(60)}
    code, skips = Code(Project(source_folders.write(tmp_path, texts)), "Python", ""), 0
    rows = [(name, at, row) for name, text in code.files.items() for at, row in enumerate(text.split("\n"), 1)]
    for _ in range(200):
        wanted = chance.choice(("", "(?i)")) + pattern(chance)
        assert [each[:3] for each in code.lines(wanted)] == [each for each in rows if re.search(wanted, each[2])], (
            wanted
        )
        skips += bool(signs.of(wanted))
    assert skips > 100


@pytest.mark.parametrize("seed", range(5))
def test_the_same_lines_are_blank(seed):
    chance = random.Random(seed)
    for _ in range(500):
        text = "".join(chance.choices([*"#/* \t\n\r\fa", "\r\n", "x" * 499, "x" * 1000], k=chance.randrange(14)))
        lines = re.split("\r\n|\r|\n", text)
        kept = [
            "" if len(each) > 1000 or each.lstrip(" \t").startswith(("#", "//", "/*", "* ")) else each for each in lines
        ]
        assert sources.plain(text) == "\n".join(kept)


@pytest.mark.parametrize("seed", range(10))
def test_mixed_projects_need_what_they_need_without_signs(tmp_path, monkeypatch, seed):
    chance = random.Random(seed)
    files = {}
    for project in chance.sample(list(PROJECTS.values()), 3):
        files |= project["files"]
    folder = source_folders.write(tmp_path, files)
    fast = needs.of(Project(folder), "FROM a\nWORKDIR /app\nCOPY . .", {"name": "cart"})
    monkeypatch.setattr(signs, "of", lambda _: ())
    monkeypatch.setattr(reads, "SIGNS", ())
    assert needs.of(Project(folder), "FROM a\nWORKDIR /app\nCOPY . .", {"name": "cart"}) == fast
