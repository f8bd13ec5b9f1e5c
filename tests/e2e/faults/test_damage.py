"""Damage an agent as the tools of real hosts do. Applications keep working, or `status` names it and a run repairs it.

Only the first test waits for the agent's own next proof. The others request one, which saves up to 90 s each.
"""

from __future__ import annotations

import time

import pytest
from clients.marathon_api import web_app
from labs.lab import SPEC, bootstrap, on_node, say, wait_for
from loads.steady_client import WORKERS, SteadyClient

from bootstrap.base.errors import ExitStatus
from bootstrap.health import self_check

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

NODE = "agent-2"
APP, HOST = "/e2e/damaged", "damaged.e2e.localhost"
OWN_LINE = "127.0.0.77 owners-own-name"
# The outer engine keeps the rules for a lab machine's name server in the machine's own table.
SPARING_THE_LAB = (
    "rules=$(iptables-save -t nat | grep -E '^[*]|^COMMIT|DOCKER_(OUTPUT|POSTROUTING)'); {}; "
    'echo "$rules" | iptables-restore --noflush'
)
# Without the bridge, packets for containers would leave the machine by its default route.
KEEP_INSIDE = (
    "nft 'add table damage; add chain damage out { type filter hook postrouting priority 0; }'; "
    "nft add rule damage out oifname eth0 ip daddr $(ip -4 route show dev docker0 | cut -d ' ' -f 1) drop; "
)
# Name -> the command, and what `status` says.
REPAIRED = {
    "iptables flushed": (SPARING_THE_LAB.format("iptables -F; iptables -t nat -F"), "packet rules are missing"),
    "filter emptied": ("nft flush table inet utopia", "packet filter is off"),
    "forwarding off": ("sysctl net.ipv4.ip_forward=0", "edge-1 cannot reach"),
    "bridge down": (KEEP_INSIDE + "ip link set docker0 down; ip address flush dev docker0", "docker0 is down"),
    "bridge deleted": (KEEP_INSIDE + "ip link delete docker0", "docker0 is missing"),
    "loopback reset": (
        "ip route replace unreachable 169.254.53.53; ip address delete 169.254.53.53/32 dev lo",  # no query leaves
        "cannot resolve",
    ),
    "name server stopped": ("systemctl stop container-names", "cannot resolve"),
    "engine stopped": ("systemctl stop docker.socket docker", "Docker does not answer"),
    "containerd stopped": ("systemctl stop containerd", "cannot run a container"),
    "certificates removed": ("rm -r /etc/docker/certs.d/registry.*", "cannot pull"),
    "links stopped": ("systemctl stop utopia-links", "utopia-links does not run"),
    "proof stopped": ("systemctl stop node-proof", "no proof that it works"),
}
PHASES = {"filter emptied": "firewall", "forwarding off": "base", "proof stopped": "base"}  # for the others: docker
PHASES["links stopped"] = "mesos-agent"
HARMLESS = {"engine restarted": "systemctl restart docker", "image pruned": "docker rmi --force utopia/task:1"}


class Agent:
    def __init__(self, cluster):
        self.cluster, self.edge = cluster, str(cluster.with_role("ingress")[0].address)

    def prove(self):
        return self_check.problems_now(self.cluster, [node for node in self.cluster.nodes if node.name == NODE])

    def status(self, states=("failed",)):
        run = bootstrap("status", "--env", SPEC, "--json")
        rows = [row for row in run.document["found"] if row["node"] == NODE and row["state"] in states]
        assert run.status == ExitStatus.UNHEALTHY or all(row["state"] != "failed" for row in rows)
        return "; ".join(row["detail"] for row in rows)

    def damage(self, command):
        on_node(NODE, command)
        self.prove()
        return self.status()

    def repair(self, phases="base,firewall,docker"):
        """Return the number of changes."""
        run = bootstrap("cluster", "--env", SPEC, "--json", "--node", NODE, "--only", phases)
        assert run.status == 0, run.out + run.err
        return run.document["changes"]

    def serves(self):
        with SteadyClient(self.edge, 80, HOST) as client:
            wait_for("answers", lambda: client.seen.requests > 8, within=60)
        return not client.seen.failures


@pytest.fixture(scope="module")
def application(local, marathon):
    marathon.remove(APP)
    marathon.create(web_app(APP, HOST, instances=1, constraints=[["hostname", "IS", NODE]]))
    wait_for("the application answers", Agent(local).serves, within=60)
    yield
    marathon.remove(APP)
    on_node(NODE, "ip route flush type unreachable to 169.254.53.53; nft 'add table damage; delete table damage'")


@pytest.fixture
def agent(local, application):
    made = Agent(local)
    yield made
    if left := made.prove():
        made.repair()
    assert not left
    wait_for("the application answers", made.serves, within=60)


def test_flushed_rules(agent, marathon):
    other, began = "/e2e/avoiding", time.monotonic()
    on_node(NODE, SPARING_THE_LAB.format("nft flush ruleset"))
    wait_for("status names the agent", lambda: "published port" in agent.status(), within=120, every=3)
    say(f"status named it after {time.monotonic() - began:.0f} s: {agent.status()}")
    wait_for("the scheduler knows", lambda: NODE in marathon.get("/v2/drains").get("failing", ()), within=30)
    try:
        marathon.create(web_app(other, "avoiding.e2e.localhost", instances=2))
        placed = marathon.app(other)
    finally:
        marathon.remove(other)
    assert NODE not in {task["host"] for task in placed["tasks"]}
    assert not placed.get("lastTaskFailure")
    difference = bootstrap("diff", "--env", SPEC, "--node", NODE).out
    assert "packet filter: it is off" in difference
    assert "docker: its packet rules are missing" in difference
    verified = bootstrap("verify", "--env", SPEC, "--node", NODE, "--role", "base")
    assert verified.status
    assert "packet rules are missing" in verified.out + verified.err
    wait_for("the alert fires", lambda: "NodeProofFails" in agent.status(["firing"]), within=180, every=3)
    running = marathon.running(APP)
    with SteadyClient(agent.edge, 80, HOST) as client:
        # Without the rules, Docker's proxy carries the requests. Its restart cuts those that are under way.
        wait_for("the proxy is in use", lambda: "docker-proxy" in on_node(NODE, "ss -Htnp"), within=60, every=0)
        assert agent.repair()
    assert len(client.seen.failures) <= WORKERS
    assert marathon.running(APP) == running
    wait_for("the agent gets instances again", lambda: "failing" not in marathon.get("/v2/drains"), within=30)
    assert not agent.status()
    assert agent.repair() == 0


@pytest.mark.parametrize("name", REPAIRED)
def test_named_and_repaired(agent, name):
    command, text = REPAIRED[name]
    assert text in agent.damage(command)
    assert agent.repair(PHASES.get(name, "docker"))


@pytest.mark.parametrize("name", HARMLESS)
def test_harmless(agent, marathon, name):
    running = marathon.running(APP)
    assert not agent.damage(HARMLESS[name])
    assert marathon.running(APP) == running


def test_rewritten_hosts_file(agent):
    found = agent.damage(f"printf '%s\\n' '127.0.0.1 localhost' '127.0.1.1 {NODE}' '{OWN_LINE}' >/etc/hosts")
    assert "/etc/hosts has lost" in found
    assert agent.repair("base")
    assert OWN_LINE in on_node(NODE, "cat /etc/hosts").splitlines()
    assert agent.repair("base") == 0
    wait_for("the engine has read the file again", lambda: not agent.prove(), within=30)
    on_node(NODE, f"echo '{OWN_LINE}' >/etc/hosts; hostname other; systemctl restart utopia-hosts-late")  # as at boot
    assert OWN_LINE in on_node(NODE, "cat /etc/hosts").splitlines()
    assert agent.repair("base") == 0
    on_node(NODE, "cat /etc/utopia/hosts >/etc/hosts")


@pytest.mark.parametrize(
    ("command", "undo", "advice"),
    [
        pytest.param(
            "cp /etc/resolv.conf /run/resolv.kept; echo nameserver 127.0.0.99 >/etc/resolv.conf",
            "cat /run/resolv.kept >/etc/resolv.conf",
            "Put `nameserver ",
            id="resolver rewritten",
        ),
        pytest.param("hostname other", f"hostname {NODE}", f"set-hostname {NODE}", id="machine renamed"),
        pytest.param(
            "iptables -I FORWARD -i eth0 -j DROP",
            "iptables -D FORWARD -i eth0 -j DROP",
            "nft list ruleset",
            id="another firewall",
        ),
    ],
)
def test_what_belongs_to_the_owner_gets_advice(agent, command, undo, advice):
    try:
        assert advice in agent.damage(command)
        run = bootstrap("verify", "--env", SPEC, "--node", NODE, "--role", "base", "--json")  # as at the end of a run
        assert run.status
        assert advice in run.out
    finally:
        on_node(NODE, undo)
