"""`bootstrap node` and changed agents, under steady load. Planned operations lose no request."""

from __future__ import annotations

import subprocess
import time
from collections.abc import Callable, Iterator
from copy import deepcopy
from typing import Any

import pytest
from clients.marathon_api import web_app
from labs.lab import NAME, SPEC, Run, bootstrap, container, healthy, on_node, say, wait_for
from labs.next_day import expect_no_alert
from loads.steady_load import GROUP, Load

from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus
from bootstrap.phases import Context
from bootstrap.phases.live import masters, members
from bootstrap.ssh import keys as ssh_keys
from bootstrap.state import node_records
from bootstrap.topology import config, plan
from bootstrap.topology.model import Cluster
from utopia_lib.model.names import data_folder

DATABASE = "e2e/node-db"
QUICK = ("--only", "salt,mesos-agent")


def node(*words: str, env: str = SPEC, status: ExitStatus = ExitStatus.OK) -> Run:
    run = bootstrap("node", *words, "--env", env, "--json").expect(status)
    say(f"node {' '.join(words)}: status {run.status} after {run.seconds:.1f} s")
    return run


def names(cluster: Cluster, role: str) -> list[str]:
    return [each.name for each in cluster.with_role(role)]


def drained(load: Load) -> list[str]:
    return [drain["host"] for drain in load.marathon.get("/v2/drains")["drains"]]


def started(name: str) -> str:
    return on_node(name, "sed 's/.*) //' /proc/1/stat | cut -d ' ' -f 20")


def kill(name: str) -> None:
    subprocess.run(["docker", "kill", container(NAME, name)], check=True, capture_output=True)


@pytest.fixture
def context(local: Cluster) -> Context:
    return Context(plan.make(local), print)


@pytest.fixture
def agent(local: Cluster) -> Iterator[str]:
    """Yield the last agent, and resume it."""
    name = names(local, "mesos-agent")[-1]
    yield name
    bootstrap("node", "resume", name, "--env", SPEC).expect()


@pytest.fixture
def converged(local: Cluster) -> Iterator[None]:
    """After the test, bring the cluster back to its own topology."""
    yield
    bootstrap("cluster", "--env", SPEC, "--skip", "smoke,verify").expect()
    wait_for("the cluster is healthy", healthy, within=600, every=3)


@pytest.fixture
def database(load: Load, agent: str) -> Iterator[Callable[[], list[str]]]:
    """Yield a function that returns the starts that an application has written into its `data` folder."""
    app = web_app(f"/{DATABASE}", "db.e2e.localhost", instances=1, constraints=[["hostname", "IS", agent]])
    app["container"]["volumes"] = [{"containerPath": "/data", "hostPath": data_folder(DATABASE), "mode": "RW"}]
    load.marathon.create({**app, "cmd": f"echo $MESOS_TASK_ID >>/data/starts; {app['cmd']}"})
    yield lambda: on_node(agent, f"cat {data_folder(DATABASE)}/starts").split()
    load.marathon.remove(f"/{DATABASE}")
    # As `utopia data remove` leaves it. A host without this file would learn from the console that data is missing.
    memory = f"/var/lib/utopia-data-seen/{DATABASE.replace('/', ':')}@json"
    on_node(agent, f"""rm -rf {data_folder(DATABASE)}; echo '{{"complete": true}}' >{memory}""", check=False)


def test_a_drain_moves_the_instances_and_lasts_until_resume(load: Load) -> None:
    before, began = load.hosts(), time.time()
    try:
        node("drain", before[-1])
        after, listed = load.hosts(), drained(load)
    finally:
        resumed = node("resume", before[-1])
    assert (len(after), before[-1] in after, listed) == (len(before), False, before[-1:])
    assert (resumed.document["changes"], drained(load)) == (1, [])
    load.client.expect_no_failure()
    expect_no_alert(began)


@pytest.mark.release
def test_data_blocks_until_its_downtime_is_accepted(load: Load, agent: str, database: Callable[[], list[str]]) -> None:
    boot = started(agent)
    assert f"--accept-downtime {DATABASE}" in node("reboot", agent, status=ExitStatus.REFUSED).out
    assert (started(agent), drained(load)) == (boot, [])
    node("reboot", agent, "--accept-downtime", DATABASE)
    assert (started(agent) != boot, drained(load)) == (True, [])
    wait_for("the application is back on its data", lambda: len(database()) == 2, within=180)
    load.client.expect_no_failure()


@pytest.mark.release
@pytest.mark.usefixtures("restored")
def test_nodes_reboot_and_an_operators_drain_stays(load: Load, agent: str, context: Context) -> None:
    leader = next(name for name, leads in members.serving(context, "marathon").items() if leads)
    boots = {name: started(name) for name in (leader, *names(load.cluster, "admin"), agent)}
    node("drain", agent)
    assert agent not in load.hosts()
    node("reboot", *boots)
    assert [name for name in boots if started(name) == boots[name]] == []
    assert drained(load) == [agent]
    load.confirm()
    load.client.expect_no_failure()


@pytest.mark.release
@pytest.mark.usefixtures("restored")
def test_the_only_edge_reboots_only_with_accepted_downtime(local: Cluster) -> None:
    [edge] = names(local, "ingress")
    assert "--accept-downtime ingress" in node("reboot", edge, status=ExitStatus.REFUSED).out
    node("reboot", edge, "--accept-downtime", "ingress")


@pytest.mark.release
@pytest.mark.usefixtures("converged")
def test_less_memory_and_another_rack(
    load: Load, context: Context, variant: Callable[..., str], database: Callable[[], list[str]]
) -> None:
    def change(topology: dict[str, Any]) -> None:
        for entry in (entry for entry in topology["nodes"].values() if "mesos-agent" in entry["roles"]):
            entry["attributes"]["rack"], entry["resources"]["mem"] = "r2", "1800"

    changed, before = variant(SPEC, change), masters.agents(context)
    assert DATABASE in bootstrap("cluster", "--env", changed, *QUICK).expect(ExitStatus.REFUSED).err
    assert masters.agents(context) == before
    run = bootstrap("cluster", "--env", changed, *QUICK, "--accept-downtime", DATABASE).expect()
    say(f"new identities for {len(before)} agents: {run.seconds:.1f} s")
    after = masters.agents(context)
    assert {each.id for each in after.values()}.isdisjoint(each.id for each in before.values())
    assert {each.info["attributes"][0]["text"]["value"] for each in after.values()} == {"r2"}
    assert (masters.unreachable(context), drained(load)) == (set(), [])
    wait_for("the application is back on its data", lambda: len(database()) == 2, within=180)
    load.client.expect_no_failure()


@pytest.mark.release
@pytest.mark.usefixtures("converged")
def test_without_room_no_agent_restarts(load: Load, context: Context, variant: Callable[..., str]) -> None:
    def change(topology: dict[str, Any]) -> None:
        for entry in (entry for entry in topology["nodes"].values() if "mesos-agent" in entry["roles"]):
            entry["attributes"]["rack"] = "r2"

    before = masters.agents(context)
    load.marathon.create(web_app(f"{GROUP}/large", "large.e2e.localhost", instances=len(before), mem=1200))
    run = bootstrap("cluster", "--env", variant(SPEC, change), *QUICK).expect(ExitStatus.REFUSED)
    assert "add an agent" in run.err
    assert (masters.agents(context), drained(load)) == (before, [])
    assert [name for name in before if "rack:r2" in on_node(name, "cat /etc/mesos/agent.env")] == []
    load.client.expect_no_failure()


def files_with_secrets(name: str) -> list[str]:
    secrets = "\n".join(path.read_text().strip() for path in (paths.state_path(NAME) / "secrets").glob("mesos-*"))
    search = "grep -rlsFf - /etc /var/cache /var/lib/utopia /var/lib/mesos || true"
    command = ["docker", "exec", "-i", container(NAME, name), "sh", "-c", search]
    return subprocess.run(command, input=secrets, capture_output=True, text=True, check=True).stdout.split()


def traces(cluster: Cluster, name: str) -> list[str]:
    """Return the places that still know a node or its address."""
    address = next(str(each.address) for each in cluster.nodes if each.name == name)
    search = f"grep -rlswF -e {name} -e {address} /etc/hosts /etc/utopia* /etc/prometheus /srv/utopia/pillar"
    search += f"; find /etc/salt/pki /var/cache/salt/master/minions -name {name} 2>/dev/null"
    found = [on_node(each.name, search, check=False) for each in cluster.nodes if each.name != name]
    state = paths.state_path(cluster.env)
    records = [
        state / "ssh" / "known_hosts",
        state / "ssh" / "config",
        state / "preflight.json",
        *state.glob("shared/*"),
    ]
    found += [str(path) for path in records if name in path.read_text()]
    return [*filter(None, found), *map(str, state.rglob(f"{name}.*"))]


@pytest.mark.release
@pytest.mark.usefixtures("converged")
def test_a_living_host_is_removed(load: Load, context: Context, variant: Callable[..., str]) -> None:
    name, copy = load.hosts()[-1], variant(SPEC, lambda _topology: None)
    # Recorded as an existing host, its container stays and shows what is left on it.
    facts = node_records.read(NAME, node_records.NODES)[name]
    access = {"user": "root", "key": str(ssh_keys.ensure(NAME))}
    node_records.update(NAME, node_records.NODES, {name: {**facts, "host": access}})
    bootstrap("state", "send", "--env", SPEC).expect()
    assert files_with_secrets(name)
    try:
        node("remove", name, env=copy)
        load.client.expect_no_failure()
        assert name not in (*load.hosts(), *masters.agents(context), *names(config.load(copy), "base"))
        assert (masters.unreachable(context), drained(load), traces(load.cluster, name)) == (set(), [], [])
        assert on_node(name, "docker ps -aq; pgrep -l 'mesos|salt-minion' || true") == ""
        assert files_with_secrets(name) == []
    finally:
        bootstrap("destroy", "--env", SPEC, "--node", name).expect()


@pytest.mark.release
@pytest.mark.usefixtures("converged")
def test_a_dead_agent_is_removed_after_it_was_deleted(
    load: Load, context: Context, variant: Callable[..., str]
) -> None:
    name = load.hosts()[-1]

    def delete(topology: dict[str, Any]) -> None:
        key = next(key for key, entry in topology["nodes"].items() if "mesos-agent" in entry["roles"])
        entry = topology["nodes"].pop(key)
        for each in load.cluster.with_role("mesos-agent")[:-1]:
            topology["nodes"][each.name] = deepcopy({**entry, "address": str(each.address)})

    copy, count = variant(SPEC, delete), len(load.hosts())
    kill(name)
    wait_for("Mesos has lost the agent", lambda: masters.unreachable(context), within=300, every=2)
    node("remove", name, env=copy)
    assert (masters.unreachable(context), traces(load.cluster, name)) == (set(), [])
    assert subprocess.run(["docker", "inspect", container(NAME, name)], capture_output=True, check=False).returncode
    wait_for("all instances run", lambda: len(load.hosts()) == count, within=120)
    assert f"there is no node '{name}'" in node("remove", name, env=copy, status=ExitStatus.USAGE).out


@pytest.mark.release
@pytest.mark.usefixtures("restored")
def test_a_dead_control_node_is_replaced(load: Load, context: Context) -> None:
    dead = next(name for name, leads in members.serving(context, "zookeeper").items() if leads)
    other = next(name for name in names(load.cluster, "zookeeper") if name != dead)
    on_node(dead, "touch /root/old")
    kill(dead)
    elected = ("zookeeper", "mesos-master", "marathon", "elasticsearch", "failover-store")
    roles = [role for role in elected if names(load.cluster, role)]
    wait_for("new leaders", lambda: all(any(members.serving(context, role).values()) for role in roles), within=180)
    assert masters.agents(context, seconds=180)  # an elected master restarts if it cannot read the registry
    assert f"repair {dead} first" in node("reboot", other, status=ExitStatus.REFUSED).out
    node("replace", dead)
    assert on_node(dead, "ls /root/old", check=False) == ""
    assert [role for role in roles if dead not in members.serving(context, role)] == []
    node("reboot", other)  # now the majorities need the new member
    load.confirm()
    load.client.expect_no_failure()
