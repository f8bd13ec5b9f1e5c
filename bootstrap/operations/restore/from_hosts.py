"""Take the live images that are newer than the backup from the agents that have pulled them.

Docker does not keep the manifest that a release names by its digest. So the copy gets a tag, and needs a deployment.
"""

from __future__ import annotations

import shlex

from bootstrap.base.errors import OperatorError
from bootstrap.health import images
from bootstrap.health.mesos import AGENT
from bootstrap.phases import Context
from bootstrap.ssh import folder_copy
from utopia_lib.model.image_name import ImageName

_STORE = (
    "env -C / runuser -u docker-registry -- /opt/utopia/services/current/bin/utopia-registry "
    "--config /etc/utopia-registry/config.json --store"
)


def complete(context: Context) -> list[str]:
    """Copy what the registry still lacks. Return a line for each problem that is left, with its step."""
    registry, lacking = images.lacking(context.cluster)
    steps = {image: _copy(context, ImageName.of(image), registry) for image in lacking}
    images.note_steps(context.cluster.env, steps)
    return images.lost(context.cluster)


def _copy(context: Context, image: ImageName, registry: str) -> str:
    """Return the developer's next step."""
    tag, pulled = f"saved-{image.short_digest}" if image.digest else image.tag or "latest", shlex.quote(image.pulled)
    agents = [node.name for node in context.cluster.with_role(AGENT)]
    found = context.hosts.run_all(f"docker image inspect {pulled} >/dev/null", agents, sudo=True, stdin="")
    for host in (name for name, ran in found.items() if not isinstance(ran, OperatorError) and ran.ok):
        context.progress("images", f"copying {image.path}:{tag}", node=host)
        store, what = f"{_STORE} {shlex.quote(f'{image.path}:{tag}')}", f"cannot copy {image} to {registry}"
        try:
            folder_copy.pipe(context.hosts, host, f"docker save {pulled}", registry, store, what=what)
        except OperatorError as error:
            context.progress("images", " ".join((error.what, *error.lines)), node=host)
        else:
            return f"utopia deploy --tag {tag}"
    return "utopia deploy"
