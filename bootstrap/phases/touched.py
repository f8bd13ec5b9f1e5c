"""Find the nodes that read the changed settings, if nothing else has changed since a complete run.

Such a run leaves a mark for each setting beside those of the nodes (peers.py). Each mark also covers all other files
of the master and the minions. So after any other change, a failure or an interruption, all nodes count.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from bootstrap.phases import Context, state_copy
from bootstrap.phases.salt_wanted import Wanted
from bootstrap.salt.files import CONVERGED, PILLAR, STATES, Files, files_hash
from bootstrap.topology.backup import TOPOLOGY

_READ = f"if [ -e {CONVERGED} ]; then cat {CONVERGED}; fi"
_REST = "/"  # the name of the mark for all that is no setting
_SHARED = f"{PILLAR}/cluster.sls"
_NOT_RENDERED = ("/defaults.yaml", "/component.yaml", ".md")
_PATH = re.compile(r"[\w-]+/[\w./-]+")


@dataclass(frozen=True, slots=True)
class Touched:
    """The changed settings as COMPONENT.KEY, and the nodes that may read them."""

    settings: tuple[str, ...]
    nodes: tuple[str, ...]


def marks(wanted: Wanted) -> dict[str, str]:
    """Return the mark of each setting, and that of the rest."""
    pillar = json.loads(wanted.served[_SHARED][0].partition(b"\n")[2])
    values = {f"{name}.{key}": value for name, own in pillar.pop("settings").items() for key, value in own.items()}
    files = {**wanted.served, **wanted.master, **wanted.tls, _SHARED: _file([pillar, list(values), wanted.marks])}
    files.pop(f"{TOPOLOGY}/cluster.yaml", None)  # a copy for the backups, which no state reads
    rest = files_hash(files)
    return {_REST: rest} | {name: files_hash({rest: _file([name, value])}) for name, value in values.items()}


def find(context: Context, wanted: Wanted) -> Touched | None:
    """Return what the change touches, or None if all nodes must be checked. Call this before the marks are taken."""
    cluster = context.cluster
    if context.options.checks_all or context.absent or cluster.upgrade_from:
        return None
    before = set(state_copy.on_admin(context, _READ).split())
    changed = tuple(name for name, mark in marks(wanted).items() if mark not in before)
    if not changed or _REST in changed:
        return None
    # The site's own states can read any setting in any way.
    found = {node for each in cluster.after_roles for node in each.nodes}
    found |= {node.name for role in cluster.own_roles for node in cluster.with_role(role.name)}
    kinds = {node: tuple(pillar["components"]) for node, pillar in context.plan.node_pillar.items()}
    reading = {kind for kind in set(kinds.values()) if read_by(kind, changed, wanted.served)}
    nodes = tuple(node for node, kind in kinds.items() if kind in reading or node in found)
    return Touched(changed, nodes) if reading and len(nodes) < len(kinds) else None


def read_by(components: Collection[str], settings: Sequence[str], served: Files) -> list[str]:
    """Return the settings that a node with these components may read.

    These are its components' own, and each other one whose component and key are both named in its states.
    tests/states/test_read_settings.py checks that no other setting changes what the node renders.
    """
    text, found = _text(components, served), []
    for setting in settings:
        component, key = map(re.escape, setting.split(".", 1))
        named = re.search(rf"settings\W{{1,4}}{component}(?![\w-])", text) and re.search(rf"{key}\b", text)
        if setting.partition(".")[0] in components or named or re.search(rf"settings\[[\w.]+\]\.{key}\b", text):
            found.append(setting)
    return found


def _text(components: Collection[str], served: Files) -> str:
    """Return the files of the components, those of no component, and all that any of them names."""
    files: Mapping[str, bytes] = {
        path.removeprefix(f"{STATES}/"): content
        for path, (content, _mode) in served.items()
        if path.startswith(f"{STATES}/") and not path.endswith(_NOT_RENDERED)
    }
    due = {path for path in files if "/" not in path or path[0] == "_" or path.partition("/")[0] in components}
    texts: dict[str, str] = {}
    while due:
        path = due.pop()
        texts[path] = files[path].decode(errors="replace")
        due |= {other for other in _PATH.findall(texts[path]) if other in files and other not in texts}
    return "\n".join(texts.values())


def _file(value: object) -> tuple[bytes, int]:
    return json.dumps(value).encode(), 0
