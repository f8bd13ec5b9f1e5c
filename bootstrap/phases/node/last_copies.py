"""Find the data that would leave with nodes: `data` folders, the registry's images, and shards of the index."""

from __future__ import annotations

import shlex
from collections.abc import Collection, Iterator
from dataclasses import dataclass

from bootstrap.base.errors import OperatorError, UnreachableError
from bootstrap.health import marathon
from bootstrap.health.mesos import AGENT
from bootstrap.phases import Context
from bootstrap.phases.node import index, members
from bootstrap.phases.node.scheduler import Scheduler
from bootstrap.topology import registry
from utopia.names import data_folder

_ROOT = shlex.quote(data_folder(""))
# Names with a dot in front are unfinished copies. NAME@LABEL is a folder that a restore has set aside.
_FOLDERS = f"if [ -d {_ROOT} ]; then find {_ROOT} -mindepth 2 -maxdepth 2 -type d ! -name '.*' -printf '%P\\n'; fi"
_NAMED = 5  # indices in a message


@dataclass(frozen=True, slots=True)
class Copy:
    """The last copy of some data. `name`: an application or a role, with which the operator accepts its loss."""

    name: str
    what: str
    remedy: str


def find(context: Context, nodes: Collection[str], *, shards_move: bool = False) -> list[Copy]:
    """Return the last copies on `nodes`. `shards_move`: running members of the index will hand theirs over."""
    images = [
        Copy(registry.ROLE, f"{node.name} has the only copy of the registry's images", "save its data folder")
        for node in context.cluster.with_role(registry.ROLE)
        if node.name in nodes
    ]
    return [*_folders(context, nodes), *images, *_shards(context, nodes, shards_move)]


def _folders(context: Context, nodes: Collection[str]) -> Iterator[Copy]:
    agents = [node.name for node in context.cluster.with_role(AGENT) if node.name in nodes]
    hosts = {*agents, *(set(nodes) - {node.name for node in context.cluster.nodes})}  # unknown ones may be agents
    used = set(Scheduler(context).with_data(hosts)) if hosts and context.cluster.with_role(marathon.ROLE) else set()
    for host, app in sorted(used):
        remedy = f"utopia data move {app}" if host not in context.absent else f"start {host} again, and move it"
        yield Copy(app, f"{host} has the data of {app}", remedy)
    for host, found in context.hosts.run_all(_FOLDERS, context.present(agents), sudo=True, stdin="").items():
        if isinstance(found, OperatorError):
            raise found
        if not found.ok:
            raise UnreachableError(f"the data folders of {host} cannot be listed", where=_ROOT, lines=found.tail())
        for name in sorted(name for name in found.out.splitlines() if (host, name) not in used):
            app, _, label = name.partition("@")
            remedy = f"utopia data remove -a {app} --host {host}"
            if label:
                yield Copy(app, f"{host} has the former folder {label} of {app}", f"{remedy} --former {label}")
            else:
                yield Copy(app, f"{host} has data that {app} left behind", remedy)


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
        yield Copy(index.ROLE, what, "start the member again, or take a snapshot with bootstrap backup")
