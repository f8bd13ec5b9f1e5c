"""A new admin node gets Salt beside its builds."""

from unittest.mock import MagicMock

import pytest

from bootstrap.artifacts.admin_store import AdminStore
from bootstrap.base.errors import SaltError
from bootstrap.base.process import Result
from bootstrap.phases import Context, early_salt
from bootstrap.phases.execute import select
from bootstrap.phases.first_run import FirstRun
from bootstrap.topology import config, plan


@pytest.fixture
def build(monkeypatch):
    """Return a function that builds, and counts the commands beside the build. `statuses`: their exit statuses."""

    def builder(node, *_, on_line, **__):
        for name in ("mesos", "salt"):
            on_line(f'{{"progress": ["{name}", "ready"]}}')
        return Result(node, 0, "", "")

    def run(statuses, skip=()):
        made, second = plan.make(config.load("prod")), MagicMock()
        commands = second().__enter__().run
        commands.side_effect = [Result("admin-1", status, "", "disk full") for status in statuses]
        monkeypatch.setattr(early_salt, "Hosts", second)
        monkeypatch.setattr("bootstrap.artifacts.build_kit.pack", lambda *_: b"")
        context = Context(made, MagicMock())
        context.machines, context.first_run = (), FirstRun(made, select(made, skip=skip))
        store = AdminStore(made.cluster, MagicMock(run=builder), print)
        store.ensure = store._order
        context._fill(store)
        return commands.call_count

    return run


def test_only_a_run_with_phase_salt_installs_it_and_only_where_it_is_missing(build):
    assert (build([0, 0, 0]), build([1]), build([], skip=["salt"])) == (3, 1, 0)


def test_a_failure_names_its_cause(build):
    with pytest.raises(SaltError, match="could not be installed") as caught:
        build([0, 1])
    assert "disk full" in caught.value.lines
