"""Our part leaves the shared files, and the owner's stays."""

import json
import random
import runpy

import pytest

from bootstrap.base import paths
from bootstrap.operations.uninstall.on_host import merged

MODULE = runpy.run_path(str(paths.SALT / "_modules/hosts_file.py"))
NAMES = {"node-1": "10.0.0.1", "node-1.lab.example": "10.0.0.1", "registry.lab.example": "10.0.0.1"}
LINES = (
    *("127.0.0.1 localhost", "127.0.0.1\tlocalhost", "::1 localhost ip6-localhost ip6-loopback", "", "# mine"),
    *("127.0.1.1 node-1", "127.0.1.1 node-1.example node-1  # cloud-init", "10.9.9.9 db db.example", "10.0.0.1 node-1"),
)
KEYS = ("dns", "log-opts", "live-restore")
OURS = {"dns": ["169.254.53.53"], "log-opts": {"env": "MESOS_TASK_ID"}, "live-restore": True}


def set_up(text):
    """Return the hosts file as a run writes it."""
    MODULE["_others"].__globals__["_lines"] = lambda _file: text.splitlines()
    template = (paths.SALT / "base/files/hosts").read_text().splitlines()
    ours = ["10.0.0.1 node-1 node-1.lab.example", "10.0.0.1 registry.lab.example", MODULE["LAST"]]
    return "\n".join([*template[:4], *ours, *MODULE["_others"](NAMES, "lab.example")]) + "\n"


def test_the_hosts_file_returns_byte_for_byte():
    seeded = random.Random(65)
    for _ in range(300):
        original = "\n".join(seeded.choices(LINES, k=seeded.randint(1, 7))) + seeded.choice(("\n", "\n\n"))
        assert merged.hosts(set_up(set_up(original)), original) == original
        assert merged.hosts(original, original) == original


@pytest.mark.parametrize("original", ["127.0.1.1 node-1 other\n", ""])
def test_later_lines_stay_also_without_a_copy(original):
    found = merged.hosts(set_up("127.0.1.1 node-1 other\n") + "10.1.1.1 new\n", original)
    assert found.splitlines() == [LINES[0], LINES[2], "127.0.1.1 node-1 other", "10.1.1.1 new"]


def test_docker_gets_the_settings_of_the_owner():
    original = '{"bip":   "10.1.0.1/16", "log-opts": {"max-size": "1m"}}'
    now = json.loads(original) | OURS
    assert merged.daemon(json.dumps(now), original, KEYS) == merged.daemon("", original, KEYS) == original
    later = merged.daemon(json.dumps(now | {"debug": True}), original, KEYS)
    assert json.loads(later) == json.loads(original) | {"debug": True}
    assert merged.daemon(later, original, KEYS) == later


@pytest.mark.parametrize("original", ["", json.dumps(OURS)])
def test_a_file_that_was_ours_alone_goes(original):
    assert merged.daemon(json.dumps(OURS), original, KEYS) == ""
