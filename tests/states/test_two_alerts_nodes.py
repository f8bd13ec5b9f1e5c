"""Two alerts nodes form a cluster, and one pays nothing for that."""

from __future__ import annotations

import json

import yaml
from samples.three_hosts import three_hosts

from bootstrap.base import paths

UNIT = "/etc/systemd/system/alertmanager.service"


def test_one_node_opens_no_port_for_a_peer(rendered):
    files = rendered["one/admin-1"]["files"]
    assert " --cluster.listen-address=\nExecReload" in files[UNIT]
    assert "/etc/alertmanager/gossip.yml" not in files
    assert json.loads(files["/etc/prometheus/hosts.json"]) == {}


def test_each_of_two_nodes_knows_the_other(render, minions, tmp_path):
    own = minions(three_hosts(tmp_path))["one/control-1"]
    answer = render(paths.SALT, {"control-1": own})["control-1"]
    files = answer["files"]
    assert answer["errors"] == []
    flags = "listen-address=10.0.0.12:9094", "tls-config=/etc/alertmanager/gossip.yml", "peer=10.0.0.11:9094"
    assert "".join(f" --cluster.{flag}" for flag in flags) + "\nExecReload" in files[UNIT]
    assert "RequireAndVerifyClientCert" in files["/etc/alertmanager/gossip.yml"]
    [receivers] = yaml.safe_load(files["/etc/prometheus/prometheus.yml"])["alerting"]["alertmanagers"]
    assert receivers["static_configs"] == [{"targets": ["10.0.0.11:9093", "10.0.0.12:9093"]}]
    hosts = json.loads(files["/etc/prometheus/hosts.json"])
    assert {name: each["stopped"] for name, each in hosts.items()} == {"admin-1": ["admin"], "control-2": []}
    assert json.loads(files["/etc/utopia-exporter/config.json"])["hosts"] == "/etc/prometheus/hosts.json"
