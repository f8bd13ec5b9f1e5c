"""Check Mesos: query every master about itself, and the leader about all agents."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

from bootstrap.base import pace
from bootstrap.health.model import Health, State, View
from bootstrap.health.net import Answer, Login, UnansweredError, gather, get, open_ports
from bootstrap.topology.config import env_option
from bootstrap.topology.model import Node
from utopia_lib.base.sizes import byte_size
from utopia_lib.readers import mesos

MASTER, AGENT = "mesos-master", "mesos-agent"


@dataclass(frozen=True, slots=True)
class Master:
    """The answer of one master. `agents` comes from the leader only: its /slaves. `why`: the reason for no answer."""

    elected: bool = False
    recovered: bool = False
    quorum: int = 0
    agents: dict[str, Any] | None = field(default=None, repr=False)
    why: str = ""


def read(address: str, port: int, path: str, login: Login, *, ca: Path | None = None, seconds: float) -> Any:
    """Return the JSON of an endpoint, with the operator's login. Raise UnansweredError."""
    answer: Answer = get(address, port, path, login=login, ca=ca, seconds=seconds)
    if answer.status == 401:
        raise UnansweredError("rejects the operator's login")
    if answer.status != 200:
        raise UnansweredError(f"answers {answer.status} to {path}")
    return answer.json()


def ask_master(address: str, port: int, login: Login, *, seconds: float) -> Master:
    """Return a master's metrics and flags, and the agents if it leads."""
    try:
        metrics = mesos.snapshot(read(address, port, mesos.SNAPSHOT, login, seconds=seconds))
        flags = read(address, port, "/flags", login, seconds=seconds)["flags"]
        agents = read(address, port, "/slaves", login, seconds=seconds) if metrics.elected else None
        return Master(metrics.elected, metrics.recovered, int(flags.get("quorum", 1)), agents)
    except UnansweredError as error:
        return Master(why=str(error))


def differences(wanted: Mapping[str, object], found: Mapping[str, str], *, slow: bool = False) -> list[str]:
    """Return flags that differ from the topology. Skip files and JSON: the answer has them in another form.

    A `slow` machine lengthens time limits at its boot: see salt/stretch.jinja.
    """
    return [
        f"flag {name} is {found.get(name)}, must be {value}"
        for name, value in wanted.items()
        if not str(value).startswith(("file://", "{"))
        and found.get(name) != str(value)
        and not (slow and name.endswith("_timeout") and _is_stretched(str(value), found.get(name, "")))
    ]


def _is_stretched(wanted: str, found: str) -> bool:
    units = {"secs": 1, "mins": 60, "hrs": 3600}
    matches = (re.fullmatch(r"(\d+(?:\.\d+)?)(secs|mins|hrs)", text) for text in (wanted, found))
    seconds = [float(match[1]) * units[match[2]] for match in matches if match]
    return len(seconds) == 2 and seconds[0] <= seconds[1] <= seconds[0] * pace.MOST


def check(view: View) -> list[Health]:
    """Check masters, their leader and its agents."""
    masters = view.cluster.with_role(MASTER)
    if view.operator is None:
        return [Health(MASTER, "", "failed", "no operator's login yet: this environment is not set up", view.converge)]
    port = view.cluster.port(MASTER, "http")
    asked = gather(
        {
            node.name: partial(ask_master, str(node.address), port, view.operator, seconds=view.seconds)
            for node in masters
        },
        view.seconds + 0.2,
    )
    answers = {name: answer or Master(why="does not answer in time") for name, answer in asked.items()}
    quorum = len(masters) // 2 + 1
    found = [_judge(view, node, answers[node.name], quorum) for node in masters]
    leaders = [name for name, master in answers.items() if master.elected]
    found.append(_leadership(view, leaders, tuple(name for name in answers if answers[name].why), len(masters)))
    agents = answers[leaders[0]].agents if len(leaders) == 1 else None
    return found + (_unled(view) if agents is None else _agents(view, agents))


def _judge(view: View, node: Node, master: Master, quorum: int) -> Health:
    if master.why:
        return Health(MASTER, node.name, "failed", master.why, view.journal(node.name, MASTER))
    mode = "leader" if master.elected else "standby"
    if master.quorum != quorum:
        text = f"{mode}, but runs with quorum {master.quorum} where {quorum} is right: the registry is in danger"
        return Health(MASTER, node.name, "failed", text, view.converge)
    if master.elected and not master.recovered:
        return Health(MASTER, node.name, "degraded", "leader, its registry is not recovered yet", view.converge)
    return Health(MASTER, node.name, "ok", mode)


def _leadership(view: View, leaders: list[str], missing: tuple[str, ...], masters: int) -> Health:
    answering = masters - len(missing)
    if not leaders:
        return Health(MASTER, "", "failed", f"no leader ({answering} of {masters} masters answer)", view.converge)
    if len(leaders) > 1:
        return Health(MASTER, "", "failed", f"more than one leader: {', '.join(leaders)}", view.converge)
    state: State = "ok" if answering == masters else "degraded"
    text = f"leader {leaders[0]}, {answering} of {masters} masters answer"
    return Health(MASTER, "", state, text, view.converge, follows=missing)


def _agents(view: View, slaves: dict[str, Any]) -> list[Health]:
    """Return the state of all agents from one answer of the leader."""
    nodes = view.cluster.with_role(AGENT)
    known = {str(node.address): node.name for node in nodes}
    active = {mesos.address(agent): agent for agent in slaves.get("slaves", []) if agent.get("active")}
    gone = {mesos.address(agent) for agent in slaves.get("slaves", []) if not agent.get("active")}
    recovering = {mesos.address(agent) for agent in slaves.get("recovered_slaves", [])}
    closed = _closed(view, [address for address in known if address not in active])
    found = []
    for address, name in known.items():
        view.witness("Mesos", [name], has_them=address in active)
        if address in active:
            found.append(Health(AGENT, name, "ok", _use(active[address])))
            continue
        why = "lost: the leader has no connection to it" if address in gone else "not registered with the leader"
        why = "not back yet since the leader changed" if address in recovering else why
        why += f"; it {closed[address]}" if closed[address] else ""
        found.append(Health(AGENT, name, "failed", why, view.journal(name, AGENT)))
    for address in active.keys() - known.keys():
        text = f"an agent that is in no file is registered: {address}"
        found.append(Health(AGENT, "", "degraded", text, f"bootstrap nodes --env {env_option(view.cluster)}"))
    return found


def _unled(view: View) -> list[Health]:
    """Check only whether the agents' ports are open, because there is no leader to query."""
    nodes = view.cluster.with_role(AGENT)
    closed = _closed(view, [str(node.address) for node in nodes])
    return [
        Health(AGENT, node.name, "failed", closed[str(node.address)] or "runs, but no master leads it", view.converge)
        for node in nodes
    ]


def _closed(view: View, addresses: Sequence[str]) -> dict[str, str]:
    """Return why these agents accept no connections, or "". The timeout is short, because the masters came first."""
    if not addresses:
        return {}
    port = view.cluster.port(AGENT, "http")
    found = open_ports(((address, port) for address in addresses), seconds=0.6)
    return {address: found[address, port] for address in addresses}


def _use(agent: dict[str, Any]) -> str:
    used, all_of_it = agent.get("used_resources", {}), agent.get("resources", {})
    memory = f" and {byte_size(int(used['mem'] * 2**20))}" if used.get("mem") else ""
    return f"active, {used.get('cpus', 0):g} of {all_of_it.get('cpus', 0):g} CPUs{memory} reserved"
