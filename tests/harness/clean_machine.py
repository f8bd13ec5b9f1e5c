"""Remove every container, network and image with a label of ours, whichever state folder it belongs to.

`bootstrap destroy` refuses machines of another state folder. A test run that starts from nothing has to remove them.
`--keep-images` saves the time to build them again.
"""

from __future__ import annotations

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from labs.bare_hosts import LABEL as BARE_LABEL
from labs.lab import say

from bootstrap.base import engine
from bootstrap.drivers.baking import BAKE_LABEL
from bootstrap.drivers.docker_cli import ENV_LABEL, docker, labelled
from bootstrap.drivers.image import IMAGE_LABEL

TASK_LABEL = "utopia.test"  # of containers that an agent of tests/services starts
LABELS = (ENV_LABEL, BARE_LABEL, BAKE_LABEL, IMAGE_LABEL, TASK_LABEL)
_SECONDS = 600.0


def remove(label: str, *, images: bool = True) -> None:
    """Remove all that carries `label`. Raises MachinesError."""
    for kind, options in {"container": ("--force", "--volumes"), "network": ()}.items():
        found = labelled(kind, {label: ""})
        if found:
            docker(kind, "rm", *options, *found, timeout=_SECONDS)
    if images:
        docker("image", "prune", "--all", "--force", f"--filter=label={label}", timeout=_SECONDS)


def main() -> None:
    """Start the engine first: a stopped one keeps its containers."""
    engine.ensure(lambda _node, text: say(text))
    for label in LABELS:
        remove(label, images="--keep-images" not in sys.argv)


if __name__ == "__main__":
    main()
