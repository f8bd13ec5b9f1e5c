"""Convert the number of instances, and their memory and processors."""

from __future__ import annotations

import math
import re

from utopia.compose.conversion.draft import Draft
from utopia.compose.reading import values

_MIB = 1024 * 1024


def convert(draft: Draft) -> None:
    """Set `instances`, `cpu` and `memory`. Unlike in Compose, memory always has a limit."""
    if (count := int(draft.take("deploy.replicas", draft.take("scale", 1)))) != 1:
        draft.settings["instances"] = count
    if cores := draft.take("deploy.resources.limits.cpus", draft.take("cpus")):
        draft.settings["cpu"] = max(round(cores, 3), 0.01)
    reserved = draft.take("deploy.resources.reservations.memory", draft.take("mem_reservation", 0))
    heaps = re.findall(r"-Xmx([0-9]{1,6}[mMgG])", " ".join(draft.service["environment"].values()))
    guess = max(draft.image.memory * _MIB, reserved, *(2 * values.size(each) for each in heaps))
    draft.settings["memory"] = max(math.ceil((memory_limit(draft) or guess) / _MIB), 8)


def memory_limit(draft: Draft) -> int:
    """Return the service's own limit in bytes, or 0."""
    return int(draft.take("deploy.resources.limits.memory", draft.take("mem_limit", 0)))
