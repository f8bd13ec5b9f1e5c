"""A dead host is one finding of `status`. The checks are real; only the answers of the services are made up."""

from __future__ import annotations

import json
import re
import shlex

import pytest
from samples.three_hosts import three_hosts

from bootstrap import cli, health
from bootstrap.base import paths
from bootstrap.base.errors import UnreachableError
from bootstrap.cli import status as command
from bootstrap.health import Health, alerts, elasticsearch, marathon, mesos, monitoring, notices, status, zookeeper
from bootstrap.health.net import Answer, UnansweredError
from bootstrap.ssh.lock import Holder
from bootstrap.ssh.tunnel.errors import NO_WAY
from bootstrap.state.secrets import Secrets
from bootstrap.topology import config
from utopia import cli as utopia_cli
from utopia_lib.model.definition.labels import DATABASE, STANDBY
from utopia_lib.model.names import data_folder
from utopia_lib.readers.zookeeper import member

HOSTS = ("admin-1", "control-1", "control-2")
REAL = ("zookeeper", "mesos-master", "marathon", "elasticsearch", "monitoring", "alerts")


def with_data(name, host, **labels):
    more = {"container": {"volumes": [{"hostPath": data_folder(name)}]}, "constraints": [["hostname", "IS", host]]}
    return {"id": f"/{name}", "instances": 1, "tasksRunning": 0, "labels": labels, **more}


def firing(name, **labels):
    labels |= {"alertname": name, "severity": "critical"}
    return {"state": "firing", "labels": labels, "annotations": {"summary": "s", "runbook": "r"}}


class World:
    """`silent`: the hosts that this computer cannot reach. `dead`: those that the others have lost too."""

    def __init__(self, cluster):
        self.cluster, self.silent, self.dead, self.apps, self.alerts, self.rows = cluster, set(), set(), [], [], []
        self.names = {str(node.address): node.name for node in cluster.nodes}

    def lose(self, *hosts):
        self.silent, self.dead = set(hosts), set(hosts)

    def reach(self, address):
        """Return whether the host leads. Raise UnansweredError."""
        if self.names[address] in self.silent:
            raise UnansweredError(NO_WAY)
        return address == self.leader

    @property
    def leader(self):
        return next(address for address, name in self.names.items() if name not in self.silent)

    def zookeeper(self, address, *_, **__):
        mode = "leader" if self.reach(address) else "follower"
        return member(f"zk_server_state\t{mode}\nzk_synced_followers\t{2 - len(self.dead)}\n")

    def index(self, address, *_, **__):
        if self.names[address] in self.silent:
            return elasticsearch.Member(why=NO_WAY)
        return elasticsearch.Member(status="yellow" if self.dead else "green", nodes=3 - len(self.dead))

    def get(self, address, port, path, **_):
        leads = self.reach(address)
        up = [{"metric": {"node": name}, "value": [0, name not in self.dead]} for name in HOSTS]
        pages = {
            "/metrics/snapshot": {"master/elected": float(leads), "registrar/log/recovered": 1.0},
            "/flags": {"flags": {"quorum": "2"}},
            "/slaves": {"slaves": [{"pid": f"s@{a}:1", "active": n not in self.dead} for a, n in self.names.items()]},
            "/v2/leader": {"leader": f"{self.leader}:{port}"},
            "/v2/info": {"frameworkId": "f"},
            "/v2/apps": {"apps": self.apps},
            "/v2/deployments": [],
            "/-/ready": {},
            "/api/v1/alerts": {"data": {"alerts": self.alerts}},
            "/api/v1/query": {"data": {"result": up}},
        }
        page = pages.get(path.partition("?")[0])
        return Answer(404 if page is None else 200, {}, json.dumps(page).encode())

    def ports(self, targets, **_):
        return {target: NO_WAY * (self.names[target[0]] in self.silent) for target in targets}

    def others(self, _view):
        return [Health("admin", "admin-1", "failed", f"{n} {NO_WAY}") for n in "abc" if "admin-1" in self.silent]

    def ask(self):
        return status.ask(self.cluster, seconds=30)


@pytest.fixture
def world(tmp_path, monkeypatch):
    made = World(config.load(three_hosts(tmp_path)))
    Secrets("one").create([status.OPERATOR, *status.LOGINS])
    (paths.state_dir("one") / "ca").mkdir()
    (paths.state_dir("one") / "ca/ca.crt").touch()
    checks = {role: check for role, check in health.checks().items() if role in REAL}
    checks |= {"admin": made.others, "console": lambda _view: made.rows}
    monkeypatch.setattr(health, "checks", lambda: checks)
    for module, name, replacement in (
        (zookeeper, "ask_member", made.zookeeper),
        (elasticsearch, "ask", made.index),
        (elasticsearch, "ask_disks", lambda *_, **__: None),
        *((module, "get", made.get) for module in (mesos, alerts)),
        *((module, "open_ports", made.ports) for module in (mesos, monitoring)),
        (status.unknown, "unreachable", lambda _: dict.fromkeys(made.silent, UnreachableError("no SSH"))),
        (status.without_login, "log_in_or_go_direct", lambda _: None),
        *((status, name, lambda *_: []) for name in ("_whose", "_metrics")),
        (status.stores, "check", lambda _: []),
        (status.openings, "of_agents", lambda _: []),
        (status.reminders, "SOURCES", ()),
        (notices, "SOURCES", (notices._unhealthy,)),
    ):
        monkeypatch.setattr(module, name, replacement)
    return made


def test_with_all_hosts_it_is_healthy(world):
    assert world.ask().verdict.text == "healthy"


@pytest.mark.parametrize("host", HOSTS)
def test_any_dead_host_is_one_finding_with_commands_that_exist(world, host):
    world.lose(host)
    world.apps = [with_data("shop/db", host, **{"utopia-database": "postgres:17"}), with_data("shop/files", host)]
    world.apps += [{"id": "/shop/web", "instances": 2, "tasksRunning": 1}]
    world.alerts = [firing("NodeDown", node=host), firing("AgentGone"), firing("EdgeErrors")]
    found = world.ask()
    [problem] = found.problems
    assert (problem.node, found.verdict.text, found.notices) == (host, "1 problem", ())
    assert [entry for entry in found.found if entry.node == host] == [problem]
    assert len(set(found.found)) == len(found.found)
    assert "it is lost to Elasticsearch, Mesos, Prometheus, ZooKeeper" in problem.detail
    assert ("Stopped with it: changes by bootstrap." in problem.detail) is (host == "admin-1")
    assert problem.detail.endswith("Instances are missing: shop/web (1 of 2)")
    target = next(name for name in HOSTS if name != host)
    restores = re.findall(r"lost: utopia (.*?)\)", problem.detail)
    assert restores == [
        f"database restore shop/db --at latest --to {target}",
        f"data restore --app shop/files --to {target}",
    ]
    for name, *words in map(str.split, restores):
        assert utopia_cli.parser_of(name).parse_args(words).to == target
    assert problem.next_step.startswith(f"bootstrap node replace {host} --address NEW_ADDRESS")
    cli.parsers("node")[1]["node"].parse_args(shlex.split(problem.next_step.replace("NEW_ADDRESS", "10.0.0.99"))[2:])
    screen = " ".join(" ".join(command.screen(found, 80, 24)).split())
    assert all(text in screen for text in (*restores, f"next: {problem.next_step}"))


@pytest.mark.parametrize(("running", "way"), [(1, ", and needs no restore"), (0, " (see utopia why -a shop/db)")])
def test_a_dead_member_of_a_pair(world, running, way):
    world.lose("control-1")
    marks = {DATABASE: "postgres:17", STANDBY: "1"}
    twin = with_data("shop/db-twin", "control-2", **marks) | {"tasksRunning": running}
    world.apps = [with_data("shop/db", "control-1", **marks), twin]
    found = world.ask()
    assert f"shop/db has lost one of its two members{way}" in found.problems[0].detail
    assert "database restore" not in json.dumps(found.as_json())
    assert bool(found.notices) != bool(running)


@pytest.mark.parametrize("is_dead", [True, False])
def test_while_a_run_holds_the_lock_the_only_advice_is_to_wait(world, monkeypatch, is_dead):
    holder = Holder("ops", "laptop", "bootstrap node replace control-1", 7, 0, "token")
    drain = notices.Notice("drain", "control-1", "draining", "bootstrap node drain control-1")
    monkeypatch.setattr(notices.exits, "over_ssh", lambda *_: holder.line())
    monkeypatch.setattr(notices, "SOURCES", (notices.lock, lambda _: [drain]))
    world.silent, world.dead = {"control-1"}, {"control-1"} if is_dead else set()
    found = world.ask()
    [step] = {each.next_step for each in (*found.problems, *found.notices)} - {""}
    assert step.startswith("wait for the run that holds the lock; then bootstrap status --env ")
    assert found.verdict.text.endswith("; the run that holds the lock may be the cause") and found.exit_status
    assert [line for line in command.screen(found, 200, 24) if line.startswith("next")] == [f"next: {step}"]


@pytest.mark.parametrize("host", HOSTS)
def test_the_loss_of_ssh_alone_stays_unknown(world, host):
    world.silent = {host}
    found = world.ask()
    assert (found.problems[0].node, found.problems[0].state) == (host, "unknown")
    assert "replace" not in json.dumps(found.as_json())
    assert len(set(found.found)) == len(found.found)


def test_a_dead_host_hides_no_other_problem(world):
    world.lose("control-2")
    world.alerts = [firing("DiskFilling", node="admin-1"), firing("EdgeErrors")]
    world.rows = [Health("console", "control-1", "failed", "refuses connections")]
    world.apps = [with_data("shop/db", "admin-1")]
    found = world.ask()
    assert [each.detail.split()[0] for each in found.problems] == ["it", "refuses", "DiskFilling", "EdgeErrors"]
    assert "shop/db" in found.notices[0].detail


def test_without_a_majority_the_hosts_must_start_again(world):
    world.lose("control-1", "control-2")
    assert command.next_steps(world.ask().problems)[0].startswith("start control-1, control-2 again")


def test_without_a_scheduler_the_data_is_unknown(world, monkeypatch):
    world.lose("control-1")
    monkeypatch.setattr(marathon, "first_answer", lambda *_: {})
    assert "No scheduler can say" in world.ask().problems[0].detail
