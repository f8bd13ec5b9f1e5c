"""A run names a damaged store and its way back. tests/services/stores damages those of the real programs."""

import json
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from samples.more_topologies import one_host, with_settings
from stand_ins.failed_start import error_of, index_probe, quote

from bootstrap.base.errors import VerifyError
from bootstrap.contracts import store_files
from bootstrap.contracts.settling import Patience
from bootstrap.contracts.verdict import Check, Verdict
from bootstrap.health import Health, View, reminders
from bootstrap.health import stores as health
from bootstrap.phases import causes
from bootstrap.topology import config, stores

LOGS = yaml.safe_load((Path(__file__).parents[3] / "samples/damaged_stores.yaml").read_text())
SHARDS = LOGS.pop("shards")["changed state"]
FOLDERS = {
    "zookeeper": "/var/lib/zookeeper and /var/lib/zookeeper-log",
    "mesos-master": "/var/lib/mesos/master",
    "elasticsearch": "/var/lib/elasticsearch",
    "prometheus": "/var/lib/prometheus",
    "registry": "/var/lib/docker-registry",
}
BACKUP = {"utopia-backup": {"destination": "/mnt/backup"}}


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


@pytest.mark.parametrize("store", stores.NAMES)
def test_status_verify_and_a_run_name_the_same_node_and_command(clusters, monkeypatch, store):
    cluster, unit, role = clusters["one"], stores.unit(store), stores.role(store)
    findings = {"damage": {"/a": "is missing"}}
    monkeypatch.setattr(health, "get", lambda *_, **__: SimpleNamespace(status=200, json=lambda: {unit: findings}))
    others = [Health(role, "", "failed", "no quorum", "bootstrap cluster"), Health(role, "admin-1", "ok", "")]
    row, other = health.first(health.check(View(cluster)), others)
    assert (row.node, row.detail) == ("admin-1", f"the store of {store} is damaged: /a is missing")
    assert row.next_step == other.next_step == View(cluster).command(f"recovery --store {store}")

    monkeypatch.setattr(store_files, "PATIENCE", patience := Patience(3600))
    host = SimpleNamespace(run=lambda _: SimpleNamespace(rc=0, stdout=json.dumps(findings)))
    with pytest.raises(AssertionError) as caught:
        patience.settles(store_files.check)(cluster, store, host)
    checks = Check(role, "healthy-1", "serves", "timed out"), Check(role, "admin-1", "intact", str(caught.value))
    verdict = Verdict("one", checks, (), 0, "one")
    causes.explain_checks(None, verdict, verified := verdict.error())
    for error in (verified, error_of(cluster, unit, ["damaged store: /a is missing"])):
        assert error.cause.startswith(f"the store of {store} is damaged on admin-1")
        assert error.next_step.replace(" --env one", "").startswith(f"bootstrap recovery --store {store} (")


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
    assert error.next_step.startswith("bootstrap recovery --store zookeeper")


@pytest.mark.parametrize(("cluster", "is_lost"), [("one", True), ("three", False)])
def test_only_a_single_member_has_lost_what_its_own_store_lacks(clusters, cluster, is_lost):
    empty = ["this node has not previously joined a bootstrapped cluster, and [cluster.initial_master_nodes] is empty"]
    for lines in (SHARDS, empty):
        assert ("--store" in error_of(clusters[cluster], "elasticsearch", lines, exits=False).next_step) is is_lost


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
    assert ("--store elasticsearch" in error.next_step, "no intact copy of a,c" in error.cause) == (is_lost, is_lost)


def test_status_finds_what_was_set_aside(clusters):
    patterns = set(reminders._patterns(clusters["one"], clusters["one"].nodes[0]))
    assert {f"{folder}/set-aside-[0-9]*" for text in FOLDERS.values() for folder in text.split(" and ")} <= patterns
