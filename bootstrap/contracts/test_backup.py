"""Check role backup: it opens its destination, needs a login, and is out of the agents' reach."""

from __future__ import annotations

import shlex
from collections.abc import Callable

from testinfra.host import Host

from bootstrap.backups import service
from bootstrap.base import pace, paths
from bootstrap.contracts.node_facts import SECONDS
from bootstrap.health.net import Login, get
from bootstrap.state.secrets import Secrets
from bootstrap.topology import backup, firewall
from bootstrap.topology.model import Cluster, Node
from bootstrap.topology.plan import Plan
from utopia_lib.backups import lines
from utopia_lib.backups.errors import BackupError, BusyError

_AGENT = "mesos-agent"
_ASKED = 3  # agents; they all have the same rules and secrets
_DESTINATION_SECONDS = 180


def test_login(node: Node, cluster: Cluster, secrets: Secrets) -> None:
    """It reports on the topology's destination. Nothing is visible without a login"""
    where, ca = (str(node.address), cluster.port(backup.ROLE, "https")), paths.state_dir(cluster.env) / "ca" / "ca.crt"
    login = Login(backup.LOGIN["user"], secrets.value(backup.LOGIN["secret"]))
    answer = get(*where, "/v1/status", login=login, ca=ca, seconds=SECONDS)
    assert answer.status == 200, f"/v1/status answers {answer.status}"
    assert answer.json()["destination"] == backup.destination(cluster.settings), "it runs with another destination"
    for path in ("/v1/status", "/metrics"):
        for wrong in (None, Login(login.user, "wrong")):
            assert get(*where, path, login=wrong, ca=ca, seconds=SECONDS).status == 401, f"{path} needs no login"


def test_destination(node: Node, hosts: Callable[[str], Host]) -> None:
    """It reaches its destination, and its password opens the backups there"""
    seconds = _DESTINATION_SECONDS * pace.slowness(node.name)
    done = hosts(node.name).run(f"timeout {seconds} {service.command('list')} 2>&1")
    problem = ""
    try:
        lines.read(done.stdout.splitlines(), lambda _text: None)
    except BusyError:  # the service copies the earlier backups there, which needs both
        return
    except BackupError as error:
        problem = " ".join(f"{error}; {error.next_step}".split())
    assert not problem, problem


def test_agents(node: Node, cluster: Cluster, made: Plan, hosts: Callable[[str], Host]) -> None:
    """An agent has no secret of the destination, and cannot connect to the service"""
    own, port = {*backup.given(cluster).values(), backup.LOGIN["secret"]}, cluster.port(backup.ROLE, "https")
    agents = [each for each in cluster.with_role(_AGENT) if backup.ROLE not in each.roles]
    wrong = [f"{each.name} gets {name}" for each in agents for name in own & set(made.secrets[each.name])]
    closed = node.name in firewall.filtered(cluster) and port not in firewall.opened_ports(cluster)
    connect = shlex.quote(f"exec 3<>/dev/tcp/{node.address}/{port} && echo connected")
    for agent in [each for each in agents if "console" not in each.roles][:_ASKED]:
        said = hosts(agent.name).run(f"ls -d {backup.CONFIG}; timeout 10 bash -c {connect}; echo asked").stdout.split()
        assert "asked" in said, f"{agent.name} does not answer"
        wrong += [f"{agent.name} has {backup.CONFIG}"] if backup.CONFIG in said else []
        wrong += [f"{agent.name} can connect to port {port}"] if closed and "connected" in said else []
    assert not wrong, "; ".join(wrong)
