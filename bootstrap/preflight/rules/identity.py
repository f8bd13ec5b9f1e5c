"""Check that a node is the machine that the topology means: address, names, clock."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from bootstrap.preflight.finding import ERROR, WARNING, HostFinding
from bootstrap.preflight.subject import Fleet, Subject
from bootstrap.topology.model import Cluster, Node

CLOCK_WARNING, CLOCK_ERROR = 0.5, 5.0  # seconds


def address(subject: Subject) -> Iterator[HostFinding]:
    """Report a missing address. Services bind to the address of the topology."""
    wanted, found = str(subject.node.address), subject.facts.addresses
    if found and wanted not in found:
        own = ", ".join(sorted(found - {"127.0.0.1"})) or "none but loopback"
        yield subject.error(
            f"addresses {own}",
            wanted,
            "services bind to the node's address, and a run records it only for a new host",
            "correct the address in the topology, or give it to the machine; "
            f"an outer address belongs in driver.hosts.{subject.node.name}.address",
        )


def harmless_names(cluster: Cluster, node: Node) -> list[str]:
    """Return the names whose addresses DNS may also give a node: one that only a wildcard has, and its outer one."""
    outer = ((cluster.driver_settings.get("hosts") or {}).get(node.name) or {}).get("address")
    return [f"utopia-wildcard-check.{cluster.domain}", *([outer] if outer else [])]


def names(subject: Subject) -> Iterator[HostFinding]:
    """Report wrong names. Mesos and Marathon register with the address of their own name."""
    wanted = str(subject.node.address)
    # Our own hosts file has the former address of a node that has moved, and the run corrects it.
    is_ours = subject.trusts_us and subject.facts.hostname == subject.node.name
    harmless = harmless_names(subject.cluster, subject.node)
    accepted = {wanted, *(text for name in harmless for text in subject.facts.forward.get(name, ()))}
    for name, found in subject.facts.forward.items():
        if name in harmless:
            continue
        if any(text.startswith("127.") for text in found):
            yield subject.warning(
                f"{name} resolves to {', '.join(found)}",
                wanted,
                "what registers with its own name would be known as loopback to the others",
                "nothing to do: the run corrects /etc/hosts, and so does each boot",
            )
        elif found and accepted.isdisjoint(found) and name != subject.facts.hostname and not is_ours:
            yield subject.error(
                f"{name} resolves to {', '.join(found)}",
                wanted,
                "DNS or the hosts file knows another machine by this name",
                "correct the address in the topology or the record; two machines must not share a name",
            )


def reverse_names(subject: Subject) -> Iterator[HostFinding]:
    """Report addresses that resolve to another name. No answer is fine, because we write the hosts file."""
    found = subject.facts.reverse
    own = {subject.node.name, f"{subject.node.name}.{subject.cluster.domain}", subject.facts.hostname}
    if found and not own & set(found):
        yield subject.warning(
            f"{subject.node.address} resolves back to {', '.join(found)}",
            f"{subject.node.name}.{subject.cluster.domain}",
            "messages and certificates would name another machine",
            "correct the PTR record; inside the cluster the hosts file of the host baseline outweighs it",
        )


def clock(fleet: Fleet) -> Iterator[HostFinding]:
    """Compare clocks with the median of all nodes. Subtract the uncertainty of both measurements."""
    clocks = [subject.facts.clock for subject in fleet.subjects.values()]
    earliest, latest = (sorted(bounds)[len(clocks) // 2] for bounds in zip(*clocks, strict=True)) if clocks else (0, 0)
    for name, subject in fleet.subjects.items():
        low, high = subject.facts.clock
        offset = max(low - latest, 0.0) + min(high - earliest, 0.0)
        if abs(offset) > CLOCK_WARNING:
            yield HostFinding(
                ERROR if abs(offset) > CLOCK_ERROR else WARNING,
                name,
                f"a clock {abs(offset):.1f} s {'ahead of' if offset > 0 else 'behind'} the other nodes'",
                f"within {CLOCK_WARNING:g} s",
                "certificates are not valid yet or any more, sessions expire, logs are out of order",
                "start time synchronisation there (chronyc tracking), and set the clock once: chronyc makestep",
            )


def same_machine(fleet: Fleet) -> Iterator[HostFinding]:
    """Report two nodes that are the same machine, or clones with the same host keys."""
    by_machine = defaultdict(list)
    for name, subject in fleet.subjects.items():
        facts = subject.facts
        if facts.machine_id:
            by_machine[facts.machine_id].append((name, facts.boot_id, facts.hostname, facts.addresses))
    for rows in by_machine.values():
        if len(rows) < 2:
            continue
        first, *others = rows
        names = ", ".join(row[0] for row in rows)
        one = any(row[1:] == first[1:] for row in others)
        yield HostFinding(
            ERROR if one else WARNING,
            first[0],
            f"the same machine-id on {names}",
            "one of its own on each machine",
            "they are one machine"
            if one
            else "they are copies of one image, and some services take it for an identity",
            "correct the addresses in the topology"
            if one
            else "on each but one: rm /etc/machine-id; systemd-machine-id-setup; reboot",
        )
