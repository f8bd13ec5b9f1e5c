"""The records of admin node and state folder during a run."""

from types import SimpleNamespace

import pytest

from bootstrap import __version__
from bootstrap.base.errors import ReleaseError
from bootstrap.base.process import Result
from bootstrap.phases import upgrade
from bootstrap.phases.execute import select
from bootstrap.state import state_folder
from bootstrap.topology import config, plan, release_record
from bootstrap.topology.release_record import Record, unrecorded


class Admin:
    """An admin node that has only its record."""

    def __init__(self, text):
        self.text = text

    def run(self, node, command, **_):
        return Result(node, int(upgrade.FILE not in command), self.text, "")

    def put_tree(self, node, files):
        self.text = files[upgrade.FILE][0].decode()
        return Result(node, 0, "", "")


@pytest.fixture
def context(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))

    def make(admin, ours=None):
        if ours:
            release_record.keep("small", ours)
        made = plan.make(config.load("small"))
        state_folder.claim(made.cluster)
        return SimpleNamespace(plan=made, cluster=made.cluster, hosts=Admin(admin), absent=frozenset())

    return make


def test_an_upgrade_is_complete_when_all_roles_have_passed(context):
    run = context("0.1.0\n", unrecorded("0.1.0"))
    names = {phase.name for phase in run.plan.phases}
    for _attempt in range(2):
        upgrade.compare(run)
        upgrade.begin(run)
        upgrade.finish(run, names - {"ingress"})
        assert release_record.read("small") == Record(__version__, "0.1.0", "0.1.0")
    run.absent = {"agent-1"}
    upgrade.finish(run, names)
    assert release_record.read("small").previous == "0.1.0"
    run.absent = frozenset()
    upgrade.finish(run, names - {"verify"})
    assert run.hosts.text == release_record.read("small").text() == Record(__version__, "0.1.0").text()


@pytest.mark.parametrize("admin", ["0.1.0", Record(first="0.1.0").text()])
def test_a_wrong_state_folder_is_corrected_before_its_plan_runs(context, admin):
    with pytest.raises(ReleaseError, match="is corrected"):
        upgrade.compare(context(admin))
    again = context(admin)
    upgrade.compare(again)
    assert again.cluster.openings


@pytest.mark.parametrize("admin", ["", "0.2.0", "\ufffd\0", '{"release": "0.'])
def test_an_admin_node_without_a_record_gets_ours(context, admin):
    run = context(admin, Record(first="0.1.0"))
    upgrade.compare(run)
    upgrade.begin(run)
    assert run.hosts.text == Record(first="0.1.0").text()


@pytest.mark.parametrize(("admin", "problem"), [(Record("9.0.0").text(), "too old"), ("0.2.0", "needs the phase salt")])
def test_single_phases_do_not_change_another_release(context, admin, problem):
    run = context(admin, unrecorded("0.2.0"))
    upgrade.check_choice(run, select(run.plan, only=["artifacts"]))
    with pytest.raises(ReleaseError, match=problem):
        upgrade.check_choice(run, select(run.plan, only=["ingress"]))
    assert release_record.read("small") == unrecorded("0.2.0")
