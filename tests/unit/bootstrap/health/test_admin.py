"""`status` of the admin node."""

from dataclasses import replace

import pytest

from bootstrap.health import View, admin, exits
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


def shown(socket="active", restarts=0, **states):
    """Return the answer of `systemctl show`. Services are inactive unless they are named."""
    blocks = [f"Id=salt-api.socket\nActiveState={socket}"]
    for name in ("awake", "api", "master", "minion"):
        blocks.append(f"NRestarts={restarts}\nId=salt-{name}.service\nActiveState={states.get(name, 'inactive')}")
    return "\n\n".join(blocks)


@pytest.mark.parametrize(
    ("answer", "state"),
    [
        (shown(), "ok"),
        (shown(awake="activating", master="activating"), "ok"),
        (shown(awake="active", master="active", minion="active", api="activating"), "ok"),
        (shown(awake="deactivating", master="deactivating"), "ok"),
        ("", "unasked"),
        (shown(socket="inactive"), "failed"),
        (shown(master="failed"), "failed"),
        (shown(awake="active", api="active", minion="active"), "failed"),
        (shown(awake="active", api="activating", restarts=3), "failed"),
    ],
)
def test_a_sleeping_salt_is_no_fault_and_is_not_woken(monkeypatch, answer, state):
    local, asked = config.load("local"), []
    monkeypatch.setattr(admin, "get", lambda _address, port, *_, **__: asked.append(port))
    monkeypatch.setattr(admin, "open_ports", lambda targets, **_: dict.fromkeys(targets, "refuses connections"))
    monkeypatch.setattr(exits, "over_ssh", lambda *_: answer)
    view = View(replace(local, nodes=local.nodes[:1]))
    view.ca.parent.mkdir(parents=True)
    view.ca.touch()
    assert [health.state for health in admin.check(view)] == [state]
    assert (local.port("admin", "salt-api") in asked) == (state == "failed")
