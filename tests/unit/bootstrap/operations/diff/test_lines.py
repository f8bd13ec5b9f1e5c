"""Differences of files show what an operator needs, and no secret."""

from __future__ import annotations

import base64
import difflib
import random

import pytest

from bootstrap.base import paths
from bootstrap.health.diagnosis.masks import MASK, Masks
from bootstrap.operations.diff import lines

TEMPLATES = [
    "zookeeper/files/jvm.options",
    "zookeeper/files/node.pem",
    "elasticsearch/files/users",
    "mesos-master/files/zk",
]


def diff(old, new):
    return "".join(difflib.unified_diff(f"{old}\n".splitlines(True), f"{new}\n".splitlines(True)))


def template(name):
    return (paths.SALT / name).read_text(encoding="utf-8")


def test_a_public_file_shows_its_changed_lines_without_context():
    found = lines.public(
        diff('MESOS_IP="10.0.0.1"\nMESOS_GC="1days"', 'MESOS_IP="10.0.0.1"\nMESOS_GC="3days"'), Masks()
    )
    assert found == ('-MESOS_GC="1days"', '+MESOS_GC="3days"')


@pytest.mark.parametrize(
    "line",
    ["DB_PASSWORD=hunter2", 'API_KEY="hunter2"', '"token": "hunter2"', "zk://me:hunter2@host", "x given-hunter2 y"],
)
def test_a_secret_that_someone_put_into_a_public_file_is_masked(line):
    assert "hunter2" not in "".join(lines.public(diff(line, ""), Masks(["given-hunter2"])))


def test_a_private_file_shows_a_changed_size():
    found = lines.private(diff("-Xmx1g", "-Xmx900m"), template(TEMPLATES[0]))
    assert found == ("--Xmx1g", "+-Xmx900m")


@pytest.mark.parametrize(("old", "source"), [("123456", ""), ("123456", "{{ pillar.secret }}"), ("abc", "x")])
def test_a_file_that_is_only_a_secret_shows_nothing(old, source):
    assert lines.private(diff(old, "new"), source) == (lines.HIDDEN,)


def test_a_number_next_to_a_telling_name_is_masked():
    assert lines.private(diff("password: 1234", ""), "password: {{ x }}")[0] == f"-password: {MASK}"


@pytest.mark.parametrize("seed", range(20))
def test_no_unknown_secret_of_a_private_file_is_shown(seed):
    chance = random.Random(seed)
    raw = chance.randbytes(32)
    encoded = base64.b64encode(raw).decode()
    secret = chance.choice([raw.hex(), encoded, f"{{PBKDF2}}10000${encoded}", f"$2b$10${encoded}", "correct-horse7"])
    source = template(chance.choice(TEMPLATES))
    old = f"{chance.choice(source.splitlines())}{chance.choice(' =:')}{secret}\n{secret}"
    shown = "".join(lines.private(diff(old, ""), source))
    assert not any(secret[at : at + 8] in shown for at in range(len(secret) - 7))


def test_the_output_is_bounded_and_has_no_control_characters():
    found = lines.public(diff("", "\n".join(["\x1b[2J" + "a " * 500] * 300)), Masks())
    assert (len(found), found[-1]) == (lines.MOST + 1, "(101 more lines)")
    assert all(len(line) <= 400 and "\x1b" not in line for line in found)
