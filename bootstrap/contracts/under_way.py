"""What the checks need and what takes long: it starts with the session and runs while other checks do."""

from __future__ import annotations

import http
import re
import subprocess
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import Any, TypeVar

import pytest
from testinfra.backend.base import CommandResult
from testinfra.host import Host

from bootstrap.base import many, pace, paths
from bootstrap.contracts import edge_log_probe, mesos_smoke, node_facts
from bootstrap.contracts.delays import DELAYS
from bootstrap.contracts.mesos_smoke import Smoke
from bootstrap.contracts.node_facts import Facts, Leaks
from bootstrap.contracts.plugin import Selection
from bootstrap.health import log_index, log_probe, self_check
from bootstrap.health.net import Answer, Login, get
from bootstrap.health.own_load import OWN_LOAD
from bootstrap.salt import sleep
from bootstrap.ssh import config as ssh_config
from bootstrap.state.secrets import Secrets
from bootstrap.topology import component_settings, firewall
from bootstrap.topology.model import ADMIN_ROLE, BASE_ROLE, Cluster, Node, salt_sleeps
from bootstrap.topology.plan import Plan, make
from bootstrap.topology.scraping import EXPORTER_ROLE, SCRAPE_SECRET
from bootstrap.topology.sites import INGRESS

AT_ONCE = 16  # nodes queried at the same time
ENGINE_ROLE, MASTER_ROLE, AGENT_ROLE = "docker", "mesos-master", "mesos-agent"
IN_LIMITS = (
    "docker run --rm --network none --memory 32m --cpus 0.5 --log-opt max-size=1m --entrypoint /bin/sh {image}"
    " -c 'echo hello'"
)
FRAMEWORK = "mesos-framework"  # the secret with which the smoke registers
PART_DOWN = re.compile(rb"^utopia_part_up\{.*\} 0(\.0)?$", re.M)
KEY_FRAME = 40  # characters
PRIVATE_KEY = re.compile(r"-----BEGIN [A-Z ]*PRIVATE KEY-----.*?-----END", re.DOTALL)
INDEX_HEALTH = b"elasticsearch_cluster_health_status"  # is missing if a busy member answered its exporter too late
_INDEX_PARTS = (INDEX_HEALTH, b"elasticsearch_jvm_uptime_seconds")  # two requests, and each can be late alone

Result = TypeVar("Result")
PerNode = dict[str, Result | Exception]


@dataclass
class UnderWay:
    """What was started, by node. None where no chosen node has the role."""

    facts: Future[PerNode[Facts]]
    hunts: Future[PerNode[Leaks]] | None = None
    smoke: Future[Smoke] | None = None
    containers: Future[PerNode[CommandResult]] | None = None
    canaries: Future[dict[str, float]] | None = None
    metrics: Future[PerNode[dict[str, Answer]]] | None = None
    proofs: Future[dict[str, str]] | None = None
    requests: Future[PerNode[str]] | None = None


@contextmanager
def start(
    selection: Selection,
    made: Plan,
    image: str,
    hosts: Callable[[str], Host],
    sudo_of: Callable[[str], str | None],
) -> Iterator[UnderWay]:
    """Start everything that the chosen roles need; wait for it at the end. `image` is the tasks' image."""
    cluster = selection.cluster
    chosen = {node.name for role in cluster.roles for node in selection.nodes(role)}
    base = component_settings.of(cluster, "base")
    command = node_facts.script([node.name for node in cluster.nodes], [*base["sysctl"], *base["sysctl_host"]])
    if salt_sleeps(len(cluster.nodes)) and (selection.nodes(BASE_ROLE) or selection.nodes(ADMIN_ROLE)):
        command = f"{sleep.WAKE} {command}"  # only a start proves that a sleeping Salt works
    with ThreadPoolExecutor(8) as pool, OWN_LOAD.running():
        begun = UnderWay(pool.submit(at_once, chosen, lambda name: node_facts.gather(hosts(name), name, command)))
        if selection.nodes(BASE_ROLE):
            begun.hunts = pool.submit(_after, begun.facts, _hunt, cluster, chosen, sudo_of)
            begun.proofs = pool.submit(self_check.problems_now, cluster, selection.nodes(BASE_ROLE))
        if agents := [node.name for node in selection.nodes(AGENT_ROLE)]:
            begun.smoke = pool.submit(_smoke, cluster, agents, image)
        if selection.nodes(log_index.ROLE):
            begun.canaries = pool.submit(_after, begun.facts, _canaries, cluster, chosen, hosts, image)
            begun.requests = pool.submit(_requests, cluster, chosen)
        if nodes := [node for node in selection.nodes(EXPORTER_ROLE) if made.node_pillar[node.name].get("monitoring")]:
            quiet = begun.smoke or begun.facts  # while tasks start, a slow engine has no time for its metrics
            begun.metrics = pool.submit(_after, quiet, _metrics, cluster, nodes, made)
        in_limits = IN_LIMITS.format(image=image)
        if engines := {node.name for node in selection.nodes(ENGINE_ROLE)} - set(agents):
            begun.containers = pool.submit(at_once, engines, lambda name: hosts(name).run(in_limits))
        yield begun


def _after(other: Future[Any], work: Callable[..., Result], *arguments: Any) -> Result:
    """Call `work` when `other` has ended. Work after the facts uses their SSH connections, and does not delay them."""
    wait([other])
    return work(*arguments)


def at_once(names: Collection[str], work: Callable[[str], Result]) -> PerNode[Result]:
    """Call `work(name)` for many nodes at a time. The check that needs the result of a node raises its exception."""

    def awaited(name: str) -> Result:
        with DELAYS.awaiting(name):
            return work(name)

    return many.each(names, awaited, Exception, at_once=AT_ONCE)


def answered(found: Result | Exception) -> Result:
    """Return the result of a node; fail the check if it is an exception."""
    if isinstance(found, Exception):
        pytest.fail(f"the node did not answer: {_words(found)}", pytrace=False)
    return found


def _words(error: Exception) -> str:
    """Return the first line of an error. Testinfra raises the whole result of ssh: take what ssh reported."""
    if isinstance(error, subprocess.TimeoutExpired):  # its message is the whole script
        return f"timeout after {error.timeout:.0f} s"
    cause = error.args[0] if error.args else ""
    text = cause.stderr if isinstance(cause, CommandResult) else str(error)
    return (text.strip().splitlines() or [repr(error)])[0][:300]


def secret_lines(secret: str) -> list[str]:
    """Return the lines of a secret that no other file may have.

    Certificates beside a key are public. The frame of a key and its short last line are in other files, too.
    """
    keys = PRIVATE_KEY.findall(secret)
    lines = ("\n".join(keys) if keys or "-----BEGIN CERTIFICATE" in secret else secret).splitlines()
    return [line for line in lines if len(lines) == 1 or len(line) > KEY_FRAME]


def _only_of_site(cluster: Cluster) -> set[str]:
    """Return the secrets that only the site's states get. These choose the owners and modes of their files."""
    listed = {name for each in cluster.after_roles for name in each.secrets}
    listed = listed and listed.difference(*make(replace(cluster, states=(), formulas=())).secrets.values())
    return listed.union(*(role.secrets for role in cluster.own_roles))


def _hunt(cluster: Cluster, names: Collection[str], sudo_of: Callable[[str], str | None]) -> PerNode[Leaks]:
    config, secrets = ssh_config.path_of(cluster.env), Secrets(cluster.env)
    sought = sorted(set(secrets.names()) - _only_of_site(cluster))
    values = [line for name in sought for line in secret_lines(secrets.value(name))]
    assert values, f"environment {cluster.env} has no secrets: it is not made"
    return at_once(names, lambda name: node_facts.hunt(name, config, values, sudo=sudo_of(name)))


def _smoke(cluster: Cluster, agents: Sequence[str], image: str) -> Smoke:
    secrets = Secrets(cluster.env)
    assert FRAMEWORK in secrets.names(), f"environment {cluster.env} has no secret {FRAMEWORK}: it is not made"
    port = cluster.port(MASTER_ROLE, "http")
    masters = ",".join(f"{node.address}:{port}" for node in cluster.with_role(MASTER_ROLE))
    names = [f"{agents[0]}.{cluster.domain}"]
    names += [f"hello.{cluster.domain}"] if cluster.with_role(INGRESS) else []
    closed, filtered = firewall.closed_to_containers(cluster), firewall.filtered(cluster)
    closed_on = {agent: closed if agent in filtered else () for agent in agents}
    return mesos_smoke.run(masters, secrets.value(FRAMEWORK), closed_on, image, names)


def _canaries(cluster: Cluster, chosen: Collection[str], hosts: Callable[[str], Host], image: str) -> dict[str, float]:
    def run(node: str, command: str) -> None:
        result = hosts(node).run(command)
        assert result.rc == 0, f"{node}: {result.stderr.strip()[-300:]}"

    index = log_index.of(cluster, Login("operator", Secrets(cluster.env).value(log_index.SECRET)))
    found = log_probe.show(run, index, [agent for agent in log_probe.agents(cluster) if agent in chosen], image)
    if found:
        log_probe.keep(cluster.env, found)
    return found


def _requests(cluster: Cluster, chosen: Collection[str]) -> PerNode[str]:
    index = log_index.of(cluster, Login("operator", Secrets(cluster.env).value(log_index.SECRET)))
    edges = {name: address for name, address in edge_log_probe.edges(cluster).items() if name in chosen}
    return at_once(edges, lambda name: edge_log_probe.problem(index, edges[name], cluster.port(INGRESS, "http")))


def _metrics(cluster: Cluster, nodes: Sequence[Node], made: Plan) -> PerNode[dict[str, Answer]]:
    login = Login("prometheus", Secrets(cluster.env).value(SCRAPE_SECRET))
    ca = paths.state_dir(cluster.env) / "ca" / "ca.crt"
    addresses = {node.name: str(node.address) for node in nodes}

    def of(name: str) -> dict[str, Answer]:
        own: Mapping[str, Any] = made.node_pillar[name]["monitoring"]

        def answer(path: str) -> Answer:
            """Query again while a component is late.

            Each has 8 s for its metrics, and other checks keep the node busy. Elasticsearch's exporter needs 10 s to
            start. Until then, ours returns a 502 or lists the component as down.
            """
            began = pace.now()
            while True:
                found = get(addresses[name], own["port"], path, login=login, ca=ca, seconds=node_facts.SECONDS)
                late = found.status == http.HTTPStatus.BAD_GATEWAY or PART_DOWN.search(found.body)
                empty = path == "/elasticsearch" and not all(part in found.body for part in _INDEX_PARTS)
                # The exporter leaves out a port whose handshake is late.
                unread = path == "/metrics" and 0 < found.body.count(b"utopia_certificate_valid{") < len(
                    own["tls_ports"]
                )
                if not (late or empty or unread) or OWN_LOAD.waited(began) > node_facts.SECONDS:
                    return found
                time.sleep(0.5)

        return {path: answer(path) for path in ("/metrics", *(f"/{relay}" for relay in own["relays"]))}

    return at_once(addresses, of)
