"""Which of two backup services gets a command."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace

import pytest
from samples.more_topologies import with_backup

from bootstrap.backups import service
from bootstrap.base.errors import BackupError, UnreachableError
from bootstrap.base.process import Result
from bootstrap.topology import config
from utopia_lib.backups import errors, lines

REFUSALS = {"standby": errors.StandbyError("it is not elected"), "held": errors.HeldError("it is held")}


@pytest.fixture
def context(tmp_path, monkeypatch):
    """Return a context whose nodes behave as `kinds` says. The last kind of each stays."""
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    monkeypatch.setattr(service, "_PAUSE_SECONDS", 0)
    cluster = config.load(with_backup(tmp_path))
    (admin,) = cluster.with_role("admin")
    cluster = replace(cluster, nodes=(replace(admin, name="other", roles=("backup",)), admin))

    def run(node, _command, *, on_line=lambda _line: None, **_):
        kinds = made.kinds[node == "other"]
        kind = kinds.pop(0) if len(kinds) > 1 else kinds[0]
        if kind == "dead":
            raise UnreachableError(f"cannot reach {node}")
        made.reached.append(node)
        on_line(lines.error(REFUSALS[kind]) if kind in REFUSALS else lines.result({"node": node}))
        return Result(node, service._NOT_INSTALLED if kind == "bare" else 0, "", "")

    made = SimpleNamespace(cluster=cluster, hosts=SimpleNamespace(run=run), reached=[])
    return made


@pytest.mark.parametrize(
    ("command", "first", "second", "node"),
    [
        ("take", "well", "dead", "admin-1"),
        ("take", "standby", "well", "other"),
        ("take", "dead", "standby standby well", "other"),
        ("take", "standby standby well", "dead", "admin-1"),
        ("list", "dead", "well", "other"),
        ("verify", "bare", "well", "other"),
    ],
)
def test_a_command_reaches_the_service_that_can_do_it(context, command, first, second, node):
    context.kinds = first.split(), second.split()
    assert service.call(context, command) == {"node": node}


@pytest.mark.parametrize(
    ("command", "first", "second", "error"),
    [
        ("take", "standby", "standby", "not elected"),
        ("take", "held", "well", "held"),
        ("list", "dead", "dead", "cannot reach other"),
        ("load", "dead", "well", "cannot reach admin-1"),
    ],
)
def test_other_failures_stay(context, monkeypatch, command, first, second, error):
    monkeypatch.setattr(service, "_TAKEOVER_SECONDS", -1)
    context.kinds = [first], [second]
    with pytest.raises((BackupError, UnreachableError), match=error):
        service.call(context, command)


@pytest.mark.parametrize("change", [service.hold, service.release])
def test_a_hold_is_for_both_but_needs_only_the_admin_node(context, change):
    context.kinds = ["well", "well", "dead"], ["well", "dead"]
    change(context)
    change(context)
    assert context.reached == ["admin-1", "other", "admin-1"]
    with pytest.raises(UnreachableError):
        change(context)
