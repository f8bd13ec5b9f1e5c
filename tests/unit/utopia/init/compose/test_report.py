"""The report of a Compose project starts with its dangers, and has each note once."""

import random

import pytest

from utopia.client.screen import dangers
from utopia.init.compose import report
from utopia.init.compose.conversion.draft import CHECK, LEFT_OUT
from utopia.init.frameworks.result import Change


def shown(drafts):
    return list(report.lines(drafts[0].project, {each.name: each for each in drafts}))


@pytest.mark.parametrize("seed", range(10))
def test_each_note_appears_once_with_its_services(seed, convert):
    chance = random.Random(seed)
    drafts = convert({"services": {name: {"image": "server"} for name in ("a", "b", "c")}})
    wanted = {}
    for number in range(12):
        chosen = sorted(chance.sample(drafts, chance.randint(1, 3)), key=drafts.index)
        kind, is_danger = chance.choice([CHECK, LEFT_OUT]), chance.random() < 0.3
        wanted[f"reason {number}."] = ", ".join(each.key for each in chosen), is_danger
        for draft in chosen:
            draft.note(kind, "key", f"reason {number}.", is_danger=is_danger)
    lines = shown(drafts)
    for reason, (services, is_danger) in wanted.items():
        [at] = [index for index, line in enumerate(lines) if line.endswith(reason)]
        heading = next(line for line in lines[at::-1] if not line.startswith(" "))
        assert heading.startswith(f"DANGER: {services}:" if is_danger else (f"{services}:", f"For each of {services}:"))
    marks = [line.startswith("DANGER") for line in lines]
    assert marks == sorted(marks, reverse=True)


def test_lines_to_paste_against_a_loss_are_announced_first(convert):
    drafts = convert({"services": {"a": {"image": "server"}}})
    drafts[0].changes += [Change("b.py", "for speed", ("b",)), Change("a.py", dangers.marked("or rows go"), ("a",))]
    assert shown(drafts)[:2] == ["DANGER: a: build: make the change of a.py that is printed below, or rows go", ""]
