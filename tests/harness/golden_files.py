"""Golden files, each content once: golden/<nodes that have it>/<path on them>.

`nodes` is "everywhere", or names joined by "+": an environment ("local") for all its nodes, or one node of it
("local.control-1"). For a file that Salt only copies, the golden file has only the `salt://` address of its source.
"""

from __future__ import annotations

import os
import shutil
from collections import defaultdict
from collections.abc import Mapping
from functools import cache
from pathlib import Path

from bootstrap.base import paths
from bootstrap.salt import files as served

GOLDEN = Path(__file__).parents[1] / "states" / "golden"
EVERYWHERE = "everywhere"
Files = dict[str, str]  # path on the node -> text


def recorded(node: Mapping[str, Files]) -> Files:
    """Return the files of a rendered node as golden files hold them."""
    return node["files"] | {path: f"{source}\n" for path, source in node["copied"].items()}


def expected(folder: Path, rendered: Mapping[str, Files]) -> dict[str, Files]:
    """Return the golden files of each node ("local/control-1"); with UPDATE_GOLDEN=1, write `rendered` first."""
    if os.environ.get("UPDATE_GOLDEN"):
        _write(folder, rendered)
    return {node: _stored(folder, node) for node in rendered}


def of_node(folder: Path, node: str) -> Files:
    """Return the files of one node ("local/control-1"), each copied one with the text of its source."""
    return {path: content(text) for path, text in _stored(folder, node).items()}


def content(text: str) -> str:
    """Return what a node gets for a golden file with this text."""
    return _sources()[text.strip()] if text.startswith("salt://") else text


@cache
def _sources() -> Files:
    found = served.states(paths.SALT).items()
    return {name.replace(f"{served.STATES}/", "salt://", 1): data.decode() for name, (data, _) in found}


def _stored(folder: Path, node: str) -> Files:
    names = {EVERYWHERE, node.partition("/")[0], node.replace("/", ".")}
    groups = [group for group in folder.iterdir() if names & set(group.name.split("+"))]
    found = [(group, path) for group in groups for path in group.rglob("*") if path.is_file()]
    return {f"/{path.relative_to(group)}": path.read_text(encoding="utf-8") for group, path in found}


def _write(folder: Path, rendered: Mapping[str, Files]) -> None:
    shutil.rmtree(folder, ignore_errors=True)
    having: dict[tuple[str, str], set[str]] = defaultdict(set)
    for node, files in rendered.items():
        for path, text in files.items():
            having[path, text].add(node)
    for (path, text), nodes in having.items():
        file = folder / _group(nodes, rendered) / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")


def _group(nodes: set[str], known: Mapping[str, Files]) -> str:
    """Return the shortest name of these nodes."""
    names = []
    for env in dict.fromkeys(node.partition("/")[0] for node in known):
        of_env = [node for node in known if node.startswith(f"{env}/")]
        here = [node for node in of_env if node in nodes]
        names += [env] if here == of_env else [node.replace("/", ".") for node in here]
    return EVERYWHERE if nodes == set(known) else "+".join(names)
