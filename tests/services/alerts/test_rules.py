"""Test every alert rule with promtool: it fires for its failure, and not for a healthy cluster."""

from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path
from typing import Any

import pytest
from labs import alert_rules
from labs.lab import changed_copy

from bootstrap import cli as bootstrap_cli
from bootstrap.topology import config, plan
from utopia import cli as utopia_cli

OPERATION = "utopia_operation_running"
Series = dict[str, str]
NODE = 'node="n"'
SILENT = 'utopia_host_silent{{node="admin-1",host="{}"}}'
FAILING = 'utopia_job_failing{{app="/x",scheduled_job="j",node="{}"}}'


def growing(step: int) -> str:
    return f"0+{step}x120"


def gauge(name: str) -> tuple[Series, Series]:
    return {name: "1x120"}, {name: "0x120"}


def days(name: str, limit: int) -> tuple[Series, Series]:
    return {name: f"{limit * 86400 + 1}x120"}, {name: f"{limit * 86400}x120"}


# Alert -> (metrics of the failure, those of a healthy cluster). `local` has 3 masters, 3 members and 2 agents.
CASES: dict[str, tuple[Series, Series]] = {
    "NodeDown": (
        {f'up{{job="utopia",{NODE}}}': "0x120", SILENT.format("n"): "1x120"},
        {f'up{{job="utopia",{NODE}}}': "0x120"},
    ),
    "NodesUnreachable": tuple({SILENT.format(name): "1x120" for name in names} for names in ("abcd", "abc")),
    "NoMetrics": ({f'up{{job="utopia",{NODE}}}': "0x120"}, {f'up{{job="utopia",{NODE}}}': "1x120"}),
    "PartDown": ({'utopia_part_up{part="docker"}': "0x120"}, {'utopia_part_up{part="docker"}': "1x120"}),
    "NodeProofFails": ({'utopia_proof_step_failed{step="pull"}': "1x120"}, {"utopia_proof_problems": "0x120"}),
    "DiskFilling": (
        {'node_filesystem_avail_bytes{device="d"}': "14x120", 'node_filesystem_size_bytes{device="d"}': "100x120"},
        {'node_filesystem_avail_bytes{device="d"}': "16x120", 'node_filesystem_size_bytes{device="d"}': "100x120"},
    ),
    "MemoryLow": (
        {"node_memory_MemAvailable_bytes": "4x120", "node_memory_MemTotal_bytes": "100x120"},
        {"node_memory_MemAvailable_bytes": "6x120", "node_memory_MemTotal_bytes": "100x120"},
    ),
    "ClockOff": ({"node_time_seconds": "10+60x120"}, {"node_time_seconds": "1+60x120"}),
    "OwnNameWrong": ({"utopia_own_name_right": "0x120"}, {"utopia_own_name_right": "1x120"}),
    "UnitFailed": ({'utopia_unit_failed{unit="u"}': "1x120"}, {}),
    "RestartDue": ({'utopia_restart_due_seconds{service="s"}': growing(60)}, {}),
    "UpgradeStopped": tuple({"utopia_upgrade_unfinished": "1x120", OPERATION: each} for each in ("1x9 0x99", "1x120")),
    "UpgradeLeftNode": ({f'utopia_upgrade_left{{left="{name}",{NODE}}}': "1x120" for name in "ab"}, {}),
    "UpgradeMissing": ({"utopia_upgrade_started_seconds": "0x120"}, {"utopia_upgrade_started_seconds": "0x50 3000x70"}),
    "UpgradeNeverRan": ({}, {"utopia_upgrade_started_seconds": "_x50 3000x70"}),
    "CertificateEnds": (
        {'utopia_certificate_ends_seconds{port="1"}': f"{20 * 86400}x120"},
        {'utopia_certificate_ends_seconds{port="1"}': f"{22 * 86400}x120"},
    ),
    "CaEnds": ({"utopia_ca_ends_seconds": f"{179 * 86400}x120"}, {"utopia_ca_ends_seconds": f"{181 * 86400}x120"}),
    "EdgeCertificateEnds": (
        {'utopia_router_certificate_ends_seconds{source="team",name="a"}': f"{20 * 86400}x120"},
        {
            'utopia_router_certificate_ends_seconds{source="team",name="a"}': f"{22 * 86400}x120",
            'utopia_router_certificate_ends_seconds{source="acme",name="b"}': f"{5 * 86400}x120",
        },
    ),
    "EdgeCertificateExpired": (
        {'utopia_router_certificate_ends_seconds{source="acme",name="a"}': "1x120"},
        {'utopia_router_certificate_ends_seconds{source="acme",name="a"}': "86400x120"},
    ),
    "AcmeFails": (
        {'utopia_router_acme_failures{name="a"}': "3x120"},
        {'utopia_router_acme_failures{name="a"}': "3x5"},
    ),
    "CertificateInvalid": (
        {'utopia_certificate_valid{port="1"}': "0x120"},
        {'utopia_certificate_valid{port="1"}': "1x120"},
    ),
    "SecurityUpdatesDue": days('utopia_security_updates_seconds{of="host"}', 8),
    "BaseImageOld": days('utopia_security_updates_seconds{of="image"}', 8),
    "UpdatesUnknown": days('utopia_updates_unchecked_seconds{of="host"}', 2),
    "RebootDue": days("utopia_reboot_due_seconds", 2),
    "RaidDegraded": (
        {'node_md_disks_required{device="md0"}': "2x120", 'node_md_disks{device="md0",state="active"}': "1x120"},
        {'node_md_disks_required{device="md0"}': "2x120", 'node_md_disks{device="md0",state="active"}': "2x120"},
    ),
    "ZooKeeperNoLeader": (
        {'zookeeper_server_state{node="a",state="leader"}': "0x120"},
        {'zookeeper_server_state{node="a",state="leader"}': "1x120"},
    ),
    "ZooKeeperMemberMissing": (
        {f'zookeeper_server_state{{node="{n}",state="follower"}}': "1x120" for n in "ab"},
        {f'zookeeper_server_state{{node="{n}",state="follower"}}': "1x120" for n in "abc"},
    ),
    "ZooKeeperDataLarge": (
        {"zookeeper_approximate_data_size": "300000000x120"},
        {"zookeeper_approximate_data_size": "30000x120"},
    ),
    "FailoverStoreNoLeader": ({"etcd_server_has_leader": "0x120"}, {"etcd_server_has_leader": "1x120"}),
    "FailoverStoreMemberMissing": tuple(
        {f'etcd_server_has_leader{{node="{n}"}}': "1x120" for n in names} for names in ("ab", "abc")
    ),
    "MesosNoLeader": (
        {f'mesos_master_elected{{node="{n}"}}': "0x120" for n in "abc"},
        {'mesos_master_elected{node="a"}': "1x120", 'mesos_master_elected{node="b"}': "0x120"},
    ),
    "MesosRegistryNotWhole": (
        {"mesos_registrar_log_ensemble_size": "2x120"},
        {"mesos_registrar_log_ensemble_size": "3x120"},
    ),
    "AgentGone": ({"mesos_master_slaves_active": "1x120"}, {"mesos_master_slaves_active": "2x120"}),
    "AgentsUnreachable": (
        {"mesos_master_slaves_unreachable": "1x120", "mesos_master_slaves_active": "1x120"},
        {"mesos_master_slaves_unreachable": "1x120", "mesos_master_slaves_active": "2x120"},
    ),
    "TasksLost": (
        {"mesos_master_tasks_lost": growing(2), "mesos_master_tasks_gone": "0x120"},
        {"mesos_master_tasks_lost": "7x120", "mesos_master_tasks_gone": "0x120"},
    ),
    "OrphanContainers": ({"utopia_orphan_containers": "1x120"}, {"utopia_orphan_containers": "0x120"}),
    "MarathonAway": ({'up{job="marathon",node="a"}': "0x120"}, {'up{job="marathon",node="a"}': "1x120"}),
    "FrameworkGone": ({"mesos_master_frameworks_active": "0x120"}, {"mesos_master_frameworks_active": "1x120"}),
    "StoreLost": gauge("utopia_store_lost_gauge"),
    "DeploymentStuck": (
        {"marathon_deployments_active_gauge": "1x120"},
        {"marathon_deployments_active_gauge": "1 0 1 0 1 0 1 0 0x112"},
    ),
    "ApplicationRestarts": (
        {'utopia_app_started_total{app="/x"}': growing(1)},
        {'utopia_app_started_total{app="/x"}': "9x120"},
    ),
    "DatabaseWithoutStandby": (
        {'utopia_database_healthy_members{database="shop/db"}': "1x120"},
        {'utopia_database_healthy_members{database="shop/db"}': "2x120"},
    ),
    "ApplicationMemory": (
        {'utopia_app_memory_share{app="/x"}': "0.97x120"},
        {'utopia_app_memory_share{app="/x"}': "0.5x120"},
    ),
    "ApplicationThrottled": (
        {
            'utopia_app_cpu_throttled_periods_total{app="/x"}': growing(6),
            'utopia_app_cpu_periods_total{app="/x"}': growing(10),
        },
        {
            'utopia_app_cpu_throttled_periods_total{app="/x"}': growing(1),
            'utopia_app_cpu_periods_total{app="/x"}': growing(10),
            'utopia_app_cpu_throttled_periods_total{app="/hello"}': growing(6),
            'utopia_app_cpu_periods_total{app="/hello"}': growing(10),
        },
    ),
    "JobFailed": (
        {FAILING.format("a"): "1x120", "utopia_runs_active_gauge": "0x120"},
        {FAILING.format("a"): "1x88 0x30", "utopia_runs_active_gauge": "0x120"},
    ),
    "RouterStale": ({"utopia_router_view_age_seconds": "200x120"}, {"utopia_router_view_age_seconds": "20x120"}),
    "RouterNotApplied": ({"utopia_router_applied": "0x120"}, {"utopia_router_applied": "1x120"}),
    "ReloadsFail": (
        {"utopia_router_failed_reloads_total": growing(1)},
        {"utopia_router_failed_reloads_total": "3x120"},
    ),
    "EdgeCutsConnections": (
        {"utopia_router_old_processes_bytes": "90x120", "utopia_router_old_processes_limit_bytes": "100x120"},
        {"utopia_router_old_processes_bytes": "70x120", "utopia_router_old_processes_limit_bytes": "100x120"},
    ),
    "EdgeErrors": (
        {
            'haproxy_frontend_http_responses_total{code="5xx"}': growing(6),
            "haproxy_frontend_http_requests_total": growing(99),
        },
        {
            'haproxy_frontend_http_responses_total{code="5xx"}': growing(1),
            "haproxy_frontend_http_requests_total": growing(99),
        },
    ),
    "ElasticsearchRed": (
        {'elasticsearch_cluster_health_status{color="red"}': "1x120"},
        {'elasticsearch_cluster_health_status{color="red"}': "0x120"},
    ),
    "ElasticsearchYellow": (
        {'elasticsearch_cluster_health_status{color="yellow"}': "1x120"},
        {'elasticsearch_cluster_health_status{color="yellow"}': "0x120"},
    ),
    "ElasticsearchSplit": (
        {"elasticsearch_cluster_health_number_of_nodes": "1x120"},
        {"elasticsearch_cluster_health_number_of_nodes": "3x120"},
    ),
    "ElasticsearchDiskFull": (
        {
            "elasticsearch_filesystem_data_available_bytes": "9x120",
            "elasticsearch_filesystem_data_size_bytes": "100x120",
        },
        {
            "elasticsearch_filesystem_data_available_bytes": "11x120",
            "elasticsearch_filesystem_data_size_bytes": "100x120",
        },
    ),
    "ElasticsearchRefuses": (
        {'elasticsearch_thread_pool_rejected_count{type="write"}': growing(1)},
        {'elasticsearch_thread_pool_rejected_count{type="write"}': "4x120"},
    ),
    "ElasticsearchReadOnly": ({"elasticsearch_indices_readonly": "2x120"}, {"elasticsearch_indices_readonly": "0x120"}),
    "ElasticsearchHeapFull": (
        {
            'elasticsearch_jvm_memory_used_bytes{area="heap"}': "95x120",
            'elasticsearch_jvm_memory_max_bytes{area="heap"}': "100x120",
        },
        {
            'elasticsearch_jvm_memory_used_bytes{area="heap"}': "95 95 95 40 95 95 95 40 95 40 40x112",
            'elasticsearch_jvm_memory_max_bytes{area="heap"}': "100x122",
        },
    ),
    "ElasticsearchCollects": (
        {
            'elasticsearch_jvm_gc_collection_seconds_sum{gc="old",node="n"}': growing(12),
            'elasticsearch_jvm_gc_collection_seconds_sum{gc="young",node="n"}': growing(12),
        },
        {
            'elasticsearch_jvm_gc_collection_seconds_sum{gc="old",node="a"}': growing(12),
            'elasticsearch_jvm_gc_collection_seconds_sum{gc="old",node="b"}': growing(12),
        },
    ),
    "ElasticsearchThrottled": (
        {"elasticsearch_indices_indexing_is_throttled": "1x120"},
        {"elasticsearch_indices_indexing_is_throttled": "1 0 1 0 0x116"},
    ),
    "SnapshotOld": (
        {"elasticsearch_snapshot_taken_seconds": "-200000x120"},
        {"elasticsearch_snapshot_taken_seconds": "-100000x120"},
    ),
    "LogsLost": (
        {'utopia_log_lines_lost_total{node="n"}': growing(1), 'utopia_log_lines_refused_total{node="n"}': "0x120"},
        {'utopia_log_lines_lost_total{node="n"}': "5x120", 'utopia_log_lines_refused_total{node="n"}': "0x120"},
    ),
    "LogsDropped": ({"utopia_log_lines_dropped_total": growing(1)}, {"utopia_log_lines_dropped_total": "5x120"}),
    "AccessLogStuck": gauge("utopia_access_log_stuck"),
    "LogsWait": ({"utopia_log_lines_waiting": "20000x120"}, {"utopia_log_lines_waiting": "200x120"}),
    "LogsFull": ({"utopia_log_buffer_full_share": "1x120"}, {"utopia_log_buffer_full_share": "0.9x120"}),
    "NoCanary": (
        {'utopia_log_canary_found_seconds{source="agent-2"}': "60x120"},
        {
            'utopia_log_canary_found_seconds{source="agent-2"}': "0+60x120",
            'utopia_log_canary_found_seconds{source="agent-22"}': "60x120",  # a removed node
            'utopia_log_canary_found_seconds{source="edge-1"}': "-900+60x120",  # late behind a backlog that moves
            'utopia_log_lines_waiting{node="edge-1"}': "20000x120",
            'utopia_access_log_sent_total{node="edge-1"}': growing(1000),
        },
    ),
    "BackupOld": gauge("utopia_backup_old"),
    "BackupFailed": gauge("utopia_backup_failed"),
    "BackupIncomplete": gauge("utopia_backup_missing"),
    "BackupDamaged": gauge("utopia_backup_damaged"),
    "BackupHeld": gauge("utopia_backup_held"),
    "BackupsPileUp": gauge("utopia_backup_retention_failed"),
    "DatabaseArchiveLags": (
        {'utopia_backup_archive_lag_seconds{database="shop/db"}': "0+60x120"},
        {'utopia_backup_archive_lag_seconds{database="shop/db"}': "65x50 9000 9060 65x68"},  # a start after a stop
    ),
    "DatabaseArchiveGap": gauge('utopia_backup_archive_gap{database="shop/db"}'),
}


# Rules that have a second failure.
MORE: list[tuple[str, Series, Series]] = [
    (
        "EdgeErrors",  # a maintenance page is no error, and hides none
        *(
            {
                'haproxy_frontend_http_responses_total{code="5xx",proxy="web"}': growing(failed),
                'haproxy_backend_http_responses_total{code="5xx",proxy="maintenance"}': growing(50),
                "haproxy_frontend_http_requests_total": growing(99),
            }
            for failed in (56, 50)
        ),
    ),
    ("MesosRegistryNotWhole", *({"mesos_registrar_log_ensemble_size": f"{n}x120"} for n in (4, 3))),
    (
        "PartDown",
        {f'up{{job="elasticsearch",{NODE}}}': "0x120", f'up{{job="utopia",{NODE}}}': "1x120"},
        {f'up{{job="elasticsearch",{NODE}}}': "0x120", f'up{{job="utopia",{NODE}}}': "0x120"},  # NoMetrics reports it
    ),
    (
        "PartDown",  # a busy host deploys
        {'utopia_part_up{part="containers"}': "1x75 0x40"},
        {'utopia_part_up{part="containers"}': "1x83 0x40"},
    ),
    (
        "ApplicationRestarts",  # during deployments, only crashes count
        {'utopia_app_crashes_total{app="/x"}': growing(1), "marathon_deployments_counter": growing(1)},
        {'utopia_app_started_total{app="/x"}': growing(3), "marathon_deployments_counter": growing(1)},
    ),
    (
        "ApplicationRestarts",  # a job may start every minute
        {'utopia_app_started_total{app="/x"}': growing(1)},
        {'utopia_app_started_total{app="/x:runs"}': growing(1)},
    ),
    (
        "JobFailed",  # it lasts while no scheduler leads, and ends with a success under the next leader
        {FAILING.format("a"): "1x86 stale", "utopia_runs_active_gauge": "0x86 stale"},
        {FAILING.format("a"): "1x86 stale", FAILING.format("b"): "_x88 0x9", "utopia_runs_active_gauge": "0x120"},
    ),
    (
        "JobFailed",  # it ends when the job is removed
        {FAILING.format("a"): "1x86 stale", FAILING.format("b"): "_x88 1x9", "utopia_runs_active_gauge": "0x120"},
        {FAILING.format("a"): "1x88 stale", "utopia_runs_active_gauge": "0x120"},
    ),
    (
        "DeploymentStuck",  # short deployments overlap
        {"marathon_deployments_active_gauge": "1x120", "utopia_deployments_oldest_seconds_gauge": growing(60)},
        {"marathon_deployments_active_gauge": "2x120", "utopia_deployments_oldest_seconds_gauge": "90x120"},
    ),
    (
        "DeploymentStuck",  # the same with the original Marathon
        {"marathon_deployments_active_gauge": "1x120", "marathon_deployments_counter": "0+1x50 50x70"},
        {"marathon_deployments_active_gauge": "2x120", "marathon_deployments_counter": growing(1)},
    ),
    (
        "DeploymentStuck",  # a young cluster
        {"marathon_deployments_active_gauge": "_x55 1x65"},
        {"marathon_deployments_active_gauge": "_x78 1x42"},
    ),
    (
        "ZooKeeperNoLeader",  # the leader's exporter is down
        {f'zookeeper_server_state{{node="{n}",state="leader"}}': "1x120" for n in "ab"},
        {f'zookeeper_server_state{{node="{n}",state="follower"}}': "1x120" for n in "ab"},
    ),
    (
        "TasksLost",  # a host has rebooted with its tasks
        *(
            {"mesos_master_tasks_lost": "0x120", "mesos_master_tasks_gone": "0x84 9x30", OPERATION: values}
            for values in ("0x120", "0x82 1x2 0x30")
        ),
    ),
    *(
        (
            "ApplicationRestarts",  # a drain or a reboot moves many instances
            *(
                {'utopia_app_started_total{app="/x"}': "0x84 9x30", gauge: values}
                for values in ("0x120", "0x82 1 0x30")
            ),
        )
        for gauge in ("utopia_drains_instances_gauge", OPERATION)
    ),
    (
        "UnitFailed",
        {"utopia_unit_failed": "_x79 1x30"},
        {"utopia_unit_failed": "_x84 1x30"},
    ),  # until a timer's next run
    ("RestartDue", *({"utopia_restart_due_seconds": growing(60), OPERATION: f"{n}x120"} for n in (0, 1))),
    ("BackupHeld", *({"utopia_backup_held": "1x120", OPERATION: f"{n}x120"} for n in (0, 1))),
    (
        "BackupOld",  # a long restore, and then the first backup
        {"utopia_backup_old": "1x120", "utopia_backup_held": "0x120"},
        {"utopia_backup_old": "1x120", "utopia_backup_held": "1x60 0x60"},
    ),
    ("BackupFailed", {"utopia_backup_failed": "0x50 1x60"}, {"utopia_backup_failed": "0x70 1x60"}),  # one interruption
    (
        "RouterStale",  # it has never read the scheduler
        *(
            {"utopia_router_view_age_seconds": " ".join([age] * 120), "utopia_router_start_time_seconds": "0x120"}
            for age in ("NaN", "20")
        ),
    ),
    (
        "RouterNotApplied",  # deployments overlap
        {"utopia_router_applied": "0x120", "utopia_router_reloads_total": "9x120"},
        {"utopia_router_applied": "0x120", "utopia_router_reloads_total": growing(9)},
    ),
    (
        "ReloadsFail",  # one attempt fails, and the next one works
        {"utopia_router_failed_reloads_total": "0x85 1+1x30"},
        {"utopia_router_failed_reloads_total": "0x88 1x30"},
    ),
    *(
        (
            "EdgeErrors",  # an application starts at a quiet edge: a short burst, or single requests
            *(
                {
                    'haproxy_frontend_http_responses_total{code="5xx"}': values,
                    "haproxy_frontend_http_requests_total": values,
                }
                for values in ("0x85 9+9x30", harmless)
            ),
        )
        for harmless in ("0x86 99x30", "0x88 99x30", growing(1))
    ),
    (
        "ElasticsearchSplit",  # the majority must not get the advice to stop
        {"elasticsearch_cluster_health_number_of_nodes": "1x120"},
        {"elasticsearch_cluster_health_number_of_nodes": "2x120"},
    ),
    (
        "NoCanary",  # silent for over a day, or from its start
        {'utopia_part_up{part="log-shipper",node="agent-2"}': "1x120", 'utopia_part_up{part="log-index"}': "1x120"},
        {
            'utopia_part_up{part="log-shipper",node="agent-2"}': "1x120",
            'utopia_part_up{part="log-index"}': "1x120",
            'utopia_log_canary_found_seconds{source="agent-2"}': growing(60),
        },
    ),
    (
        "LogsWait",  # first one metric and then the other, during a long operation
        {
            "utopia_log_lines_waiting": "20000x75 0x40",
            "utopia_log_buffer_full_share": "0x75 0.6x40",
            OPERATION: "1x120",
        },
        {
            "utopia_log_lines_waiting": "0x70 20000x9 0x40",
            "utopia_log_buffer_full_share": "0x75 0.6x40",
            OPERATION: "1x120",
        },
    ),
    ("LogsWait", {"utopia_log_buffer_full_share": "0.6x120"}, {"utopia_log_buffer_full_share": "0.4x120"}),
]


@pytest.fixture(scope="module")
def rules() -> list[dict[str, Any]]:
    """Return the rules that the admin node of `local` gets with a backup and a schedule of upgrades."""
    pillar = alert_rules.pillar_of(plan.make(config.load("local")))
    pillar["alerts"]["wanted"]["backup"] = 1
    pillar["settings"] = {**pillar["settings"], "prometheus": {**pillar["settings"]["prometheus"], "upgrade_hours": 1}}
    return alert_rules.rendered(pillar)


def promtool_test(name: str, series: Series, *, fires: bool, minute: int = 90) -> dict[str, Any]:
    firing = f'count(count by (alertname) (ALERTS{{alertname="{name}",alertstate="firing"}}))'
    samples = [{"labels": "{}", "value": 1}] if fires else []
    return {
        "name": f"{name}, {series}",
        "interval": "1m",
        "input_series": [{"series": key, "values": text} for key, text in series.items()],
        "promql_expr_test": [{"expr": firing, "eval_time": f"{minute}m", "exp_samples": samples}],
    }


def expect(folder: Path, tests: list[tuple[dict[str, Any], list[dict[str, Any]]]]) -> None:
    """Run the tests of each rule. It gets a file: promtool evaluates all rules of a file in each of its tests."""
    for rule, own in tests:
        name = rule["alert"]
        (folder / f"{name}.rules").write_text(json.dumps({"groups": [{"name": name, "rules": [rule]}]}))
        document = {"rule_files": [f"{name}.rules"], "evaluation_interval": "1m", "tests": own}
        (folder / f"{name}.yml").write_text(json.dumps(document))
    command = [alert_rules.promtool(), "test", "rules", *sorted(path.name for path in folder.glob("*.yml"))]
    done = subprocess.run(command, cwd=folder, check=False, text=True, capture_output=True, timeout=600)
    assert done.returncode == 0, done.stdout + done.stderr


def test_every_rule_has_a_case_and_a_runbook(rules: list[dict[str, Any]]) -> None:
    assert [rule["alert"] for rule in rules] == list(CASES)
    for rule in rules:
        assert rule["annotations"]["runbook"].strip(), rule["alert"]
        assert rule["labels"]["severity"] in ("critical", "warning")


def test_every_rule_fires_on_its_failure_and_only_then(rules: list[dict[str, Any]], tmp_path: Path) -> None:
    def of(name: str) -> list[dict[str, Any]]:
        cases = [CASES[name], *((failure, well) for other, failure, well in MORE if other == name)]
        return [promtool_test(name, series, fires=series is case[0]) for case in cases for series in case]

    expect(tmp_path, [(rule, of(rule["alert"])) for rule in rules])


def test_an_operation_delays_alerts_for_half_an_hour_and_ends_none(rules: list[dict[str, Any]], tmp_path: Path) -> None:
    def of(name: str) -> list[dict[str, Any]]:
        return [
            promtool_test(
                name,
                {**CASES[name][0], OPERATION: values, "utopia_operation_active": values},
                fires=fires,
                minute=minute,
            )
            for values, minute, fires in (("1x60", 28, False), ("1x60", 50, True), ("0x20 1x9", 28, True))
        ]

    routine = [rule for rule in rules if "routine" in rule["annotations"]]
    assert {"NodeDown", "PartDown", "AgentGone", "MarathonAway"} <= {rule["alert"] for rule in routine}
    expect(tmp_path, [(rule, of(rule["alert"])) for rule in routine])


def test_the_first_snapshot_is_awaited_as_long_as_a_later_one(rules: list[dict[str, Any]]) -> None:
    rule = [
        {**rule, "expr": rule["expr"].replace("time()", "(time() + 1e9)")}
        for rule in rules
        if rule["alert"] == "SnapshotOld"
    ]
    none = {"elasticsearch_snapshot_taken_seconds": "0x1000"}
    found = [alert_rules.started(rule, none, step=240, every=1200, until=hours * 3600) for hours in (47, 49)]
    assert found == [set(), {"SnapshotOld"}]


def test_a_role_without_exporters_raises_no_alert(tmp_path: Path) -> None:
    def change(topology: dict[str, Any]) -> None:
        topology["everywhere"].remove("monitoring")
        topology["nodes"]["admin-1"]["roles"].append("monitoring")

    rules = alert_rules.rendered(alert_rules.pillar_of(plan.make(config.load(changed_copy(tmp_path, "local", change)))))
    assert alert_rules.started(rules, {}, step=60, every=600, until=7200) == set()


def test_each_command_in_the_advice_exists_with_these_options(rules: list[dict[str, Any]]) -> None:
    word = r"add|list|backups|replace|restore|FILE|TEAM/NAME|-a|--(?:env|only|address|at|to) \w+|--\w+"
    command = rf"\b(?:bootstrap|utopia) [a-z]+(?: (?:{word}))*"
    texts = (re.sub(r"{{ (?:range|else|end)\b.*?}}", ";", rule["annotations"]["runbook"]) for rule in rules)
    advice = "; ".join(re.sub(r"{{.*?}}", "TEAM/NAME", text) for text in texts)
    commands = set(re.findall(command, advice))
    assert len(commands) > 8
    for program, name, *words in map(str.split, commands):
        parser = bootstrap_cli.parsers(name)[1][name] if program == "bootstrap" else utopia_cli.parser_of(name)
        parser.parse_args(words)


@pytest.mark.parametrize("app", ["/shop/cart", "/shop/cart.worker"])
def test_the_advice_names_the_application_as_utopia_does(rules: list[dict[str, Any]], tmp_path: Path, app: str) -> None:
    [rule] = (rule for rule in rules if rule["alert"] == "ApplicationRestarts")
    texts = {
        "summary": f"{app} was restarted 10 times in ten minutes",
        "runbook": rule["annotations"]["runbook"].replace("{{ $labels.app }}", app),
    }
    texts["runbook"] = re.sub(r"-a {{.*?}}", "-a shop/cart", texts["runbook"])
    alert = {"exp_labels": {"app": app, "severity": "warning"}, "exp_annotations": texts}
    test = promtool_test(rule["alert"], {f'utopia_app_crashes_total{{app="{app}"}}': growing(1)}, fires=True)
    test["alert_rule_test"] = [{"eval_time": "90m", "alertname": rule["alert"], "exp_alerts": [alert]}]
    expect(tmp_path, [(rule, [test])])


def test_dropped_lines_get_the_advice_for_their_log(rules: list[dict[str, Any]], tmp_path: Path) -> None:
    [rule] = (rule for rule in rules if rule["alert"] == "LogsDropped")
    advice = re.split(r"{{.*?}}", rule["annotations"]["runbook"].replace("{{ $labels.node }}", "n"))[1:-1]
    series = [f'utopia_log_lines_dropped_total{{node="n",log="{log}"}}' for log in ("access", "containers")]
    series.append('haproxy_process_dropped_logs_total{node="n"}')
    alerts = [
        {
            "exp_labels": {"node": "n", "log": log, "severity": "warning"},
            "exp_annotations": {"summary": f"about 10 log lines of n were dropped ({log})", "runbook": text},
        }
        for log, text in zip(("access", "containers", "journal"), advice, strict=True)
    ]
    test = promtool_test(rule["alert"], dict.fromkeys(series, growing(1)), fires=True)
    test["input_series"].append({"series": series[0].replace("access", "journal"), "values": "0x120"})
    test["alert_rule_test"] = [{"eval_time": "90m", "alertname": rule["alert"], "exp_alerts": alerts}]
    expect(tmp_path, [(rule, [test])])


def test_restarts_are_counted_across_changes_of_the_leader(rules: list[dict[str, Any]], tmp_path: Path) -> None:
    [rule] = (rule for rule in rules if rule["alert"] == "ApplicationRestarts")
    crashes = 'utopia_app_crashes_total{{app="/x",node="{}"}}'  # one in each 15 s, so 40 in ten minutes
    series = {crashes.format("a"): "0+1x52 stale _x13 1+1x12", crashes.format("b"): "_x53 1+1x13 stale"}
    test = promtool_test(rule["alert"], series, fires=True, minute=20) | {"interval": "15s"}
    is_near = f"count(abs(({rule['expr']}) - 40) <= 2)"
    test["promql_expr_test"] = [{"expr": is_near, "eval_time": "20m", "exp_samples": [{"labels": "{}", "value": 1}]}]
    expect(tmp_path, [(rule, [test])])
