"""Phase `base-image`: give the registry a `base/debian` with today's packages."""

from __future__ import annotations

import hashlib
from functools import partial

from bootstrap.artifacts import base_image
from bootstrap.artifacts.store import Store
from bootstrap.health.net import Login, UnansweredError, send
from bootstrap.operations.updates.check import Updating
from bootstrap.phases import PhaseResult, presence, role, salt
from bootstrap.phases.live import waiting
from bootstrap.topology import catalogue, registry
from bootstrap.topology.plan import Phase, is_closed

SECONDS = 300.0
_MANIFEST = "/v2/base/debian/manifests/latest"
_ACCEPT = {"Accept": "application/vnd.oci.image.manifest.v1+json"}


def run(context: Updating, phase: Phase) -> PhaseResult:
    """Return when the registry serves the new image. In a closed network, the imported mirror has brought it."""
    if not context.present(phase.nodes):
        return PhaseResult()
    if on_admin := context.admin_store:
        on_admin.refresh_base_image()
    elif not is_closed(context.cluster):
        store = Store(entries=catalogue.chosen(catalogue.load(), context.cluster.versions))
        base_image.refresh(store, context.progress_of(phase.name))
    wanted = base_image.digest(context.artifact_file(base_image.NAME))
    if not _differences(context, wanted):
        return PhaseResult()
    planned = {each.name: each for each in context.plan.phases}
    presence.refuse_unsafe(context)  # the pillar gets the whole topology
    salt.run(context, planned["salt"])  # the admin node serves the file, and the pillar has its checksum
    role.run(context, planned[registry.ROLE])
    waiting.until_nothing(
        partial(_differences, context, wanted),
        partial(context.progress, phase.name),
        seconds=SECONDS,
        what="the registry did not offer the new base/debian",
        next_step=f"bootstrap ssh {phase.nodes[0]} -- journalctl -n 50 -u utopia-registry",
    )
    context.new_image = True
    return PhaseResult(changes=dict.fromkeys(phase.nodes, 1), notes=(f"base/debian is {wanted}",))


def _differences(context: Updating, wanted: str) -> list[str]:
    nodes = [node for node in context.cluster.with_role(registry.ROLE) if node.name not in context.absent]
    return [line for node in nodes for line in _differences_on(context, str(node.address), wanted)]


def _differences_on(context: Updating, address: str, wanted: str) -> list[str]:
    port = context.cluster.port(registry.ROLE, "https")
    login = Login(registry.PULL["user"], context.secrets.value(registry.PULL["secret"]))
    ca = context.authority.ca_path
    try:
        answer = send("GET", address, port, _MANIFEST, headers=_ACCEPT, login=login, ca=ca, seconds=30)
    except UnansweredError as error:
        return [f"the registry {error}"]
    if answer.status != 200:
        return [f"the registry answers {answer.status}"]
    return [] if f"sha256:{hashlib.sha256(answer.body).hexdigest()}" == wanted else ["the registry has another image"]
