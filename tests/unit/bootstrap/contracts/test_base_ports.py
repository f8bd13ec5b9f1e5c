"""The check of ports knows those that the topology opens."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from bootstrap.contracts.test_base import test_ports as check_ports
from bootstrap.topology import config, plan


def check(settings):
    cluster = replace(config.load("local"), settings=settings)
    facts = SimpleNamespace(listening=[("tcp", "", 22), ("tcp", "", 9900)])
    check_ports(facts, cluster.with_role("mesos-agent")[0], cluster, plan.make(cluster), lambda _name: {})


def test_a_port_that_the_settings_open_may_be_used():
    check({"firewall": {"open": [{"ports": 9900, "from": ["10.9.0.7"]}]}})


def test_another_port_is_reported():
    with pytest.raises(AssertionError, match="9900/tcp, which no role has"):
        check({})
