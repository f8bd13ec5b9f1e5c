"""What a rehearsal sets up, and in which order."""

from __future__ import annotations

from ipaddress import IPv4Network
from itertools import combinations

import pytest
from labs import lab

from bootstrap.base.errors import MachinesError
from bootstrap.operations.rehearsal import steps, topology
from bootstrap.topology import backup, config, plan
from bootstrap.topology.release_record import Record

NETWORK = IPv4Network("172.30.240.0/24")
OPTIONAL = ("images", "data", "logs")
BACKUPS = [("state", "topology", "zookeeper", *more) for count in range(4) for more in combinations(OPTIONAL, count)]


def production(folder, destination="s3:https://192.0.2.1/bucket"):
    settings = {backup.COMPONENT: {"destination": destination, "log_index": True}, "zookeeper": {"heap": "2g"}}
    return config.load(lab.changed_copy(folder, "prod", lambda document: document.update(settings=settings)))


@pytest.mark.parametrize("parts", BACKUPS, ids=lambda parts: "-".join(parts[2:]))
def test_every_part_is_loaded_and_nothing_can_run_or_reach_the_environment(tmp_path, parts):
    real = production(tmp_path)
    document = topology.document(real, real.domain, parts, NETWORK)
    made = plan.make(topology.written(tmp_path / topology.name("prod"), document, Record()))

    phases = steps.phases(made, "20260102-030405", parts)

    before = {}
    for phase in phases:
        before[phase.name] = set(phase.needs).union(*(before[need] for need in phase.needs))
    assert not {"marathon", "console", "ingress", "alerts", "smoke", "verify", "end-hold"} & before.keys()
    assert {f"load-{part}" for part in parts[2:]} <= before["compare"]
    assert [name for name in before if "apart" not in before[name]] == ["bare", "apart"]
    assert "hold" in before["backup"]
    assert "data" not in parts or {"hosts", "backup", "mesos-agent"} <= before["load-data"]
    assert "10.20." not in str(made.as_json())
    assert made.cluster.settings["zookeeper"]["heap"] == "2g"


def test_all_nodes_are_closed_but_one_that_has_the_destination(tmp_path):
    everyone = steps.closed(production(tmp_path))

    assert len(everyone) == 30
    assert set(everyone) - set(steps.closed(production(tmp_path, "s3:https://10.20.0.31/bucket"))) == {"10.20.0.31"}


def test_the_network_overlaps_no_route_but_the_default_one():
    def free(*used):
        return str(topology.free_network([IPv4Network(each) for each in used]))

    assert free("0.0.0.0/0", "172.30.240.7/32") == "172.30.241.0/24"
    assert free("172.16.0.0/12") == "10.254.240.0/24"
    with pytest.raises(MachinesError, match="no network is free"):
        free("172.16.0.0/12", "10.0.0.0/8", "192.168.0.0/16")
