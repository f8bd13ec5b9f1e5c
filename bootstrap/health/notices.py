"""Find what an operator must know, although it is no problem of the platform, such as unfinished operations."""

from __future__ import annotations

import shlex
import time
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from bootstrap.base import paths
from bootstrap.base.events import amount
from bootstrap.health import alerts, exits, marathon, outage
from bootstrap.health.model import View
from bootstrap.health.net import UnansweredError, gather, get
from bootstrap.health.tls import ca_of
from bootstrap.ssh.lock import Holder, Places
from bootstrap.state import rotation as rotation_record
from bootstrap.topology.backup import ROLE as BACKUP_ROLE
from bootstrap.topology.model import ADMIN_ROLE, Cluster, Node
from utopia_lib.model.databases import pair
from utopia_lib.model.definition.labels import DATABASE, STANDBY
from utopia_lib.model.names import some

UNHEARD, LOCK, ONE_MEMBER = "alerts", "lock", "standby"  # kinds of notices


@dataclass(frozen=True, slots=True)
class Notice:
    """`kind`: one word, such as drain, lock, expiry or reboot. `node` may be "". `follows`: as in Health."""

    kind: str
    node: str
    detail: str
    next_step: str = ""
    follows: tuple[str, ...] = field(default=(), compare=False)

    @property
    def text(self) -> str:
        """Return the node and the detail."""
        return f"{self.node}: {self.detail}" if self.node else self.detail


def folded(notices: Sequence[Notice], kinds: Collection[str]) -> list[Notice]:
    """Return the other notices, then one for each of these kinds, which names its nodes."""
    found = [each for each in notices if each.kind not in kinds]
    for kind in kinds:
        if own := [each for each in notices if each.kind == kind]:
            first, nodes = own[0], list(dict.fromkeys(each.node for each in own))
            if all(each.detail == first.detail for each in own):
                found.append(replace(first, node=some(nodes)))
            else:
                found.append(replace(first, detail=f"{first.detail}; --all also shows {some(nodes[1:]) or 'more'}"))
    return found


def drains(view: View) -> list[Notice]:
    """Return the hosts that take no new instances. Marathon and older schedulers know no drains."""
    if marathon.SECRET not in view.logins:
        return []
    jobs = {node.name: partial(_ask, view, node) for node in view.cluster.with_role(marathon.ROLE)}
    listed = next((answer for answer in gather(jobs, view.seconds + 0.2).values() if answer), [])
    names = _names(view.cluster)
    return [_drain(view, names.get(drain["host"], drain["host"]), drain) for drain in listed]


def _ask(view: View, node: Node) -> list[Mapping[str, Any]]:
    port, ca = view.cluster.port(marathon.ROLE, "http"), ca_of(view.cluster, marathon.ROLE, "http")
    login = view.logins[marathon.SECRET]
    try:
        answer = get(str(node.address), port, "/v2/drains", login=login, ca=ca, seconds=view.seconds)
        return list(answer.json()["drains"]) if answer.status == 200 else []
    except UnansweredError:
        return []  # the check of the role reports it


def _names(cluster: Cluster) -> dict[str, str]:
    """Return the node for each form of host name that Mesos may have."""
    return {host: node.name for node in cluster.nodes for host in (str(node.address), f"{node.name}.{cluster.domain}")}


def _drain(view: View, node: str, drain: Mapping[str, Any]) -> Notice:
    since = time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(drain["since"]))
    state = drain["state"]
    if state == "blocked":
        apps = sorted({task["app"] for task in drain["tasks"] if task["state"] == "blocked"})
        state = f"drain blocked by {', '.join(apps) if len(apps) <= 3 else amount(len(apps), 'application')}"
    action = "resume" if drain["state"] == "drained" else "drain"
    return Notice("drain", node, f"{state}; {drain['by']}, since {since}", view.command(f"node {action} {node}"))


def rotation(view: View) -> list[Notice]:
    """Return a rotation that this state folder has begun and not finished."""
    record = rotation_record.read(view.cluster.env)
    words = " ".join(record.asked)
    detail = f"the rotation of {words} is not complete (stage {record.stage})"
    return [Notice("rotation", "", detail, view.command(f"rotate {words}"))] if words else []


def lock(view: View) -> list[Notice]:
    """Return the run that holds the environment. This needs SSH to the admin node, and no password for sudo."""
    command = _as_root(Places(state="", hint="").show())
    lines = (exits.over_ssh(view, admin.name, [command], view.seconds) for admin in view.cluster.with_role(ADMIN_ROLE))
    wait = f"wait for the run that holds the lock; then {view.command('status')}"
    return [Notice(LOCK, "", f"held by {Holder.parse(line)}", wait) for line in lines if line]


def _as_root(script: str) -> str:
    quoted = shlex.quote(script)
    return f'if [ "$(id -u)" = 0 ]; then sh -c {quoted}; else sudo -n sh -c {quoted}; fi'


def _unhealthy(view: View) -> list[Notice]:
    """Return the applications without a healthy instance. For a few, the fault may be their team's."""
    listed = marathon.applications(view)
    apps = {app["id"][1:]: app for app in listed if outage.is_down(app)}
    found = []
    if spare := sorted(apps.keys() & outage.backed(listed)):
        names = [*map(pair.first, spare)]
        detail = f"one of two members is healthy, so no restore is needed: {some(names)}"
        found.append(Notice(ONE_MEMBER, "", detail, f"utopia why -a {names[0]}", tuple(spare)))
    if not (down := sorted(apps.keys() - spare)):
        return found
    step = next((f"utopia why -a {name.partition('.')[0]}" for name in down if name.count("/") == 1), "")
    found.append(Notice("unhealthy", "", f"no healthy instance of {some(down)}", step, tuple(down)))
    if detail := outage.find(app for app in listed if app["id"][1:] not in spare):
        found.append(Notice(outage.NAME, "", detail, step))
    # Without a healthy member, a pair may still have all rows. `utopia why` has its ways back.
    if databases := [name for name in down if {DATABASE, STANDBY} & {*(apps[name].get("labels") or ())} == {DATABASE}]:
        restore = f"if its host is lost: utopia database restore {databases[0]} --at latest --to HOST"
        way = restore if view.cluster.with_role(BACKUP_ROLE) else "no backup exists"
        found.append(
            Notice("database", "", f"no other host replaces {some(databases, 1)}; {way}", follows=tuple(databases))
        )
    return found


def _failed_units(view: View) -> list[Notice]:
    """Return units that have just failed, also those of a host's owner. After some minutes, an alert has them."""
    recent = 'utopia_unit_failed unless on (node, unit) ALERTS{alertname="UnitFailed", alertstate="firing"}'
    joined = f'label_join({recent}, "which", " ", "node", "unit")'
    try:
        found = sorted(alerts.query(view, joined, label="which", seconds=view.seconds / 2))
    except UnansweredError:
        return []  # the check of the role reports it
    if not found:
        return []
    node, _, unit = found[0].partition(" ")
    names = [f"{each.partition(' ')[2]} on {each.partition(' ')[0]}" for each in found]
    return [
        Notice("unit", "", f"failed: {some(names)}", view.journal(node, shlex.quote(shlex.quote(unit))))
    ]  # for two shells


def _unheard(view: View) -> list[Notice]:
    """Return that alerts reach no one. A lab needs no receiver."""
    if not view.cluster.production or alerts.have_receiver(view.cluster):
        return []
    lacks = "their routes have no receiver" if view.cluster.with_role(alerts.ROLE) else "no node has the role alerts"
    return [Notice(UNHEARD, "", f"alerts reach no one: {lacks} ({paths.doc('operate/monitoring.md')})")]


SOURCES = (drains, rotation, lock, _unhealthy, _failed_units, _unheard)
