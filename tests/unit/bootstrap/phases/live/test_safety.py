"""What stops an operation: lost majorities, the last edge, and last copies."""

from __future__ import annotations

from itertools import combinations
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from samples.more_topologies import one_host, with_backup
from stand_ins.folder_nodes import FolderDisks

from bootstrap.base.errors import RefusedError
from bootstrap.phases import Context
from bootstrap.phases.live import index, last_copies, members, safety
from bootstrap.topology import config, plan
from utopia_lib.model.names import data_folder
from utopia_lib.readers.index import copies

PLAN = plan.make(config.load("local"))


def subsets(names: str) -> list[tuple[str, ...]]:
    return [each for size in range(len(names) + 1) for each in combinations(names, size)]


@pytest.mark.parametrize("every", ["abc", "abcde"])
@pytest.mark.parametrize("for_good", [False, True])
def test_a_working_majority_is_never_lost_whatever_is_accepted(every: str, for_good: bool) -> None:
    for serving in (each for each in subsets(every) if 2 * len(each) > len(every)):
        for nodes in subsets(every):
            reasons = list(safety.judge("zookeeper", every, serving, nodes, for_good=for_good, accepted=safety.ROLES))
            assert bool(reasons) == (2 * len({*serving} - {*nodes}) < len(every)), (serving, nodes)


@pytest.mark.parametrize(
    ("role", "every", "serving", "for_good", "accepted", "remedy"),
    [
        ("zookeeper", "abc", "ab", False, True, "repair c first"),
        ("zookeeper", "a", "a", False, False, "--accept-downtime zookeeper"),
        ("zookeeper", "a", "a", False, True, ""),
        ("zookeeper", "a", "a", True, True, "more nodes first"),
        ("zookeeper", "a", "", True, True, "more nodes first"),
        ("zookeeper", "abc", "", False, False, ""),  # a reboot may be the repair
        ("zookeeper", "abc", "", True, False, "repair b, c first"),
        ("zookeeper", "ab", "b", True, False, ""),  # it has left the ensemble in an earlier run
        ("mesos-master", "abc", "b", True, False, "repair c first"),
        ("ingress", "ab", "a", False, True, "repair b first"),
        ("ingress", "a", "a", True, False, "--accept-downtime ingress"),
        ("ingress", "a", "", True, False, ""),
    ],
)
def test_node_a_leaves(role: str, every: str, serving: str, for_good: bool, accepted: bool, remedy: str) -> None:
    found = list(safety.judge(role, every, serving, ["a"], for_good=for_good, accepted=[role] * accepted))
    assert [line.endswith(remedy) for line in found] == [True] * bool(remedy)


def copy(name: str, state: str, node: str | None) -> dict[str, Any]:
    return {"index": name, "shard": "0", "state": state, "node": node}


def write(context: Any, node: str, path: str) -> Path:
    (file := Path(context.hosts.moved(node, path))).parent.mkdir(parents=True, exist_ok=True)
    file.touch()
    return file


@pytest.fixture
def context(monkeypatch: pytest.MonkeyPatch, tmp_path: Any) -> Any:
    made: Any = Context(PLAN, print)
    made.down, made.copies, made.damaged = set(), [], set()
    monkeypatch.setattr(safety.zookeeper_files, "findings", lambda _, nodes: (sorted(made.damaged & set(nodes)), {}))
    made._hosts = FolderDisks(tmp_path)
    for app in ("shop/db", "shop/old"):
        write(made, "agent-1", f"{data_folder(app)}/rows")
    scheduler = SimpleNamespace(with_data=lambda _hosts: [("agent-1", "shop/db")], applications=list)
    monkeypatch.setattr(last_copies, "Scheduler", lambda _: scheduler)
    monkeypatch.setattr(index, "shards", lambda _: copies(made.copies))
    monkeypatch.setattr(
        members,
        "serving",
        lambda _, role: {n.name: False for n in made.cluster.with_role(role) if n.name not in made.down},
    )
    return made


def reasons(context: Context, *nodes: str, **options: Any) -> str:
    try:
        safety.refuse_loss(context, nodes, **options)
    except RefusedError as error:
        return "\n".join(error.lines)
    return ""


def test_the_only_host_needs_one_consent_to_stop(context: Any, tmp_path: Any) -> None:
    context.cluster = config.load(one_host(tmp_path))
    (line,) = reasons(context, "admin-1", for_good=False).splitlines()
    assert reasons(context, "admin-1", for_good=False, accepted=[line.split("--accept-downtime ")[1]]) == ""
    assert reasons(context, "admin-1", for_good=False, accepted=safety.ROLES) == ""


@pytest.mark.parametrize("for_good", [False, True])
@pytest.mark.parametrize("damaged", subsets("123"))
def test_no_member_of_zookeeper_stops_without_an_intact_majority(context, damaged, for_good):
    context.damaged = {f"control-{number}" for number in damaged}
    found = reasons(context, "control-1", for_good=for_good, accepted=safety.ROLES)
    assert ("bootstrap recovery --store zookeeper" in found) == (len(damaged) > 1)
    assert reasons(context, "agent-1", for_good=False) == ""


def test_consent_to_downtime_does_not_give_up_the_memory_of_zookeeper(context, tmp_path):
    context.cluster, context.damaged = config.load(one_host(tmp_path)), {"admin-1"}
    for accepted in ([], ["mesos-agent"], safety.ROLES):
        (line,) = reasons(context, "admin-1", for_good=False, accepted=accepted).splitlines()
        assert "bootstrap recovery --store zookeeper" in line
    context.down = {"admin-1"}
    assert reasons(context, "admin-1", for_good=False) == "", "a stopped member has no memory to lose"


def test_each_last_copy_is_named_and_accepted_by_itself(context: Any) -> None:
    assert reasons(context, "agent-1", "admin-1", for_good=False) == ""
    assert reasons(context, "agent-1", "admin-1", for_good=True, lost=["/shop/old"]).splitlines() == [
        "agent-1 has the data of shop/db: utopia data move shop/db, or add --accept-data-loss shop/db",
        "admin-1 has the only copy of the registry's images: save its data folder, or add --accept-data-loss registry",
    ]
    assert "left behind" in reasons(context, "agent-1", for_good=True, lost=["shop/db"])


def test_a_former_folder_is_a_last_copy(context: Any) -> None:
    folder = write(context, "agent-1", f"{data_folder('shop/old')}/rows").parent
    folder.rename(f"{folder}@before-20261226-084015")
    assert reasons(context, "agent-1", for_good=True, lost=["shop/db"]) == (
        "agent-1 has the former folder before-20261226-084015 of shop/old: utopia data remove -a shop/old"
        " --host agent-1 --former before-20261226-084015, or add --accept-data-loss shop/old"
    )
    assert reasons(context, "agent-1", for_good=True, lost=["shop/db", "shop/old"]) == ""


def test_a_persistent_volume_with_files_is_a_last_copy(context: Any) -> None:
    work_dir, lost = PLAN.pillar["settings"]["mesos-agent"]["flags"]["work_dir"], ["shop/db", "shop/old"]
    file = write(context, "agent-1", f"{work_dir}/volumes/roles/marathon/db#data#1/rows")
    (line,) = reasons(context, "agent-1", for_good=True, lost=lost).splitlines()
    assert "(marathon/db#data#1)" in line
    assert reasons(context, "agent-1", for_good=True, lost=[*lost, line.split("--accept-data-loss ")[1]]) == ""
    file.unlink()
    assert reasons(context, "agent-1", for_good=True, lost=lost) == ""


@pytest.mark.parametrize("dead", subsets("12"))
@pytest.mark.parametrize("holders", subsets("12"))
def test_backups_do_not_leave_with_a_former_admin_node(context, tmp_path, holders, dead):
    names, folder = {"1": "control-2", "2": "admin-1"}, "/var/lib/backups"
    context.cluster = config.load(with_backup(tmp_path, {"destination": folder}))
    for each in holders:
        write(context, names[each], f"{folder}/config")
    context.lose({names[each]: "down" for each in dead})
    found = reasons(context, "control-2", for_good=True)
    assert found.endswith("on admin-1, or add --accept-data-loss backup") == (holders == ("1",) and not dead)
    assert reasons(context, "control-2", for_good=True, lost=["backup"]) == ""
    assert reasons(context, "control-2", for_good=False) == ""


def test_the_scheduler_knows_the_data_of_a_dead_agent(context: Any) -> None:
    context.lose({"agent-1": "down"})
    assert reasons(context, "agent-1", for_good=True).endswith("--accept-data-loss shop/db")


def test_a_copy_that_is_still_made_does_not_count(context: Any) -> None:
    context.copies = [
        copy("safe", "STARTED", "control-1"),
        copy("safe", "STARTED", "control-2"),
        copy("alone", "RELOCATING", "control-1 -> 10.0.0.2 x1 control-2"),
        copy("alone", "INITIALIZING", "control-3"),
    ]
    assert "shards of alone:" in reasons(context, "control-1", for_good=False)
    assert "indices alone:" in reasons(context, "control-1", for_good=True)
    assert reasons(context, "control-1", for_good=True, shards_move=True) == ""
    assert reasons(context, "control-2", for_good=True) == ""


def test_missing_shards_may_be_on_the_dead_member(context: Any) -> None:
    context.copies, context.down = [copy("red", "UNASSIGNED", None)], {"control-1"}
    assert "indices red:" in reasons(context, "control-1", for_good=True, shards_move=True)
    assert reasons(context, "control-1", for_good=True, lost=["elasticsearch"]) == ""
