"""Find the own addresses of new hosts, and record them in cluster.yaml before a run derives its plan.

An operator writes what the provider shows. Behind address translation, services cannot bind to that address.
"""

from __future__ import annotations

import os
from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from pathlib import Path

from bootstrap.base.errors import HostKeyError, OperatorError, RefusedError, UsageError
from bootstrap.base.report import Report
from bootstrap.drivers import own_address, ssh_access
from bootstrap.drivers.own_address import Seen
from bootstrap.drivers.ssh import SshDriver
from bootstrap.operations.node import removal_edit
from bootstrap.phases import state_copy
from bootstrap.preflight import record as preflight_record
from bootstrap.ssh import known_hosts
from bootstrap.state import node_records, state_folder
from bootstrap.topology import first_topology, node_edit, wireguard, yaml_edit
from bootstrap.topology.model import Cluster, Machine
from bootstrap.topology.release_record import Record

_Values = Mapping[tuple[str, ...], str]  # keys in cluster.yaml -> the new value


def record(
    cluster: Cluster,
    report: Report,
    *,
    skip: Collection[str] = (),
    replaced: Collection[str] = (),
    anew: Record | None = None,
) -> Cluster:
    """Write the addresses of new hosts into the file, and return the cluster with them.

    `replaced`: nodes that get another machine. `anew`: all do, as in `config.check`.
    """
    if anew is None:
        state_folder.check(cluster)
    else:
        replaced = [node.name for node in cluster.nodes]
    found = _found(cluster, report, {*_never_passed(cluster), *replaced} - {*skip}, replaced)
    if values := _differences(cluster, found):
        edit, written = edited(cluster, values, anew)
        edit.write()
        found = _encrypted_like(written, found)
        for line in _lines(values):
            report.warning(f"recorded in {os.path.relpath(cluster.path)}: {line}")
    return found


def preview(cluster: Cluster, report: Report) -> tuple[Cluster, list[str]]:
    """Return the cluster as `record` would, and the values that it would write."""
    found = _found(cluster, report, _never_passed(cluster), ())
    if values := _differences(cluster, found):
        found = _encrypted_like(edited(cluster, values)[1], found)
    return found, _lines(values)


def _encrypted_like(written: Cluster, found: Cluster) -> Cluster:
    """Decide about WireGuard again, with the hosts' own addresses: a public one may be translated to a private one."""
    if wireguard.is_on(written) == wireguard.is_on(found):
        return found
    return replace(found, nodes=written.nodes, settings=written.settings)


def _never_passed(cluster: Cluster) -> set[str]:
    passed = node_records.read(cluster.env, node_records.NODES).keys() & preflight_record.read(cluster.env).keys()
    return {node.name for node in cluster.nodes} - passed


def _found(cluster: Cluster, report: Report, names: Collection[str], replaced: Collection[str]) -> Cluster:
    """Return the cluster with what bare hosts report. It has their host keys, so the operator confirms them once."""
    if cluster.driver != "ssh" or not names:
        return cluster
    nodes, hosts = {node.name: node for node in cluster.nodes}, dict(ssh_access.own(cluster))
    written = {machine.node: machine.address for machine in ssh_access.machines(cluster)}
    with known_hosts.preserved(cluster.env):  # the run may still be refused
        answers = list(_answers(cluster, report, names, replaced))
    for machine, seen in answers:
        node = nodes[machine.node]
        entry = hosts[node.name] = {**hosts.get(node.name, {}), "host_key": list(machine.host_keys)}
        own = seen.own(node.address, cluster.network)
        if seen.is_set_up and own != node.address and node.name in replaced:
            raise RefusedError(
                f"{machine.address} is set up already, and lacks the address {node.address}; nothing was changed",
                where=str(cluster.path),
                next_step=f"write the name or outer address of the new host as driver.hosts.{node.name}.address",
            )
        # If an ssh_config leads elsewhere, the written address was meant as the host's own. Preflight compares it.
        by_alias = machine.alias and (node.host_name or entry.get("address"))
        is_as_written = by_alias or machine.address == written[node.name]
        if not seen.is_set_up and is_as_written and (own != node.address or node.host_name):
            nodes[node.name] = replace(node, address=own, host_name="")
            entry["address"] = written[node.name]
    if not answers:
        return cluster
    found = replace(cluster, nodes=tuple(nodes.values()), driver_settings={**cluster.driver_settings, "hosts": hosts})
    return _with_network(found) if len(answers) == len(nodes) or found.nodes != cluster.nodes else found


def _with_network(cluster: Cluster) -> Cluster:
    """Replace a network without a node. None is widened, because the packet filter trusts all of it."""
    addresses = {node.name: node.address for node in cluster.nodes}
    if any(address in cluster.network for address in addresses.values()):
        return cluster
    of_admin = first_topology.network_of([addresses[state_copy.admin_of(cluster)]])
    return replace(cluster, network=first_topology.network_of(addresses.values()) or of_admin or cluster.network)


def _answers(
    cluster: Cluster, report: Report, names: Collection[str], replaced: Collection[str]
) -> Iterator[tuple[Machine, Seen]]:
    """Yield the hosts that answer. The phase `machines` reports the others, or goes on without them."""

    def progress(node: str, text: str) -> None:
        report.progress("machines", text, node=node)

    driver = SshDriver(cluster)
    results = driver.visit(names, own_address.COMMAND, progress)
    if others := [each.node for each in results if each.node in replaced and isinstance(results[each], HostKeyError)]:
        results |= driver.visit(others, own_address.COMMAND, progress, recorded_keys=False)
    for machine, result in results.items():
        if not isinstance(result, OperatorError) and result.ok:
            yield machine, own_address.read(result.out)


def _differences(before: Cluster, after: Cluster) -> _Values:
    values: dict[tuple[str, ...], str] = {}
    hosts = ssh_access.own(after)
    for old, new in zip(before.nodes, after.nodes, strict=True):
        if old != new:
            values["nodes", new.name, "address"] = str(new.address)
            values["driver", "hosts", new.name, "address"] = hosts[new.name]["address"]
    if before.network != after.network:
        values["network",] = str(after.network)
    return values


def _lines(values: _Values) -> list[str]:
    meanings = {"nodes": "the host's own", "driver": "where you reach it", "network": "that of the own addresses"}
    return [f"{'.'.join(keys)}: {value} ({meanings[keys[0]]})" for keys, value in values.items()]


def edited(cluster: Cluster, values: _Values, anew: Record | None = None) -> tuple[removal_edit.Edit, Cluster]:
    """Return the validated edit, and its result. Raise UsageError with the values if the operator must write them."""
    path = cluster.path.resolve()
    old = removal_edit.text_of(path)
    try:
        new = node_edit.apart(old, [keys[-2] for keys in values if len(keys) > 1])
        new = yaml_edit.set_nested(new, values)
        written = _validated(path, new, anew)
    except ValueError as error:
        raise UsageError(
            "cannot record the addresses of new hosts in the topology; nothing was changed",
            where=str(path),
            lines=_lines(values),
            cause=str(error),
            next_step="correct that, or write these values yourself; then run the same command again",
        ) from None
    return removal_edit.Edit(path, old, new), replace(written, path=cluster.path)


def _validated(path: Path, text: str, anew: Record | None) -> Cluster:
    if not os.access(path, os.W_OK) or not os.access(path.parent, os.W_OK):
        raise ValueError("you may not write this file or its folder")
    checked = removal_edit.trial(path, text, anew)
    if checked.cluster is None:
        raise ValueError("; ".join(each.message for each in checked.findings if each.severity == "error"))
    return checked.cluster
