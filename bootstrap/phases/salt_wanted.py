"""Derive the files that phase `salt` copies to the master and to the minions."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from bootstrap import __version__
from bootstrap.artifacts.admin_packages import Repository
from bootstrap.base import paths
from bootstrap.phases import Context, key_record, topology_copy
from bootstrap.salt import files as salt_files
from bootstrap.salt import formulas
from bootstrap.salt import keys as salt_keys
from bootstrap.salt.files import Files
from bootstrap.state import lineage, rotation, secrets_key
from bootstrap.topology import backup, edge_address, own_states, peers
from bootstrap.topology.model import ADMIN_ROLE, OWN_STATES


@dataclass(frozen=True, slots=True)
class Wanted:
    """The wanted state. `marks`: node -> hash that its running minion must report."""

    admin: str
    served: Files
    master: Files
    tls: Files
    minions: Mapping[str, Files]
    marks: Mapping[str, str]
    modules: str


def derive(context: Context, nodes: Sequence[str], repository: Repository | None) -> Wanted:
    """Return the files for all `nodes`. `repository`: Debian packages that the admin node serves."""
    cluster = context.cluster
    admin = cluster.with_role(ADMIN_ROLE)[0]
    address = str(admin.address)
    port = cluster.port(ADMIN_ROLE, "salt-api")
    names = [node.name for node in cluster.nodes]
    master_key, keys = salt_keys.ensure(cluster.env, names)
    ca = context.authority.ca_pem
    dns = [admin.name, f"{admin.name}.{cluster.domain}"]
    modules = salt_files.extensions(paths.SALT)
    for name in own_states.modules(cluster.states, cluster.state_files):
        modules[name] = context.state_files[f"{salt_files.STATES}/_{name}"][0]
    minions, marks = {}, {}
    for node in nodes:
        files, marks[node] = salt_files.minion(
            node, keys[node], master_key.public, ca, master=address, nodes=len(names)
        )
        seeded = {f"{salt_files.EXTENSIONS}/{path}": (text, 0o644) for path, text in modules.items()}
        minions[node] = {**files, **seeded}
    return Wanted(
        admin=admin.name,
        served={
            **context.state_files,
            **_pillar(context, repository),
            **salt_files.accepted_keys(keys),
            **key_record.wanted(cluster.env),
            **topology_copy.wanted(cluster),
        },
        master=salt_files.master(
            admin.name,
            master_key,
            context.secrets.value("salt-api"),
            address=address,
            port=port,
            nodes=len(names),
            compact=admin.compact,
        ),
        tls=salt_files.tls(context.authority.issue(admin.name, dns, [address])),
        minions=minions,
        marks=marks,
        modules=salt_files.extensions_hash(modules),
    )


def _pillar(context: Context, repository: Repository | None) -> dict[str, tuple[bytes, int]]:
    plan, ring = context.plan, secrets_key.read(context.cluster.env)
    files = {name: artifact.as_pillar() for name, artifact in context.artifacts.items()}
    folders = tuple(
        f"{salt_files.STATES}/{name}/" for name in (OWN_STATES, *(role.name for role in plan.cluster.own_roles))
    )
    own = (text for path, (text, _mode) in context.state_files.items() if path.startswith(folders))
    cluster = {**peers.pillar_without(plan, own), "artifacts": {**plan.pillar["artifacts"], "files": files}}
    if repository is not None:
        cluster["packages"] = repository.as_pillar(plan.pillar["artifacts"]["url"])
    others = rotation.other_passwords(plan.env)
    nodes = {
        name: {**values, "secrets": _secrets(context, name, ring, others), **_certificate(context, name)}
        for name, values in plan.node_pillar.items()
    }
    for name, values in formulas.pillar(plan.cluster).items():
        if name in nodes:  # an operation may plan without a node
            nodes[name]["formulas"] = values
    for node in plan.cluster.with_role(backup.ROLE):
        nodes[node.name]["backup"] = {
            **plan.node_pillar[node.name]["backup"],
            "lineage": lineage.read(plan.env),
            "release": __version__,
        }
    return salt_files.pillar(cluster, nodes)


def _secrets(context: Context, node: str, ring: secrets_key.Ring, others: Mapping[str, str]) -> dict[str, str]:
    derived = {secrets_key.NAME: ring.for_scheduler(), secrets_key.OF_AGENT: ring.for_agent(node)}
    found = {name: derived.get(name) or context.secrets.value(name) for name in context.plan.secrets[node]}
    return found | {f"{name}.other": others[name] for name in found if name in others}  # salt/_modules/passwords.py


def _certificate(context: Context, node: str) -> dict[str, Any]:
    """Return certificate and key of a node whose roles serve TLS."""
    names = context.plan.certificates.get(node)
    if not names:
        return {}
    own = next(each for each in context.cluster.nodes if each.name == node)
    addresses = [str(own.address)]
    # The admin node already has one with other names, for Salt's API and the artifact server.
    admin = context.cluster.with_role(ADMIN_ROLE)[0].name
    certificate, key = context.authority.issue(f"{node}-roles" if node == admin else node, names, addresses)
    issuer = context.authority.issuer_pem
    found = {"certificate": (certificate + issuer).decode(), "key": key.decode()}
    if edge_address.ROLE in own.roles:  # only for HAProxy, so that a new common address restarts no other service
        common = edge_address.given(context.cluster.settings)
        certificate, key = context.authority.issue(f"{node}.common", names, [*addresses, common])
        found |= {"edge_certificate": (certificate + issuer).decode(), "edge_key": key.decode()}
    else:
        context.authority.forget(f"{node}.common")
    return found
