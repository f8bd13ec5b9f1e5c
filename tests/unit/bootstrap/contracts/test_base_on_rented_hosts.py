"""The checks of role base blame a node neither for its provider's units nor for this computer's clock."""

from contextlib import nullcontext

import pytest

from bootstrap.contracts import test_base as base
from bootstrap.contracts.node_facts import Facts
from bootstrap.topology import config, plan


@pytest.fixture(scope="module")
def made():
    return plan.make(config.load("prod"))


def facts(sections):
    return Facts("any", "".join(f"%%%% {name}\n{text}\n" for name, text in sections.items()), 0.0, 0.0)


def verdict(fails, text):
    return pytest.raises(AssertionError, match=text) if fails else nullcontext()


@pytest.mark.parametrize(
    ("unit", "fails"),
    [
        *((unit, False) for unit in ("cloud-final.service", "droplet-agent.service", "getty@tty1.service")),
        *((unit, True) for unit in ("haproxy.service", "job@a.b.service", "docker.socket", "salt-master.service")),
    ],
)
def test_only_units_of_the_platform_count(unit, fails):
    found = facts({"our-units": "./haproxy.service\n./job@.service", "unit-failed": f"{unit} loaded failed failed X"})
    with verdict(fails, unit) if fails else pytest.warns(UserWarning, match=f"not part of the platform: {unit}"):
        base.test_no_failed_units(found)


@pytest.mark.parametrize(("offset", "fails"), [("0.000006523", False), ("2.500000000", True)])
def test_a_clock_is_compared_with_its_time_servers(made, offset, fails):
    ntp = f"System time     : {offset} seconds slow of NTP time\nLeap status     : Normal"
    with verdict(fails, "2.5 s off"):
        base.test_clock(facts({"clock": "300", "ntp": ntp}), made.cluster.nodes[0], made, None)


@pytest.mark.parametrize(("program", "fails"), [("otelopscol", False), ("other", True)])
def test_the_agent_of_a_provider_may_listen(made, program, fails):
    listening = "\n".join(f"tcp LISTEN 0 0 *:{port} *:*" for port in (22, 5355, 20201))
    found = facts({"listening": listening, "processes": f"root 7 /opt/agent/{program} --config"})
    with verdict(fails, "20201"):
        base.test_ports(found, made.cluster.nodes[0], made.cluster, made, lambda _name: {})
