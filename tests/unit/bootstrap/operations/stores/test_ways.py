"""Which way back is chosen. tests/services/stores takes them with the real programs."""

from itertools import product
from types import SimpleNamespace

import pytest
from samples.more_topologies import with_settings

from bootstrap.base.errors import BackupError, RefusedError
from bootstrap.base.report import Report
from bootstrap.cli import recovery
from bootstrap.health import Health
from bootstrap.operations.recovery import plans
from bootstrap.operations.stores import conducting, masters, repair, zookeeper
from bootstrap.operations.stores.repair import Copy, Repair, Survey
from bootstrap.topology import config, plan, stores

NODES = ("control-1", "control-2", "control-3")
COPIES = {
    "intact": Copy({}, {"zxid": 9, "time": 900}),
    "damaged": Copy({"log.1": "is missing"}, {"zxid": 5, "time": 500, "known": 9}),
    "empty": Copy({}, {"empty": True}),
}


@pytest.fixture(scope="module")
def made(tmp_path_factory):
    settings = {"utopia-backup": {"destination": "/mnt/backup"}}
    return plan.make(config.load(with_settings(tmp_path_factory.mktemp("site"), settings)))


@pytest.fixture
def choose(made, monkeypatch):
    monkeypatch.setattr("bootstrap.health.zookeeper.check", lambda _: [])
    monkeypatch.setattr("bootstrap.phases.live.members.serving", lambda *_: {NODES[0]: True})
    monkeypatch.setattr(Repair, "newest_backup", lambda *_: None)
    return lambda *kinds, store="zookeeper": conducting._CHOOSE[store](Repair(made, Report(), store), survey(*kinds))


def survey(*kinds):
    copies = {node: COPIES[kind] for node, kind in zip(NODES, kinds, strict=True) if kind != "away"}
    serving = frozenset(node for node, copy in copies.items() if not copy.damage)
    return Survey(copies, serving, {node: "no SSH" for node in NODES if node not in copies})


def test_the_command_offers_each_store():
    assert recovery.STORES == stores.NAMES == tuple(conducting._CHOOSE)


@pytest.mark.parametrize("store", ["zookeeper", "mesos-master"])
def test_only_an_intact_majority_needs_no_question(choose, store):
    for kinds in (each for each in product((*COPIES, "away"), repeat=3) if "damaged" in each):
        if "away" in kinds:
            with pytest.raises(RefusedError, match="nothing is given up"):
                choose(*kinds, store=store)
        elif kinds.count("intact") == 2:
            way = choose(*kinds, store=store)
            assert (way.losses, [phase.nodes for phase in way.phases]) == ((), [(NODES[kinds.index("damaged")],)])
        else:
            way = choose(*kinds, store=store)
            assert way.losses
            assert "intact" not in kinds or NODES[kinds.index("intact")] in way.action


def test_members_that_differ_are_no_verified_majority(choose, monkeypatch):
    monkeypatch.setattr("bootstrap.health.zookeeper.check", lambda _: [Health("zookeeper", NODES[1], "firing", "")])
    with pytest.raises(RefusedError, match="no majority is verified"):
        choose("damaged", "intact", "intact")


@pytest.mark.parametrize(("taken", "source"), [(499, "mark"), (501, "load")])
def test_a_backup_is_used_only_if_it_is_newer(choose, made, monkeypatch, taken, source):
    order = SimpleNamespace(backup="b", keys=())
    restore = SimpleNamespace(order=order, effects=["lost"], phases=lambda: plans.restore(made, other_key=False))
    monkeypatch.setattr(zookeeper, "ZooKeeper", lambda *_: restore)
    monkeypatch.setattr(Repair, "newest_backup", lambda *_: SimpleNamespace(name="b", taken=taken))
    names = " ".join(phase.name for phase in choose(*["damaged"] * 3).phases)
    assert f"stop repair zookeeper {source} start finish adopt" in names


def test_a_silent_backup_service_is_part_of_the_question(choose, monkeypatch):
    def fail(*_):
        raise BackupError("no answer")

    monkeypatch.setattr(Repair, "newest_backup", fail)
    assert "A backup may be newer, but is unknown: no answer" in choose(*["damaged"] * 3).losses


def test_a_source_that_is_damaged_during_the_question_stops_the_repair(choose, made, monkeypatch):
    way = choose("damaged", "intact", "intact")
    monkeypatch.setattr(Repair, "survey", lambda _: survey("damaged", "damaged", "intact"))
    with pytest.raises(RefusedError, match="has changed"):
        conducting._require_same(way, Repair(made, Report(), "zookeeper"), None)


@pytest.mark.parametrize("agent", ["late", "dead", "stuck"])
def test_no_scheduler_runs_while_the_masters_lack_a_running_agent(made, monkeypatch, agent):
    done, warnings = [], []
    names = [node.name for node in made.cluster.with_role("mesos-agent")]

    def check(_view):
        done.append("look")
        known = names if agent == "late" and done.count("look") > 1 else names[1:]
        return [Health("mesos-agent", name, "ok" if name in known else "failed", "") for name in names]

    context = Repair(made, SimpleNamespace(progress=print, warning=warnings.append), stores.MASTER)
    monkeypatch.setattr(context, "shell", lambda _node, command, _what: done.append(command) or "[]")
    monkeypatch.setattr(context, "serving", lambda: frozenset(NODES))
    monkeypatch.setattr(masters.mesos, "check", check)
    monkeypatch.setattr(masters, "open_ports", lambda ports, **_: dict.fromkeys(ports, "refuses" * (agent == "dead")))
    monkeypatch.setattr(repair, "START_SECONDS", -1 if agent == "stuck" else 600)
    masters._replace("-", context)
    assert [each.removeprefix("systemctl ") for each in done if stores.PROGRAM not in each] == [
        *["stop utopia-scheduler"] * 3,
        *["stop mesos-master"] * 3,
        *["start mesos-master"] * 3,
        *["look"] * (2 if agent == "late" else 1),
        *["start utopia-scheduler"] * 3,
    ]
    assert warnings == [f"{names[0]} has not registered, so its tasks will be replaced"] * (agent == "stuck")
