"""Find the data that would leave with nodes: `data` folders, volumes, images, backups, and shards of the index."""

from __future__ import annotations

import shlex
from collections.abc import Collection, Iterator
from dataclasses import dataclass

from bootstrap.base.errors import OperatorError, UnreachableError
from bootstrap.health import marathon
from bootstrap.health.mesos import AGENT
from bootstrap.phases import Context, state_copy
from bootstrap.phases.live import index, members, registries
from bootstrap.phases.live.saved_copies import SavedCopies
from bootstrap.phases.live.scheduler import Scheduler
from bootstrap.preflight import needs
from bootstrap.topology import backup, component_settings, registry
from utopia_lib.model.databases import pair
from utopia_lib.model.definition import labels
from utopia_lib.model.names import data_folder

# Names with a dot in front are unfinished copies. NAME@LABEL is a folder that a restore has set aside.
_FOLDERS = "-mindepth 2 -maxdepth 2 -type d ! -name '.*'"
_VOLUMES = "-mindepth 2 -maxdepth 2 -type d ! -empty"  # Mesos names them ROLE/ID
_REPOSITORY = "-maxdepth 1 -type f -name config"  # of restic
_NAMED = 5  # indices or volumes in a message


@dataclass(frozen=True, slots=True)
class Copy:
    """The last copy of some data. `name`: an application or a role, with which the operator accepts its loss."""

    name: str
    what: str
    remedy: str
    part: str = ""  # of a backup, if one can have a copy


def find(context: Context, nodes: Collection[str], *, shards_move: bool = False) -> list[Copy]:
    """Return the last copies on `nodes`. `shards_move`: running members of the index will hand theirs over."""
    ours = [*folders(context, nodes), *_images(context, nodes), *_shards(context, nodes, shards_move)]
    return [*ours, *_volumes(context, nodes), *_backups(context, nodes), *_of_own_roles(context, nodes)]


def refusals(context: Context, copies: Collection[Copy]) -> Iterator[str]:
    """Yield a line for each copy, with what the backups have of it."""
    saved = SavedCopies(context)
    for copy in copies:
        advice = copy.part and saved.advice(copy.part, copy.name if copy.part == "data" else "")
        yield f"{copy.what}: {copy.remedy}, or add --accept-data-loss {copy.name}" + (advice and f"; {advice}")


def afterwards(context: Context, lost: Collection[str]) -> Iterator[str]:
    """Yield how to get back what the operator has given up. `lost`: the values of --accept-data-loss."""
    saved = SavedCopies(context)
    for name in (name.removeprefix("/") for name in lost):
        if name == registry.ROLE and context.cluster.with_role(name):
            way = saved.advice("images") or "deploy each application again"
            yield f"a new registry is empty, so rollbacks and new instances fail: {way}"
        elif name == index.ROLE and (way := saved.advice("logs")):
            yield f"if log indices were lost: {way}"
        elif "/" in name and (way := saved.advice("data", name)):
            yield f"if {name} has lost its data: {way}"


def _of_own_roles(context: Context, nodes: Collection[str]) -> Iterator[Copy]:
    """Yield the data of the site's roles. Only the operator knows whether their other nodes have it too."""
    for role in context.cluster.own_roles:
        places = ", ".join(needs.resolve(context.cluster, path) for path in role.requires.data)
        for name in (node.name for node in context.cluster.with_role(role.name) if places and node.name in nodes):
            what = f"{name} may have the only copy of the data of {role.name} in {places}"
            yield Copy(role.name, what, "save it and take the role from that node first")


def _images(context: Context, nodes: Collection[str]) -> Iterator[Copy]:
    cluster = context.cluster
    staying = [node for node in cluster.with_role(registry.ROLE) if node.name not in nodes]
    for node in (node for node in cluster.with_role(registry.ROLE) if node.name in nodes):
        name = node.name
        is_dead, what = name in context.absent, f"{name} has the registry's images"
        if staying:
            if why := registries.obstacle(context, staying[0], node):
                remedy = f"start {name} again" if is_dead else registries.remedy(name)
                yield Copy(registry.ROLE, f"{what}, and {why}", remedy, "images")
        elif not cluster.with_role(backup.ROLE):
            remedy = f"start {name} again, and save its data folder" if is_dead else "save its data folder"
            yield Copy(registry.ROLE, f"{name} has the only copy of the registry's images", remedy)
        elif name == state_copy.admin_of(cluster):
            first = "" if is_dead else "run `bootstrap backup`, shut it down, and "
            yield Copy(registry.ROLE, what, f"{first}replace it from a backup with `bootstrap restore --part admin`")
        else:
            remedy = f"start {name} again" if is_dead else "run `bootstrap backup` before you accept their loss"
            yield Copy(registry.ROLE, what, remedy, "images")


def folders(context: Context, nodes: Collection[str]) -> Iterator[Copy]:
    """Yield the `data` folders on `nodes`, also those that no application uses."""
    agents = [node.name for node in context.cluster.with_role(AGENT) if node.name in nodes]
    hosts = {*agents, *(set(nodes) - {node.name for node in context.cluster.nodes})}  # unknown ones may be agents
    used = set(Scheduler(context).with_data(hosts)) if hosts and context.cluster.with_role(marathon.ROLE) else set()
    copied = _with_partner(context, hosts) if any(host in context.absent for host, _ in used) else set()
    for host, app in sorted(used):
        if host not in context.absent:
            yield Copy(app, f"{host} has the data of {app}", f"utopia data move {app}", "data")
        elif app not in copied:
            yield Copy(app, f"{host} has the data of {app}", f"start {host} again, and move it", "data")
    for host, names in _listed(context, agents, data_folder(""), _FOLDERS).items():
        for name in sorted(name for name in names if (host, name) not in used):
            app, _, label = name.partition("@")
            remedy = f"utopia data remove -a {app} --host {host}"
            if label:
                yield Copy(app, f"{host} has the former folder {label} of {app}", f"{remedy} --former {label}")
            else:
                yield Copy(app, f"{host} has data that {app} left behind", remedy)


def _with_partner(context: Context, leaving: Collection[str]) -> set[str]:
    """Return the members of pairs whose other member stays, and is healthy. Then that one has each confirmed row."""
    gone = {*leaving, *context.absent}
    return {
        pair.partner(app["id"][1:])
        for app in Scheduler(context).applications()
        if labels.STANDBY in (app.get("labels") or {}) and app["tasksHealthy"]
        if not any(each[0] == "hostname" and each[-1] in gone for each in app["constraints"])
    }


def _volumes(context: Context, nodes: Collection[str]) -> Iterator[Copy]:
    """Yield the persistent volumes of the original Marathon. They outlast a switch to our scheduler."""
    agents = [node.name for node in context.cluster.with_role(AGENT) if node.name in nodes]
    root = f"{component_settings.of(context.cluster, AGENT)['flags']['work_dir']}/volumes/roles"
    for host, names in _listed(context, agents, root, _VOLUMES).items():
        if names:
            what = f"{host} has persistent volumes in {root} ({', '.join(sorted(names)[:_NAMED])})"
            yield Copy(marathon.ROLE, what, "no backup has them, so move them to another machine")


def _backups(context: Context, nodes: Collection[str]) -> Iterator[Copy]:
    """Yield the backups that a former admin node has, if its successor has none."""
    cluster = context.cluster
    if not (cluster.with_role(backup.ROLE) and (folder := backup.folder(cluster))):
        return
    admin = state_copy.admin_of(cluster)
    found = _listed(context, sorted({admin, *nodes}), folder, _REPOSITORY)
    if found.get(admin) == []:
        for host in (host for host, names in found.items() if names):
            what = f"{host} has the backups in {folder}, and {admin} has none"
            yield Copy(backup.ROLE, what, f"mount or copy that folder to the same path on {admin}")


def _listed(context: Context, nodes: Collection[str], folder: str, test: str) -> dict[str, list[str]]:
    """Return the paths in a folder that pass a test of `find`, for each node that answers."""
    root = shlex.quote(folder)
    command = f"if [ -d {root} ]; then find -H {root} {test} -printf '%P\\n'; fi"
    listed = {}
    for host, found in context.hosts.run_all(command, context.present(nodes), sudo=True, stdin="").items():
        if isinstance(found, OperatorError):
            raise found
        if not found.ok:
            raise UnreachableError(f"the data of {host} cannot be listed", where=folder, lines=found.tail())
        listed[host] = found.out.splitlines()
    return listed


def _shards(context: Context, nodes: Collection[str], shards_move: bool) -> Iterator[Copy]:
    leaving = index.among(context, nodes)
    serving = members.serving(context, index.ROLE) if leaving else {}
    if not serving:
        return  # the rule about majorities refuses this
    copies = index.shards(context)
    alone = [] if shards_move else index.only_on(copies, leaving)
    if not serving.keys() >= set(leaving):  # the index does not say which stopped member has the missing shards
        alone += index.without_copy(copies)
    if alone:
        what = f"only {', '.join(leaving)} can have all shards of the indices {', '.join(alone[:_NAMED])}"
        runs = serving.keys() >= set(leaving)
        yield Copy(index.ROLE, what, "save them with `bootstrap backup`" if runs else "start the member again", "logs")
