"""The network of containers must not hide nodes."""

import pytest
from labs.lab import changed_copy

from bootstrap.topology import config


def findings(folder, network, bip):
    def change(topology):
        topology["network"] = f"{network}.0.0/16"
        for node in topology["nodes"].values():
            node["address"] = node["address"].replace("10.20", network)
        topology["settings"] = {} if bip is None else {"docker": {"config": {"bip": bip}}}

    return config.check(changed_copy(folder, "prod", change)).findings


@pytest.mark.parametrize(
    ("network", "bip", "severity", "words"),
    [
        ("172.17", None, "warning", "192.168.240.1/20"),
        ("10.20", "10.20.200.1/24", "error", "overlaps the network 10.20.0.0/16"),
        ("192.168", "192.168.240.1/20", "error", "10.255.240.1/20"),
        ("10.20", "172.18.0.1", "error", "prefix length"),
        ("10.20", "172.18.0.1/33", "error", "prefix length"),
        ("10.20", 5, "error", "prefix length"),
    ],
)
def test_a_bridge_in_the_way_is_reported(tmp_path, network, bip, severity, words):
    (finding,) = findings(tmp_path, network, bip)
    assert finding.severity == severity
    assert words in str(finding)


@pytest.mark.parametrize(("network", "bip"), [("10.20", None), ("10.20", ""), ("172.17", "192.168.240.1/20")])
def test_a_free_range_is_accepted(tmp_path, network, bip):
    assert not findings(tmp_path, network, bip)
