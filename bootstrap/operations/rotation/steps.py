"""Derive the phases of a rotation. Each stage changes the state folder, then runs the roles that this concerns."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from bootstrap.base.errors import BusyError, UsageError
from bootstrap.operations import steps
from bootstrap.operations.rotation import access, check, finish, key_rotation, ssh_key, table
from bootstrap.operations.rotation.check import RotationPhase
from bootstrap.operations.rotation.stage import run as enter
from bootstrap.phases import Context, wireguard
from bootstrap.phases.execute import select
from bootstrap.state import secrets_key
from bootstrap.state.rotation import CA, CERTIFICATES, OFFER, RETIRE, SSH_KEY, STAGES, SWITCH, WIREGUARD_KEYS, Record
from bootstrap.topology import logins, scraping, trees
from bootstrap.topology.model import BASE_ROLE
from bootstrap.topology.plan import Phase, Plan, in_turn

_CHECK = steps.Step("check", check.run, "all nodes must answer")
_ENTER = {
    OFFER: steps.Step(OFFER, enter, "create the new values; servers will accept old and new ones"),
    SWITCH: steps.Step(SWITCH, enter, "put the new values in force; clients will present them"),
    RETIRE: steps.Step(RETIRE, enter, "servers will accept only the new values"),
}
_SSH_KEY = steps.Step(SSH_KEY, ssh_key.run, "add a new key, try it, remove the old one")
_WIREGUARD = steps.Step(WIREGUARD_KEYS, wireguard.rotate, "open a second tunnel, try it, use it, close the old one")
_FINISH = steps.Step("finish", finish.run, "try the old values, then delete them")
# A gap lasts from the change of a server to that of the console, which waits for the role marathon.
_AFTER_MARATHON = ("elasticsearch", scraping.EXPORTER_ROLE)


def phases(plan: Plan, words: Sequence[str], record: Record, until: str = "") -> tuple[Phase, ...]:
    """Return the phases, from the recorded stage to the end or to the stage `until`. Raise UsageError or BusyError."""
    names = names_of(plan, words, record)
    staged, everyone = bool(set(names) - table.ALONE), tuple(node.name for node in plan.cluster.nodes)
    if until and not staged:
        raise UsageError(f"the rotation of {', '.join(names)} cannot pause", next_step="run it without --until")
    if names == (secrets_key.NAME,):
        return key_rotation.phases(plan)
    first, last = STAGES.index(record.stage or OFFER), STAGES.index(until or RETIRE)
    if last < first:
        raise UsageError(f"the rotation is past the stage {until}", next_step=f"bootstrap rotate {' '.join(words)}")

    def informed(step: steps.Step[Context, RotationPhase], kind: str) -> Phase:
        phase = RotationPhase(step.name, kind, (), everyone, summary=step.summary, function=step.function)
        return replace(phase, asked=tuple(words), names=names, found=record)

    turns: list[Phase | Sequence[Phase]] = [informed(_CHECK, "rotation.check")]
    for stage in STAGES[first : last + 1] if staged else ():
        roles, lists = _roles(plan, names, stage), list(_access(plan, names, stage))
        turns.append(informed(_ENTER[stage], "rotation.stage"))
        # The original Marathon has one password: until it restarts, it creates nodes that only the old one opens.
        turns += [lists, roles] if stage == SWITCH else [roles, lists]
    if until:
        return in_turn(*turns)
    if secrets_key.NAME in names:
        turns += [replace(each, name=f"{secrets_key.NAME}:{each.name}") for each in key_rotation.phases(plan)]
    if WIREGUARD_KEYS in names:
        turns.append(_WIREGUARD.on(everyone))
    if SSH_KEY in names:
        turns.append(_SSH_KEY.on(everyone, kind="rotation.ssh_key"))
    return in_turn(*turns, _FINISH.on(everyone, kind="rotation.finish") if staged else ())


def names_of(plan: Plan, words: Sequence[str], record: Record) -> tuple[str, ...]:
    """Return what the command replaces. Raise UsageError, or BusyError if another rotation is under way."""
    if record.stage and set(words) == set(record.asked):
        return record.names  # the topology may have changed since
    names = table.expand(plan, words)
    if not record.stage or set(names) <= table.ALONE:
        return names
    if set(names) != set(record.names):
        raise BusyError(
            f"another rotation is in the stage {record.stage}; nothing was changed",
            cause="it was paused or interrupted",
            next_step=f"complete it first: bootstrap rotate {' '.join(record.asked)}",
        )
    return record.names


def _roles(plan: Plan, names: Sequence[str], stage: str) -> list[Phase]:
    """Return the plan's phases whose files change in this stage, in the plan's order."""
    cluster, used = plan.cluster, table.groups(plan)[table.PASSWORDS]
    passwords = {name for name in names if name in used and (stage == SWITCH or not table.password(name).gap)}
    tls = CA in names or (CERTIFICATES in names and stage == SWITCH)

    def changes(phase: Phase) -> bool:
        role = cluster.roles[phase.role or BASE_ROLE]
        if role.name == BASE_ROLE:  # the operator's own states can read everything
            return phase.name != BASE_ROLE and (tls or bool(passwords))
        if tls and (role.names or role.name == "logs"):
            return True
        secrets = table.secrets_of_role(cluster, role)
        if role.name == "ingress":  # its access log uses the shipper's login
            secrets += cluster.roles["logs"].secrets
        return bool(passwords if role.name == scraping.EXPORTER_ROLE else passwords & set(secrets))

    chosen = [phase.name for phase in plan.phases if phase.kind == "role" and changes(phase)]
    late = _AFTER_MARATHON if stage == SWITCH and logins.MARATHON in chosen else ()
    return [
        replace(
            phase,
            name=f"{stage}:{phase.name}",
            needs=tuple(f"{stage}:{need}" for need in (*phase.needs, *[logins.MARATHON] * (phase.role in late))),
            summary="write the files, and restart what needs them",
        )
        for phase in (select(plan, only=chosen) if chosen else ())
    ]


def _access(plan: Plan, names: Sequence[str], stage: str) -> Iterator[Phase]:
    """Yield the phase that changes the access lists in ZooKeeper. It follows the clients, which create new nodes."""
    owners = {f"zookeeper-{owner}" for owner in trees.of(plan.cluster).values() if owner != trees.SUPER}
    servers = plan.cluster.with_role(trees.ROLE)
    if servers and owners & set(names):
        summary = f"every node in ZooKeeper lists {'only the new password' if stage == RETIRE else 'both passwords'}"
        yield steps.Step(f"{stage}:access", access.run, summary).on([servers[0].name], kind="rotation.access")
