"""Find out whether one of two registries may leave."""

from __future__ import annotations

from collections.abc import Collection

from bootstrap.health import images, mesos, status
from bootstrap.health.model import View
from bootstrap.health.net import Login, UnansweredError
from bootstrap.phases import Context
from bootstrap.phases.live.members import SECONDS
from bootstrap.topology.model import Node
from bootstrap.topology.registry import PULL, ROLE


def remedy(leaving: str) -> str:
    """Return what to do about an obstacle. A registry copies no image that the garbage collection would remove."""
    collect = f"bootstrap ssh {leaving} -- sudo systemctl start registry-garbage"
    return f"wait until `bootstrap status` shows both as healthy, and run `{collect}`"


def obstacle(context: Context, staying: Node, leaving: Node) -> str:
    """Return why `staying` cannot serve without `leaving`, or "". Only the live releases show what a dead one had."""
    try:
        kept = _images(context, staying)
    except UnansweredError as error:
        return f"the registry on {staying.name} {error}"
    try:
        had: Collection[str] = () if leaving.name in context.absent else _images(context, leaving)
    except UnansweredError:
        had = ()  # like a dead one
    if missing := [name for name in had if name not in kept]:
        return f"the registry on {staying.name} has not yet copied {len(missing)} of them"
    view = View(context.cluster, seconds=SECONDS, logins=status.logins(context.cluster.env))
    return "; ".join(f"the registry on {staying.name} {row.detail}" for row in images.problems(view, [staying]))


def _images(context: Context, node: Node) -> set[str]:
    """Return the images that a registry has, or knows as deleted. Raise UnansweredError."""
    login = Login(PULL["user"], context.secrets.value(PULL["secret"]))
    where = str(node.address), context.cluster.port(ROLE, "https")
    names = mesos.read(*where, "/peer/entries", login, ca=context.authority.ca_path, seconds=SECONDS)
    return {name for name in names if "@" in name}
