"""`status` of the admin node."""

from dataclasses import replace

import pytest

from bootstrap.health import View, admin
from bootstrap.health.net import UnansweredError
from bootstrap.topology import config


@pytest.mark.parametrize(
    ("roles", "master", "named"),
    [
        (["backup"], "refuses connections", True),
        (["backup"], "does not answer in time", False),
        (["backup"], "", False),
        ([], "refuses connections", False),
    ],
)
def test_a_restore_is_named_if_nothing_answers_and_backups_exist(monkeypatch, roles, master, named):
    def get(*_arguments, **_options):
        raise UnansweredError("refuses connections")

    monkeypatch.setattr(admin, "get", get)
    monkeypatch.setattr(admin, "open_ports", lambda targets, **_: dict.fromkeys(targets, master))
    local = config.load("local")
    view = View(replace(local, nodes=(replace(local.nodes[0], roles=("admin", *roles)),)))
    view.ca.parent.mkdir(parents=True)
    view.ca.touch()
    first, second, *_ = admin.check(view)
    assert ("restore a backup" in first.next_step, "journalctl" in second.next_step) == (named, True)
