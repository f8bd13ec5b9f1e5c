"""Settings and phases of older releases."""

import pytest
from labs.lab import changed_copy

from bootstrap.phases.execute import select
from bootstrap.topology import config, plan


@pytest.fixture
def check(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    return lambda more: config.check(changed_copy(tmp_path, "small", lambda found: found["settings"].update(more)))


def test_settings_without_effect_are_warnings_with_their_lines(check):
    checked = check({"rsyslog": {"when_full": "drop-oldest"}, "zookeeper": {"ready_timeout": 9, "heap": "2g"}})
    assert [each.path for each in checked.warnings if each.line] == [
        "settings.rsyslog.when_full",
        "settings.zookeeper.ready_timeout",
    ]
    assert checked.cluster.settings["zookeeper"] == {"heap": "2g"}


@pytest.mark.parametrize(("more", "allowed"), [({}, True), ({"policy": {"/": {"privileged": False}}}, False)])
def test_allow_privileged_becomes_a_policy(check, more, allowed):
    checked = check({"utopia-scheduler": {"config": {"allow_privileged": True, **more}}})
    assert checked.cluster.settings["utopia-scheduler"]["config"] == {"policy": {"/": {"privileged": allowed}}}
    assert len(checked.warnings) == 1


@pytest.mark.parametrize("given", [{"allow_privileged": "false"}, {"allow_privileged": True, "policy": 3}])
def test_wrong_values_are_errors(check, given):
    assert check({"utopia-scheduler": {"config": given}}).cluster is None


def test_the_phase_seal_does_nothing(check):
    made = plan.make(check({}).cluster)
    assert select(made, skip=["seal"]) == select(made)
    assert select(made, only=["seal"]) == ()
    assert [phase.name for phase in select(made, start="seal")] == ["smoke", "verify"]


def test_a_withdrawn_version_is_a_warning(check, tmp_path):
    pinned = changed_copy(tmp_path, "small", lambda found: found.update(versions={"fluent-package": "5.0.8"}))
    checked = config.check(pinned)
    assert (checked.cluster.versions, [each.path for each in checked.warnings]) == ({}, ["versions.fluent-package"])
