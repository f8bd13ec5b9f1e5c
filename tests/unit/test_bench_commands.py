"""bench_commands.py has a case for each command and each page."""

from pathlib import Path

from bench.every_command import cases

LINES = [line for lines in cases.scenes().values() for line in lines]


def test_each_command_is_timed_in_one_place():
    commands = cases.commands()
    timed = {
        max((each for each in commands if f"{line} ".startswith(f"{each} ")), key=len)
        for line in LINES
        if not line.startswith(("GET ", "- "))
    }
    others = [f"{program} {name}" for program, names in cases.ELSEWHERE.values() for name in names.split(", ")]
    assert sorted([*timed, *others]) == sorted(commands)


def test_the_other_places_exist():
    assert [file for file in cases.ELSEWHERE if not (Path(__file__).parents[1] / file).is_file()] == []


def test_each_page_has_an_address():
    addresses = {line.format(**cases.VALUES, code="invitation") for line in LINES if line.startswith("GET ")}
    assert len(addresses) == len(cases.pages())
