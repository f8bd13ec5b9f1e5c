"""Check memory, free disk space and mount options."""

from __future__ import annotations

from collections.abc import Iterator

from bootstrap.preflight.facts import GIB, MIB, Place
from bootstrap.preflight.finding import HostFinding
from bootstrap.preflight.subject import Subject
from bootstrap.topology import backup, engines, parts

LAB_GIB = 0.25  # per file system: local machines write little and share the disk of their host
KEPT_GIB = 1  # for a node that is set up, because it has already used part of the space


def memory(subject: Subject) -> Iterator[HostFinding]:
    """Report too little memory for the roles and for what the agent offers. In labs, the memory belongs to the host."""
    found, wanted = subject.facts.memory // MIB, subject.needs.memory
    if not subject.lab and found < wanted:
        boxed = _is_boxed(subject)
        is_by_backups = subject.trusts_us and found >= wanted - _of_default_backups(subject)
        # Older releases gave each of Vagrant's machines 2048 MiB. Those must keep working.
        yield (subject.warning if is_by_backups or (boxed and subject.trusts_us) else subject.error)(
            f"{found} MiB of memory",
            f"{wanted} MiB for {', '.join(subject.node.roles) or 'the host baseline'}",
            "the kernel kills services when it runs out of memory",
            f"`vagrant reload {subject.node.name}` sizes it by its roles, unless you have set another size"
            if boxed
            else "add memory, move a role to another node, or offer less to tasks (resources: {mem: ...})",
        )


def _of_default_backups(subject: Subject) -> int:
    """Return the memory for backups that no one has asked for. They must not stop the upgrade of a running host."""
    is_default = backup.ROLE in subject.node.roles and backup.is_own(subject.cluster)
    return subject.cluster.roles[backup.ROLE].requires.memory if is_default else 0


def disk_room(subject: Subject) -> Iterator[HostFinding]:
    """Report too little disk space, summed per file system."""
    systems: dict[str, tuple[Place, list[str], float]] = {}
    for path, size in subject.needs.disk.items():
        place = subject.facts.places.get(path)
        if place is not None:
            _, before, total = systems.get(place.device, (place, [], 0.0))
            systems[place.device] = (place, [*before, path], total + size)
    unasked = {backup.ROLE} if _of_default_backups(subject) else set()
    settled = set(subject.node.roles) - unasked <= subject.owned and subject.trusts_us
    for place, paths, asked in systems.values():
        wanted = min(asked, LAB_GIB if subject.lab else KEPT_GIB if settled else asked)
        if place.free < wanted * GIB:
            # A box has the disk that its maker gave it, and a disposable machine writes little.
            enough = _is_boxed(subject) and place.free >= KEPT_GIB * GIB
            yield (subject.warning if enough else subject.error)(
                f"{place.free / GIB:.1f} GiB free on {place.mount}",
                f"{wanted:g} GiB for {', '.join(paths)}",
                "a service that cannot write stops, and a full log of ZooKeeper stops everything",
                "free space, mount a larger disk, or set another folder (pillar/roles.yaml names the settings)",
            )


def mount_options(subject: Subject) -> Iterator[HostFinding]:
    """Report folders that are read-only, or noexec although programs run from them."""
    for path in subject.needs.paths:
        place = subject.facts.places.get(path)
        if place is None:
            continue
        if "ro" in place.options:
            yield subject.error(
                f"{path} is on {place.mount}, mounted read-only",
                "rw",
                "services keep their data there",
                f"`mount -o remount,rw {place.mount}`; a file system that became so by itself has a defect: see dmesg",
            )
        elif path in subject.needs.run and "noexec" in place.options:
            yield subject.error(
                f"{path} is on {place.mount}, mounted noexec",
                "exec",
                "programs are run from there",
                f"`mount -o remount,exec {place.mount}` and the same in /etc/fstab, or another folder",
            )


def _is_boxed(subject: Subject) -> bool:
    """Return whether the node is a virtual machine that Vagrant created."""
    return engines.uses_boxes(subject.cluster) and subject.node in parts.created(subject.cluster).nodes
