"""Check role base, which every machine has."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

import pytest
from testinfra.host import Host

from bootstrap.base import paths
from bootstrap.contracts import failed_units, outsider
from bootstrap.contracts.node_facts import SECTIONS, Facts, Leaks, closed, gather, left, missing, not_running, script
from bootstrap.contracts.settling import settles
from bootstrap.contracts.under_way import UnderWay
from bootstrap.contracts.verdict import MARKED
from bootstrap.preflight.provider_images import AGENT_PORTS
from bootstrap.topology import firewall
from bootstrap.topology.config import env_option
from bootstrap.topology.model import BASE_ROLE, Cluster, Node
from bootstrap.topology.plan import Plan

UNITS = ("ssh", "salt-minion")
CLOCK_SECONDS = 1.0  # leases and sessions depend on seconds
SYNCHRONISED = re.compile(r"^Leap status\s*: Normal$", re.MULTILINE)
# Task ports of an agent, and the ephemeral ports of its executors.
TASKS_FROM = 31000
# Allowed owners of a file with a secret.
SERVICE_USERS = {
    "root",
    "salt",
    "zookeeper",
    "mesos",
    "marathon",
    "utopia-scheduler",
    "utopia-failover",
    "haproxy-admin",
    "log-shipper",
    "_fluentd",
    "elasticsearch",
}
SERVICE_USERS |= {"prometheus", "utopia-exporter", "elasticsearch-exporter", "utopia-console", "docker-registry"}
# Ports of the edge that applications may use for TCP services.
SERVICES_FROM = 10000
_OFFSET = re.compile(r"^System time\s*: ([0-9.]+) seconds", re.MULTILINE)
_LLMNR = 5355  # of systemd-resolved, which belongs to the host
_JOBS = "/var/cache/salt/master/jobs"
_ROTATE = "replace the secret: see `bootstrap rotate --list`"


def test_units(facts: Facts) -> None:
    """SSH and the Salt minion run, and start at boot"""
    wrong = not_running(facts, UNITS)
    assert not wrong, "; ".join(wrong)


def test_no_failed_units(facts: Facts) -> None:
    """No unit that the platform needs has failed"""
    failed_units.warn_of_others(facts)
    failed = failed_units.ours(facts)
    assert not failed, f"failed: {', '.join(failed)}"


def test_nothing_is_left_of_former_roles(facts: Facts, node: Node, made: Plan) -> None:
    """No service of a former role or provider runs"""
    units = left(facts, made.node_pillar[node.name]["components"], paths.SALT)
    assert not units, f"no role or provider of this node has {', '.join(units)}; systemctl disable --now ends it"


def test_ports(
    facts: Facts, node: Node, cluster: Cluster, made: Plan, component_settings: Callable[[str], dict[str, Any]]
) -> None:
    """Only the ports of its roles are open to other machines"""
    wrong = closed(facts, str(node.address), cluster.roles[BASE_ROLE].ports)
    allowed = {p.number for role in (BASE_ROLE, *node.roles) for p in cluster.roles[role].ports}
    # The port of Mesos's driver, which is open only while its framework leads.
    allowed |= {
        component_settings(name).get("libprocess_port", 0) for name in made.node_pillar[node.name]["components"]
    }
    allowed.add(made.node_pillar[node.name].get("role_data", {}).get("port", 0))
    agent, edge = "mesos-agent" in node.roles, "ingress" in node.roles
    allowed |= firewall.opened_ports(cluster) | {firewall.PROOF_PORT, firewall.PROOF_CONTAINER_PORT}
    allowed |= {_LLMNR, *([firewall.INTERNAL_PORT] if edge else [])}
    allowed |= {port for port, process in AGENT_PORTS.items() if _runs(facts, port, process)}
    # Without our filter, no setting lists the fixed ports of applications in the host's network.
    tasks_from = TASKS_FROM if node.name in firewall.filtered(cluster) else 0
    strange = sorted(
        port
        for protocol, address, port in facts.listening
        if protocol == "tcp"
        and not address.startswith(("127.", "169.254.", "::1"))
        and port not in allowed
        and not (agent and port >= tasks_from)
        and not (edge and port >= SERVICES_FROM)
    )
    wrong += [f"something listens on {port}/tcp, which no role has" for port in strange]
    assert not wrong, "; ".join(wrong)


def test_packet_filter(facts: Facts, node: Node, cluster: Cluster) -> None:
    """Its packet filter is in force, and rejects this computer at the ports for other nodes"""
    if node.name not in firewall.filtered(cluster):
        return
    assert facts.text("packet-filter") == "in force", (
        f"the rules in /etc/utopia/firewall.nft are not in force: bootstrap cluster --env {env_option(cluster)}"
    )
    listening = {port for _protocol, _address, port in facts.listening}
    reached = outsider.wrongly_open(cluster, node, listening)
    assert not reached, f"this computer can connect to {', '.join(map(str, reached))}, which only nodes may do"


def test_proof(begun: UnderWay, node: Node) -> None:
    """The node's proof"""
    assert begun.proofs
    if why := begun.proofs.result().get(node.name):
        pytest.fail(why, pytrace=False)


def test_packages(facts: Facts, component_settings: Callable[[str], dict[str, Any]]) -> None:
    """The packages of the baseline are installed"""
    wrong = missing(facts, component_settings("base")["packages"])
    assert not wrong, "; ".join(wrong)


def test_salt_version(facts: Facts) -> None:
    """Runs the pinned Salt"""
    lock = (paths.CHECKOUT / "packaging" / "salt" / "requirements.lock").read_text()
    pinned = re.search(r"^salt==(\S+)", lock, re.MULTILINE)
    assert pinned, "packaging/salt/requirements.lock pins no salt"
    assert facts.text("salt") == f"salt-{pinned[1]}.dist-info", f"has {facts.text('salt')}, pinned is {pinned[1]}"


def test_name(facts: Facts, node: Node) -> None:
    """Its name resolves to its own address, never to 127.0.1.1"""
    assert facts.text("hostname") == node.name
    found = {line.split()[0] for line in facts.lines("own-address")}
    assert found == {str(node.address)}, f"{node.name} resolves to {', '.join(sorted(found)) or 'nothing'}"


def test_names_of_all(facts: Facts, cluster: Cluster) -> None:
    """It can resolve the name of every other node"""
    found = {name: line.split()[0] for line in facts.lines("resolvable") for name in line.split()[1:]}
    wrong = [node.name for node in cluster.nodes if found.get(node.name) != str(node.address)]
    assert not wrong, f"does not find {', '.join(wrong)}"


def test_sysctl(facts: Facts, node: Node, made: Plan, component_settings: Callable[[str], dict[str, Any]]) -> None:
    """Our network settings are active in the kernel, and our host settings if it has a kernel of its own"""
    base = component_settings("base")
    wanted = dict(base["sysctl"]) | ({} if _in_lab(made, node) else dict(base["sysctl_host"]))
    found = dict(re.split(r"\s*=\s*", line, maxsplit=1) for line in facts.lines("sysctl"))
    wrong = [
        f"{key} is {found.get(key)}, must be {value}" for key, value in wanted.items() if found.get(key) != str(value)
    ]
    assert not wrong, "; ".join(wrong)


def test_clock(facts: Facts, node: Node, made: Plan, hosts: Callable[[str], Host]) -> None:
    """Its clock follows its time servers (machines of a lab have the clock of their host)"""
    if _in_lab(made, node):
        return
    if not SYNCHRONISED.search(facts.text("ntp")):
        _await_time_source(hosts(node.name))
        facts = gather(hosts(node.name), node.name, script([node.name], ()))  # the clock may have jumped
    off = _OFFSET.search(facts.text("ntp"))
    assert off, "`chronyc tracking` shows no offset"
    assert float(off[1]) < CLOCK_SECONDS, f"its clock is {float(off[1]):.1f} s off; `chronyc makestep` sets it"


def test_swap(facts: Facts, node: Node, made: Plan) -> None:
    """It does not swap (local machines share the memory of this computer)"""
    areas = facts.lines("swap")[1:]
    assert _in_lab(made, node) or not areas, f"{len(areas)} swap areas are on"


def test_journal(facts: Facts, component_settings: Callable[[str], dict[str, Any]]) -> None:
    """The journal survives boots and has a size limit"""
    found = re.search(r"^System Journal .*? max ([0-9.]+[KMGT]?)", facts.text("journal"))
    bound = component_settings("base")["journal_max_use"]
    assert found, "the journal is not persistent"
    assert _bytes(found[1]) <= _bytes(bound), f"the journal may grow to {found[1]}, the bound is {bound}"


def test_no_restart_is_due(facts: Facts) -> None:
    """No service waits for a restart with a new configuration"""
    assert not facts.lines("marked"), f"{MARKED}: {', '.join(facts.lines('marked'))}"


def test_secrets_in_files(leaks: Leaks) -> None:
    """Only its service can read a file with a secret, and Salt's job cache has none"""
    owners = [(path, mode, *owner.split(":")) for path, mode, owner in leaks.files]
    # A group with the name of its only user adds no one.
    wrong = [
        f"{path} has mode {mode}"
        for path, mode, user, group in owners
        if mode not in ("600", "400") and not (mode in ("640", "440") and user == group)
    ]
    wrong += [f"{path} belongs to {user}" for path, _, user, _ in owners if user not in SERVICE_USERS]
    wrong += [
        f"{path} holds a secret" for path, _, _ in leaks.files if "/jobs/" in path or path.startswith("/var/log/")
    ]
    if any(path.startswith(_JOBS) for path, _, _ in leaks.files):
        wrong.insert(0, f"delete Salt's old jobs there with `sudo rm -r {_JOBS}`, and {_ROTATE}")
    assert not wrong, "; ".join(wrong)


def test_secrets_elsewhere(leaks: Leaks) -> None:
    """No secret is in an argument, an environment or the journal"""
    wrong = [f"{count} lines of {place} hold a secret" for place, count in leaks.lines.items() if count]
    if leaks.lines.get("journal"):  # sudo logs the arguments of each command
        wrong.append(_ROTATE)
    assert not wrong, "; ".join(wrong)


@settles
def _await_time_source(host: Host) -> None:
    assert SYNCHRONISED.search(host.run(SECTIONS["ntp"]).stdout), "the clock is not synchronised"


def _runs(facts: Facts, port: int, process: str) -> bool:
    return ("tcp", "", port) in facts.listening and bool(facts.processes(rf"/{process}\b"))


def _in_lab(made: Plan, node: Node) -> bool:
    return bool(made.node_pillar[node.name]["node"]["lab"])


def _bytes(size: str) -> float:
    units = {"K": 2**10, "M": 2**20, "G": 2**30, "T": 2**40}
    return float(size.rstrip("KMGT")) * units.get(size[-1], 1)
