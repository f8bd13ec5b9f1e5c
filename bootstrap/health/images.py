"""Check that the registry has the image of each live release. Running instances hide a loss until one must start."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from http import HTTPStatus
from typing import Any

from bootstrap.base import paths
from bootstrap.health import marathon, sites, stores
from bootstrap.health.model import Health, View
from bootstrap.health.net import Login, UnansweredError, send
from bootstrap.state.secrets import Secrets
from bootstrap.topology import backup, registry
from bootstrap.topology.model import Cluster, Node
from bootstrap.topology.registry import PULL, ROLE
from utopia_lib.base import atomic
from utopia_lib.model.definition import trees
from utopia_lib.model.image_name import ImageName
from utopia_lib.model.names import some

_RELEASE = "UTOPIA_RELEASE"  # the console sets this label after it has found the image
_AT_ONCE = 1000  # names in one request
_PATIENT_SECONDS = 30.0
_STEPS = "lost-images.json"  # in the state folder: image -> step, for those that the last restore did not bring back


def check(view: View) -> list[Health]:
    """Return the row of the service, or what it lacks."""
    rows = sites.check_of(ROLE)(view)
    serving = _serving(view.cluster, rows)
    if not (serving and (found := problems(view, serving))):
        return rows
    named = dict.fromkeys(row.node for row in found)
    # Neither a restore nor a push replaces a file that exists.
    damage = [row for node in named for row in stores.now(view, ROLE, node)]
    return [*(row for row in rows if row.node not in named), *stores.first(damage, found)]


def lost(cluster: Cluster) -> list[str]:
    """Return the problems as lines, for the end of a restore."""
    view, nodes = _patiently(cluster)
    return [f"registry: {row.detail}: {row.next_step}" for row in (problems(view, nodes, each=False) if nodes else ())]


def lacking(cluster: Cluster) -> tuple[str, list[str]]:
    """Return a registry that answers, and the live images that none has. `lost` reports those that do not answer."""
    (view, nodes), own, found = _patiently(cluster), registry.of(cluster).get("pull", ""), {}
    wanted = {each for each in live(marathon.applications(view), own).values() if ImageName.of(each).registry == own}
    for node in nodes:
        with suppress(UnansweredError):
            found[node.name] = _lacking(view, node, sorted(wanted)) or set()
    return next(iter(found), ""), sorted(set.intersection(*found.values())) if found else []


def note_steps(env: str, steps: Mapping[str, str]) -> None:
    """Record what helps for each image that a restore has not brought back, so that `status` advises no other."""
    atomic.write(paths.state_dir(env) / _STEPS, json.dumps(steps))


def _noted_steps(env: str) -> dict[str, str]:
    try:
        return dict(json.loads((paths.state_path(env) / _STEPS).read_bytes()))
    except FileNotFoundError:
        return {}


def _patiently(cluster: Cluster) -> tuple[View, Sequence[Node]]:
    secrets, name = Secrets(cluster.env), marathon.SECRET
    logins = {name: Login("operator", secrets.value(name))} if name in secrets.names() else {}
    view = View(cluster, seconds=_PATIENT_SECONDS, logins=logins)
    nodes: Sequence[Node] = cluster.with_role(ROLE)
    if nodes[1:]:  # a dead one must not cost all that patience
        nodes = _serving(cluster, sites.check_of(ROLE)(View(cluster))) or nodes
    return view, nodes


def problems(view: View, nodes: Iterable[Node], *, each: bool = True) -> list[Health]:
    """Return the findings about images. Without a scheduler there are none: its own check reports that.

    `each`: also report a node that fails or is behind, while the other one has the images.
    """
    own = registry.of(view.cluster)["pull"]
    wanted, lacking, single = live(marathon.applications(view), own), {}, []

    def degraded(node: str, text: str) -> Health:
        return Health(ROLE, node, "degraded", text, view.journal(node, view.unit(ROLE)))

    for node in nodes:
        try:
            if (found := _lacking(view, node, sorted(set(wanted.values())))) is not None:
                lacking[node.name] = found
        except UnansweredError as error:
            single.append(degraded(node.name, f"its images are unknown: {error}"))
    if not lacking:
        return single
    nowhere = set.intersection(*lacking.values())
    for name, found in lacking.items():
        uncopied = found - nowhere
        if behind := sorted(app for app, image in wanted.items() if image in uncopied):
            single.append(degraded(name, f"has not yet copied the image of {some(behind)} from the other registry"))
    return [*judged(view, next(iter(lacking)), wanted, nowhere), *(single if each else ())]


def live(apps: Iterable[Mapping[str, Any]], own: str) -> dict[str, str]:
    """Return the image of each release or running application, if it can be in the registry `own`."""
    found = {}
    for app in apps:
        image = ((app.get("container") or {}).get("docker") or {}).get("image", "")
        has_existed = app.get("tasksRunning") or _RELEASE in (app.get("labels") or {})
        if has_existed and ImageName.of(image).may_be_in(own):
            found[app["id"][1:]] = image
        for number, tree in enumerate(trees.of_definition(app) if has_existed else (), 1):
            found[f"{app['id'][1:]} (folder {number} of `files`)"] = tree
    return found


def judged(view: View, node: str, wanted: Mapping[str, str], lacking: Collection[str]) -> list[Health]:
    """Return rows for lost images, and one for those that have the registry's name of another domain."""
    own, rows = registry.of(view.cluster)["pull"], []
    ours = {app for app, image in wanted.items() if ImageName.of(image).registry == own}
    first = view.command("restore --part images") if view.cluster.with_role(backup.ROLE) else "utopia deploy"
    noted = _noted_steps(view.cluster.env)
    steps = {app: noted.get(wanted[app], first) for app in sorted(ours) if wanted[app] in lacking}
    for step in dict.fromkeys(steps.values()):
        lost = [app for app in steps if steps[app] == step]
        rows.append(Health(ROLE, node, "degraded", f"lacks the image of the live release of {some(lost)}", step))
    if renamed := sorted(app for app in wanted.keys() - ours if wanted[app] not in lacking):
        former = ImageName.of(wanted[renamed[0]]).registry
        text = f"is {own}, but its former name {former} is in the live release of {some(renamed)}"
        rows.append(Health(ROLE, node, "degraded", text, "utopia deploy"))
    return rows


def _serving(cluster: Cluster, rows: Iterable[Health]) -> list[Node]:
    wrong = {row.node for row in rows if row.wrong}
    return [node for node in cluster.with_role(ROLE) if node.name not in wrong]


def _lacking(view: View, node: Node, images: list[str]) -> set[str] | None:
    """Return the images that cannot be pulled, or None if the registry is too old to check. Raise UnansweredError."""
    cluster, found = view.cluster, set[str]()
    where = str(node.address), cluster.port(ROLE, "https")
    ca = paths.state_dir(cluster.env) / "ca/ca.crt"
    for start in range(0, len(images), _AT_ONCE):
        login, names = Login(PULL["user"], Secrets(cluster.env).value(PULL["secret"])), images[start : start + _AT_ONCE]
        answer = send("POST", *where, "/lacking", body=names, login=login, ca=ca, seconds=view.seconds)
        if answer.status == HTTPStatus.NOT_FOUND:
            return None
        if answer.status != HTTPStatus.OK:
            raise UnansweredError(f"answers {answer.status} to /lacking")
        found.update(answer.json())
    return found
