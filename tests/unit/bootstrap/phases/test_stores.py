"""A run names a damaged store and its way back. tests/services/stores damages those of the real programs."""

import re
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from samples.more_topologies import one_host, with_settings
from stand_ins.failed_start import error_of, index_probe, quote

from bootstrap.base import paths
from bootstrap.base.errors import VerifyError
from bootstrap.health import reminders
from bootstrap.phases import causes, stores
from bootstrap.topology import config

LOGS = yaml.safe_load((Path(__file__).parents[3] / "samples/damaged_stores.yaml").read_text())
SHARDS = LOGS.pop("shards")["changed state"]
FOLDERS = {
    "zookeeper": "/var/lib/zookeeper and /var/lib/zookeeper-log",
    "mesos-master": "/var/lib/mesos/master",
    "elasticsearch": "/var/lib/elasticsearch",
}
BACKUP = {"utopia-backup": {"destination": "/mnt/backup"}}
MANUAL = (paths.CHECKOUT / "docs/operate/incidents.md").read_text().partition("### A damaged store")[2]


@pytest.fixture(scope="module")
def clusters(tmp_path_factory):
    new = tmp_path_factory.mktemp
    specs = (one_host(new("a")), one_host(new("b"), settings=BACKUP), with_settings(new("c"), BACKUP))
    return dict(zip(("one", "saved", "three"), map(config.load, specs), strict=True))


@pytest.mark.parametrize(("unit", "damage"), [(unit, damage) for unit in LOGS for damage in LOGS[unit]])
def test_the_store_is_named_beside_the_reason_of_its_program(clusters, unit, damage):
    error = error_of(clusters["one"], unit, LOGS[unit][damage])
    assert error.cause.startswith(f"the store of {unit} is damaged on admin-1, in {FOLDERS[unit]};")
    assert any(line in error.lines[0] for line in LOGS[unit][damage])


@pytest.mark.parametrize(
    ("cluster", "unit", "members", "way"),
    [
        ("one", "zookeeper", 1, r"stop zookeeper .* on each member; .*bootstrap recovery --anew"),
        ("saved", "zookeeper", 1, r"^bootstrap restore --part zookeeper"),
        ("three", "zookeeper", 1, r"then bootstrap node replace control-1"),
        ("three", "zookeeper", 2, r"^bootstrap restore --part zookeeper"),
        ("one", "mesos-master", 1, r"stop mesos-master .* on each master"),
        ("three", "mesos-master", 1, r"stop mesos-master .* on control-1,"),
        ("three", "mesos-master", 2, r"stop mesos-master .* on each master"),
        ("one", "elasticsearch", 1, r"stop elasticsearch .* starts empty"),
        ("three", "elasticsearch", 1, r"stop elasticsearch .* on control-1, .* copies"),
        ("three", "elasticsearch", 2, r"your own copy"),
    ],
)
def test_the_way_back_depends_on_the_other_members_and_is_in_the_manual(clusters, cluster, unit, members, way):
    step = error_of(clusters[cluster], unit, next(iter(LOGS[unit].values())), members=members).next_step
    assert re.search(way, step)
    assert all(command in MANUAL for command in re.findall(r"bootstrap \w+(?: replace| --part \w+| --anew)?", step))
    assert stores.set_aside("UNIT", ["FOLDERS"]) in MANUAL


@pytest.mark.parametrize(
    "reason",
    ["No space left on device", "log.1 (Permission denied)", "java.lang.OutOfMemoryError", "Read-only file system"],
)
def test_a_store_that_cannot_be_used_is_not_called_damaged(clusters, reason):
    lines = [*LOGS["zookeeper"]["empty log"], f"Caused by: {reason}"]
    assert error_of(clusters["saved"], "zookeeper", lines).cause == f"zookeeper exits on admin-1: Caused by: {reason}"


def test_damage_that_the_program_has_passed_over_is_not_the_cause(clusters):
    first, *trace = LOGS["zookeeper"]["changed snapshot"]
    lines = ["[WARN] FileSnap - problem reading snap file", *trace, first, "java.net.BindException: Address in use"]
    assert "store" not in error_of(clusters["saved"], "zookeeper", lines).cause


def test_failed_checks_name_the_store_too(clusters):
    salt = SimpleNamespace(call=lambda *_, **__: {"admin-1": [quote("zookeeper", LOGS["zookeeper"]["empty epoch"])]})
    error = VerifyError("1 check failed")
    causes.add_broken_units(SimpleNamespace(cluster=clusters["saved"], salt=salt, present=list), ["admin-1"], error)
    assert error.next_step.startswith("bootstrap restore --part zookeeper")


@pytest.mark.parametrize(("cluster", "is_lost"), [("one", True), ("three", False)])
def test_only_a_single_member_has_lost_what_its_own_store_lacks(clusters, cluster, is_lost):
    empty = ["this node has not previously joined a bootstrapped cluster, and [cluster.initial_master_nodes] is empty"]
    for lines, way in ((SHARDS, "`es DELETE /applogs-2026-12-02`"), (empty, "starts empty")):
        assert (way in error_of(clusters[cluster], "elasticsearch", lines, exits=False).next_step) is is_lost


@pytest.mark.parametrize(
    ("explained", "members", "is_lost"),
    [
        ({"can_allocate": "no_valid_shard_copy"}, 3, True),
        ({"can_allocate": "no", "unassigned_info": {"details": "Caused by: o.e.TranslogCorruptedException"}}, 3, True),
        ({"can_allocate": "no_valid_shard_copy"}, 5, False),  # an absent member may have it
        ({"can_allocate": "no", "unassigned_info": {"details": "No space left on device"}}, 3, False),
        ({"can_allocate": "awaiting_info"}, 3, False),
        (TimeoutError("timed out"), 3, False),
    ],
)
def test_indices_without_an_intact_copy_are_named(clusters, explained, members, is_lost):
    def call(_method, path, _body):
        if "explain" in path and isinstance(explained, OSError):
            raise explained
        shards = [("a", "p", "UNASSIGNED"), ("b", "p", "STARTED"), ("b", "r", "UNASSIGNED"), ("c", "p", "UNASSIGNED")]
        rows = [{"index": index, "shard": "0", "prirep": kind, "state": state} for index, kind, state in shards]
        return rows if "_cat" in path else explained if "explain" in path else {"status": "red", "number_of_nodes": 3}

    answer = index_probe(call, members)
    assert (answer["ready"], answer["mode"]) == (False, "leader")
    error = error_of(clusters["three"], "elasticsearch", exits=False, detail=answer["detail"])
    assert ("`es DELETE /a,c`" in error.next_step, FOLDERS["elasticsearch"] in error.cause) == (is_lost, is_lost)


def test_the_printed_command_deletes_nothing_and_status_finds_its_folder(clusters, tmp_path):
    store = tmp_path / "it's mine"
    for name in ("_state/a", ".hidden", "lost+found/b", "set-aside-1/c"):
        (store / name).parent.mkdir(parents=True, exist_ok=True)
        (store / name).touch()
    command = f"systemctl() {{ :; }}; {stores.set_aside('x', [str(store)])}"
    subprocess.run(["sh", "-c", command], check=True)
    kept, old, new = sorted(store.iterdir())
    assert (kept.name, old.name) == ("lost+found", "set-aside-1")
    assert {file.name for file in new.rglob("*")} == {".hidden", "_state", "a"}
    patterns = set(reminders._patterns(clusters["one"], clusters["one"].nodes[0]))
    assert {f"{folder}/set-aside-[0-9]*" for text in FOLDERS.values() for folder in text.split(" and ")} <= patterns
