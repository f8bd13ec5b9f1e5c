"""Test the masks: no secret stays, and ordinary lines do."""

from __future__ import annotations

import base64
import json
import random
import string
import urllib.parse

import pytest

from bootstrap.health.diagnosis.masks import MASK, Masks

ENCODINGS = (
    str,
    json.dumps,
    repr,
    urllib.parse.quote,
    urllib.parse.quote_plus,
    lambda value: json.dumps(json.dumps(value)),
    lambda value: value.encode().hex(),
    lambda value: base64.urlsafe_b64encode(value.encode()).decode(),
    *(lambda value, user=user: base64.b64encode(f"{user}:{value}!".encode()).decode() for user in ("a", "ab", "abc")),
)


@pytest.mark.parametrize("seed", range(20))
def test_no_encoding_of_a_value_stays(seed):
    chance = random.Random(seed)
    value = "".join(chance.choices(string.ascii_letters + "\"\\/&%+ äß'", k=chance.randint(16, 30))).strip()
    masks = Masks([value])
    for encode in ENCODINGS:
        before, mask, after = masks.apply(f"got {encode(value)} here").partition(MASK)
        assert mask
        assert len(before) + len(after) <= len("got  here") + 12, "only quotes and the encoded neighbours stay"


def test_values_that_overlap_leave_nothing():
    assert Masks(["abcdefgh", "efghijkl", "abcdef"]).apply("<abcdefghijkl> <abcdef>") == f"<{MASK}> <{MASK}>"


def test_a_short_value_is_masked_as_a_word():
    assert Masks(["pin"]).apply("pin, pinned") == f"{MASK}, pinned"


@pytest.mark.parametrize(
    "line",
    [
        "Running docker run -e GREETING=a hunter2 --net bridge",
        '--task_environment={"greeting":"hunter2"}',
        "status cannot be handled: {'data': 'hunter2'}",
        r"{\"Env\": [\"greeting=hunter2\"]}",
        "DATABASE_URL=hunter2 ./start",
        "Authorization: Bearer hunter2hunter2",
        "Authorization: Token hunter2",
        'Get "https://example.org/a?sig=hunter2": timeout',
        "zk://mesos:a@hunter2@10.0.0.1:2181/mesos",
        '"GET /reset?code=hunter2 HTTP/1.1"',
        '{"smtp_password": "a hunter2"}',
        "-Dzookeeper.DigestAuthenticationProvider.superDigest=super:hunter2",
        "-----BEGIN EC PRIVATE KEY-----\nhunter2\n-----END EC PRIVATE KEY-----",
        r"-----BEGIN OPENSSH PRIVATE KEY-----\nhunter2",
    ],
)
def test_an_unknown_secret_is_found_by_its_shape(line):
    assert "hunter2" not in Masks().apply(f"{line}\nnext line")
    assert Masks().apply(f"{line}\nnext line").endswith("\nnext line")


@pytest.mark.parametrize(
    "line",
    [
        "Registered with master master@172.30.10.11:5050; given agent ID 3bbbe061-72d8-4776-802f-9a7fce55a10c-S0",
        "java.io.EOFException at /var/lib/zookeeper/log/version2/some/very/long/path/without/any/hyphen/log",
        f"pulled web@sha256:{'ab' * 32}",
    ],
)
def test_an_ordinary_line_stays(line):
    assert Masks(["a secret"]).apply(line) == line
