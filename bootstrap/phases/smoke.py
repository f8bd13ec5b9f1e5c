"""Phase `smoke`: deploy an application through Marathon's API, and call it through the edge while it changes."""

from __future__ import annotations

from collections.abc import Collection

from bootstrap.health.net import Login
from bootstrap.health.tls import ca_of
from bootstrap.phases import Context, PhaseResult
from bootstrap.smoke import drains, sample
from bootstrap.smoke.edge import Edge
from bootstrap.smoke.marathon import Marathon
from bootstrap.smoke.steps import Proof
from bootstrap.topology import sites
from bootstrap.topology.plan import Phase

USER = "operator"
_ROLES = ("marathon", "mesos-agent", sites.INGRESS)
_NOT_RUN = "the sample application was not deployed, because nodes that it needs are absent"
_DRAINED = "the sample application was not deployed, because all agents are drained; next: bootstrap node resume NODE"


def run(context: Context, phase: Phase) -> PhaseResult:
    """Change nothing if the sample application is served. Raise NotReadyError or VerifyError."""
    needed = [[node.name for node in context.cluster.with_role(role)] for role in _ROLES] if context.absent else []
    if any(context.dead.keys() >= set(names) for names in needed):
        return PhaseResult(warnings=(_NOT_RUN,))
    proof = proof_of(context)
    note = f"the sample application answers at {sample.url(context.cluster) or 'the edge'}"
    if proof.holds():
        return PhaseResult(notes=(note,))
    if any(context.absent.intersection(names) for names in needed):  # it would wait for them, or change them
        return PhaseResult(warnings=(_NOT_RUN,))
    if drains.cover_all_agents(proof.marathon, context.cluster):
        return PhaseResult(warnings=(_DRAINED,))
    seen = proof.show(lambda text: context.progress(phase.name, text))
    return PhaseResult(changes={phase.nodes[0]: 1}, notes=(seen, note))


def proof_of(context: Context) -> Proof:
    """Return the proof with the addresses and logins of this environment."""
    plan, secrets = context.plan, context.secrets
    login = Login(USER, secrets.value("marathon-operator"))
    schedulers = zip(context.cluster.with_role("marathon"), plan.pillar["marathon"]["endpoints"], strict=True)
    endpoints = [url for node, url in schedulers if node.name not in context.dead]
    marathon = Marathon(endpoints, login, ca_of(context.cluster, "marathon", "http"))
    return Proof(marathon, edges_of(context, without=context.absent), context.cluster.domain)


def edges_of(context: Context, *, without: Collection[str]) -> list[Edge]:
    """Return the edges with their addresses and logins."""
    plan, secrets = context.plan, context.secrets
    ports = plan.pillar["ingress"]["ports"]
    return [
        Edge(
            node.name,
            str(node.address),
            ports["http"],
            ports["api"],
            Login(USER, secrets.value("router-api")) if "router-api" in plan.secrets[node.name] else None,
            ca_of(context.cluster, sites.INGRESS, "api"),
        )
        for node in context.cluster.with_role(sites.INGRESS)
        if node.name not in without
    ]
