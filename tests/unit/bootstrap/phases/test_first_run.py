"""The order of work on a new node."""

from dataclasses import replace

import pytest

from bootstrap.base.errors import SaltError
from bootstrap.phases.execute import select
from bootstrap.phases.first_run import FirstRun
from bootstrap.topology import config, plan

SEVERAL = plan.make(config.load("local"))
SINGLE = replace(SEVERAL, cluster=replace(SEVERAL.cluster, nodes=SEVERAL.cluster.nodes[:1]))
PHASES = {phase.name: phase for phase in SEVERAL.phases}


def test_several_nodes_get_all_packages_at_once_but_none_of_a_skipped_role():
    wanted = FirstRun(SEVERAL, select(SEVERAL, skip=["alerts"])).pillar(PHASES["base"])["gather"]
    assert {"java", "docker", "prometheus"}.intersection(wanted["now"]) == {"java", "docker"}
    assert not wanted["later"]


def test_on_a_single_host_only_roles_with_later_packages_wait():
    run, installers = FirstRun(SINGLE, SINGLE.phases), []
    wanted = run.pillar(PHASES["base"])["gather"]
    assert "docker" in set(wanted["later"]) - set(wanted["now"])
    run.await_packages(PHASES["docker"], pytest.fail)
    run.note_changes(PHASES["base"])
    for name in ("zookeeper", "elasticsearch", "docker", "mesos-master"):
        run.await_packages(PHASES[name], lambda name=name: installers.append(name))
    assert installers == ["docker"]


def test_a_lost_job_fails_the_phase():
    def lost():
        raise SaltError("no return")

    run = FirstRun(SINGLE, SINGLE.phases)
    run.note_changes(PHASES["base"])
    with pytest.raises(SaltError):
        run.await_packages(PHASES["docker"], lost)


def test_no_role_yields_that_the_sample_application_needs():
    run = FirstRun(SEVERAL, SEVERAL.phases)
    yielding = {name for name, phase in PHASES.items() if run.pillar(phase).get("yields")}
    assert yielding
    assert yielding.isdisjoint({"alerts", "monitoring", "monitoring+elasticsearch"})
    assert yielding.isdisjoint(next(phase.needs for phase in select(SEVERAL) if phase.name == "smoke"))
