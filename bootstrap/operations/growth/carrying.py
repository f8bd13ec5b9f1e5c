"""Stop roles, and copy the folders of their key `carry` to their new nodes.

Mesos cannot change the members of its replicated log: an empty copy waits for a quorum of full ones, forever if there
was one master. So all masters stop, and start with the leader's log, which has every confirmed entry.
"""

from __future__ import annotations

from collections.abc import Iterator

from bootstrap.base import paths
from bootstrap.base.errors import RefusedError
from bootstrap.operations.growth import retiring
from bootstrap.phases import Context, PhaseResult
from bootstrap.phases.live import members, registries
from bootstrap.phases.role import apply_all
from bootstrap.ssh import folder_copy
from bootstrap.state import placement
from bootstrap.topology import backup, registry
from bootstrap.topology.located import located
from bootstrap.topology.model import ADMIN_ROLE
from bootstrap.topology.plan import Phase
from bootstrap.topology.stages import Route, Stage, with_added


def install(stage: Stage, context: Context, phase: Phase) -> PhaseResult:
    """Install the programs on the new nodes while the old ones serve. The copied files need their users."""
    for role in stage.roles:
        components = context.cluster.roles[role].components
        states = [f"{name}.install" for name in components if (paths.SALT / name / "install.sls").is_file()]
        apply_all(context, phase, stage.gained(role), states)
    return PhaseResult()


def carry(route: Route, stage: Stage, context: Context, phase: Phase) -> PhaseResult:
    """Hand the roles over. Once that is recorded, the new nodes have the true data, and nothing is copied again."""
    cluster, warnings = context.cluster, list[str]()
    former, later = ({node.name for node in backup.nodes(each)[1:]} for each in (cluster, route.cluster(stage.after)))
    for role in sorted(stage.roles, key=lambda role: bool(cluster.roles[role].leader)):  # the masters pause shortest
        source = _source(context, role, stage)
        if role in (registry.ROLE, ADMIN_ROLE):
            for name in former - later:  # else it could write beside a service that no longer stands for election
                retiring.stop(context, name, [backup.ROLE])
        for name in (*sorted(stage.before[role] - {source}), source):
            retiring.stop(context, name, [role])
        for name in sorted(stage.after[role] - {source}):
            for folder in _folders(context, role):
                context.progress(phase.name, f"copying {folder} from {source}", node=name)
                if aside := folder_copy.copy(context.hosts, folder, source, name):
                    warnings.append(f"{name} had files in {folder}, which are now in {aside}")
        placement.add(route.cluster(stage.after), {role: stage.after[role]})
        placement.note(cluster.env, {role: None})
        context.share_state()
        if role == ADMIN_ROLE and cluster.with_role(backup.ROLE) and (kept := backup.folder(cluster)):
            warnings.append(f"the backups in {kept} of {source} were not copied: mount or copy that folder")
    heirs = {name for role in stage.roles for name in stage.after[role]}
    return PhaseResult(changes=dict.fromkeys(sorted(heirs), 1), warnings=tuple(warnings))


def _source(context: Context, role: str, stage: Stage) -> str:
    """Return the node with the true data. The note is for a run that finds all members stopped."""
    first, *others = sorted(stage.before[role], key=lambda name: (name not in stage.after[role], name))
    if not others:
        return first
    noted = placement.notes(context.cluster.env).get(role)
    if context.cluster.roles[role].leader:
        leader = next((name for name, leads in members.serving(context, role).items() if leads), noted)
    else:  # each member has all data, but a registry may lag
        leader, nodes = first, {node.name: node for node in context.cluster.nodes}
        is_unchecked = role == registry.ROLE and not noted
        if is_unchecked and (why := registries.obstacle(context, nodes[first], nodes[others[0]])):
            raise RefusedError(
                f"{others[0]} cannot give up its images: {why}",
                next_step=f"{registries.remedy(others[0])}; then run the same command again",
            )
    if not leader:
        raise RefusedError(
            f"no member of {role} leads, so none is known to have all its data",
            next_step="bootstrap status; when one leads, run the same command again",
        )
    placement.note(context.cluster.env, {role: leader})
    context.share_state()
    return str(leader)


def _folders(context: Context, role: str) -> Iterator[str]:
    for name in with_added(context.cluster, [role]):
        for component, listed in context.cluster.roles[name].carry.items():
            yield from (located(context.plan.pillar["settings"], component, path) for path in listed)
