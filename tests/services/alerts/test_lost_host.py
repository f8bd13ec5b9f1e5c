"""The rules of three hosts, with promtool: a lost host is one alert, in time, with its data and the way back."""

from __future__ import annotations

import json
import subprocess

import pytest
from labs import alert_rules
from samples.three_hosts import three_hosts

from bootstrap.topology import config, plan

HOSTS = ("admin-1", "control-1", "control-2")
STEP, LOSS, END = 15, 8, 120  # seconds between two values; the first value after the loss; the last one
DATA = {"shop/db": "database", "shop/files": "application"}


@pytest.fixture(scope="module")
def made(tmp_path_factory):
    return plan.make(config.load(three_hosts(tmp_path_factory.mktemp("three"))))


def pillar_of(made, server):
    return {**made.pillar, **made.node_pillar[server]}


def changing(before, after, at=LOSS):
    """Return a series with one value before the loss, and one after it. None: it does not exist."""
    first = f"_x{at}" if before is None else f"{before}x{at - 1}"
    return f"{first} stale" if after is None else f"{first} {after}x{END}"


def silent(made, server, host):
    own = made.node_pillar[server]["alerts"]["hosts"][host]
    roles, stopped = (", ".join(own[key]) for key in ("roles", "stopped"))
    return f'utopia_host_silent{{node="{server}",host="{host}",roles="{roles}",stopped="{stopped}"}}'


def after_the_loss(made, server, lost):
    """Return what the Prometheus of `server` records. The lost host led everything, and had the data."""
    series = {silent(made, server, lost): changing(None, 1)}
    for name in HOSTS:
        there = None if name == lost else 1
        for job in ("utopia", "node", "marathon", "alertmanager", "prometheus"):
            series[f'up{{job="{job}",node="{name}"}}'] = changing(1, there or 0)
        series[f'zookeeper_server_state{{node="{name}",state="follower"}}'] = changing(1, there)
        written = f"0+{STEP}x{END}" if there else f"0+{STEP}x{LOSS} {LOSS * STEP}x{END}"
        series[f'utopia_log_canary_found_seconds{{source="{name}"}}'] = written
    for node, values in ((lost, changing(1, None)), (server, changing(None, 1, LOSS + 6))):
        for metric in ("mesos_master_elected", "utopia_runs_active_gauge", "utopia_backup_leader"):
            series[f'{metric}{{node="{node}"}}'] = values
        for app, kind in DATA.items():
            series[f'utopia_app_data{{node="{node}",host="{lost}",app="{app}",kind="{kind}"}}'] = values
    series[f'mesos_master_elected{{node="{server}"}}'] = changing(0, 1, LOSS + 2)
    errors = f"0x{LOSS} 0+50x{END}"
    return series | {
        f'utopia_app_data{{node="{server}",host="{server}",app="shop/other",kind="database"}}': f"1x{END}",
        "mesos_registrar_log_ensemble_size": changing(3, 2),
        "mesos_master_slaves_active": changing(3, 2),
        "mesos_master_slaves_unreachable": changing(0, 1),
        "mesos_master_tasks_lost": changing(0, 9),
        "mesos_master_tasks_gone": changing(0, 0),
        "alertmanager_cluster_members": changing(2, 1),
        'utopia_app_started_total{app="/shop/web"}': changing(0, 9),
        'elasticsearch_cluster_health_status{color="yellow"}': changing(0, 1),
        'utopia_backup_archive_lag_seconds{database="shop/db"}': f"0x{LOSS} 0+{STEP}x{END}",
        'haproxy_frontend_http_responses_total{code="5xx"}': errors,
        "haproxy_frontend_http_requests_total": errors,
    }


def started(made, server, series, until=20 * 60):
    rules = alert_rules.rendered(pillar_of(made, server))
    return alert_rules.started(rules, series, step=STEP, every=60 if until % 60 == 0 else STEP, until=until)


@pytest.mark.parametrize(("server", "lost"), [("control-1", "admin-1"), ("admin-1", "control-1")])
def test_it_is_the_only_alert(made, server, lost):
    assert started(made, server, after_the_loss(made, server, lost)) == {"NodeDown"}


def test_a_host_that_answers_hides_nothing_and_is_not_called_dead(made):
    series = after_the_loss(made, "admin-1", "control-2")
    del series[silent(made, "admin-1", "control-2")]
    assert started(made, "admin-1", series) == {
        *("NoMetrics", "ZooKeeperMemberMissing", "MesosRegistryNotWhole", "AgentGone", "AgentsUnreachable"),
        *("TasksLost", "ApplicationRestarts", "EdgeErrors", "ElasticsearchYellow", "NoCanary", "DatabaseArchiveLags"),
    }


def test_a_lost_host_hides_no_failure_on_another(made):
    series = after_the_loss(made, "admin-1", "control-2")
    series["mesos_master_slaves_active"] = changing(3, 1)
    series['up{job="prometheus",node="control-1"}'] = series['utopia_backup_leader{node="admin-1"}'] = changing(1, 0)
    series['utopia_backup_archive_lag_seconds{database="shop/other"}'] = changing(0, 999)
    wanted = {"NodeDown", "AgentGone", "AgentsUnreachable", "PartDown", "BackupNoLeader", "DatabaseArchiveLags"}
    assert started(made, "admin-1", series) == wanted


def test_a_server_that_is_cut_off_blames_no_other_host(made):
    series = {silent(made, "admin-1", host): changing(None, 1) for host in HOSTS[1:]}
    series |= {f'up{{job="utopia",node="{host}"}}': changing(1, 0) for host in HOSTS[1:]}
    for name in ("zookeeper_server_state", "mesos_master_elected", "utopia_backup_leader", 'up{job="marathon"}'):
        series[name] = changing(1, 0)
    assert started(made, "admin-1", series) == {"NodesUnreachable"}


@pytest.mark.parametrize(("exporter", "alerts"), [(1, set()), (None, {"NodeDown"})])
def test_a_host_that_leaves_the_list_is_forgotten_at_once_but_not_for_a_missed_scrape(made, exporter, alerts):
    """The target of a removed node stays for three scrapes."""
    series = {
        silent(made, "admin-1", "control-2"): changing(1, None),
        'up{job="utopia",node="control-2"}': changing(0, None, LOSS + 3),
        'utopia_part_up{node="admin-1",part="silent-hosts"}': changing(1, exporter),
        "utopia_operation_active": changing(1, 0),
    }
    rules = [rule for rule in alert_rules.rendered(pillar_of(made, "admin-1")) if rule["alert"] == "NodeDown"]
    assert alert_rules.started(rules, series, step=STEP, every=STEP, until=300) == alerts


def test_alertmanagers_that_run_apart_are_reported(made):
    series = {"alertmanager_cluster_members": changing(2, 1), 'up{job="alertmanager"}': changing(1, 1)}
    assert "AlertmanagersSplit" in started(made, "admin-1", series)


@pytest.mark.parametrize(("active", "reboots", "seconds"), [(1, 1, 9 * 60), (1, 0, 75), (0, 0, 15)])
def test_a_reboot_of_the_admin_node_pages_no_one_but_its_loss_in_or_after_a_run_does(made, active, reboots, seconds):
    series = after_the_loss(made, "control-1", "admin-1")
    series['utopia_operation_running{node="admin-1"}'] = changing(1, None)
    series['utopia_operation_active{node="admin-1"}'] = changing(active, None)
    series['utopia_operation_active{node="control-1"}'] = changing(0, reboots, LOSS + 1)
    assert started(made, "control-1", series, LOSS * STEP + seconds) == (set() if reboots else {"NodeDown"})


def test_it_names_the_data_and_the_way_back_while_no_scheduler_leads(made, tmp_path):
    [rule] = (rule for rule in alert_rules.rendered(pillar_of(made, "control-1")) if rule["alert"] == "NodeDown")
    texts = {
        "summary": "admin-1 is dead, hangs or is cut off. No other host has its roles admin. "
        "The database shop/db is down with its data. The application shop/files is down with its data",
        "runbook": "bootstrap status --env one; start the machine again. If it is lost; "
        "utopia database restore shop/db --at latest --to HOST; utopia data restore --app shop/files --to HOST; "
        "bootstrap node replace --env one admin-1 --address NEW_ADDRESS",
        "routine": "an operation can cause this",
    }
    alert = {"exp_labels": {"node": "admin-1", "stopped": "admin", "severity": "critical"}, "exp_annotations": texts}
    series = after_the_loss(made, "control-1", "admin-1")
    test = {
        "interval": f"{STEP}s",
        "input_series": [{"series": name, "values": values} for name, values in series.items()],
        "alert_rule_test": [
            {"eval_time": f"{LOSS * STEP + later}s", "alertname": "NodeDown", "exp_alerts": [alert]}
            for later in (15, 600)
        ],
    }
    (tmp_path / "rules").write_text(json.dumps({"groups": [{"name": "all", "rules": [rule]}]}))
    (tmp_path / "test").write_text(json.dumps({"rule_files": ["rules"], "evaluation_interval": "15s", "tests": [test]}))
    command = [alert_rules.promtool(), "test", "rules", "test"]
    done = subprocess.run(command, cwd=tmp_path, check=False, text=True, capture_output=True, timeout=600)
    assert done.returncode == 0, done.stdout + done.stderr
