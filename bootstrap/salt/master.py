"""Update the files that the Salt master serves: check them in one round trip, and send only differences."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from bootstrap.artifacts.store import Artifact
from bootstrap.salt import damage
from bootstrap.salt.files import ACCEPTED, ARTIFACTS, PILLAR, STATES, Files
from bootstrap.topology.backup import TOPOLOGY

REVISION = f"{ARTIFACTS}/state-revision"  # the id of the shared state, for commands that do not use SSH

# Reads paths on stdin. sha256sum, stat and find report missing files with their status, hence `|| true`.
INSPECT = f"""\
set -eu
list=$(mktemp); trap 'rm -f "$list"' EXIT; cat >"$list"
echo "== sums"; xargs -r -d '\\n' -a "$list" sha256sum 2>/dev/null || true
echo "== modes"; xargs -r -d '\\n' -a "$list" stat -c '%a %n' 2>/dev/null || true
echo "== tree"; find {STATES} {PILLAR} {ACCEPTED} {TOPOLOGY} -type f 2>/dev/null || true
echo "== artifacts"; find {ARTIFACTS} -type f -printf '%s %p\\n' -o -type l -printf '%l %p\\n' 2>/dev/null || true
echo "== unknown"; for state in pre denied rejected; do ls -1 {ACCEPTED}_$state 2>/dev/null || true; done
echo "== damaged"
{damage.FIND}"""


@dataclass(frozen=True, slots=True)
class Found:
    """The result of INSPECT. `artifacts`: path -> size in bytes, or the target of a link."""

    sums: Mapping[str, str]
    modes: Mapping[str, int]
    tree: frozenset[str]
    artifacts: Mapping[str, str]
    unknown: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Difference:
    """Files to copy and to delete."""

    files: Files
    remove: tuple[str, ...]

    def __bool__(self) -> bool:
        return bool(self.files or self.remove)


def parse(output: str) -> Found:
    """Parse INSPECT's output."""
    parts: dict[str, list[str]] = {}
    current: list[str] = []
    for line in output.splitlines():
        if line.startswith("== "):
            current = parts.setdefault(line[3:], [])
        else:
            current.append(line)
    sums = (line.split("  ", 1) for line in parts.get("sums", []))
    modes = (line.split(" ", 1) for line in parts.get("modes", []))
    artifacts = (line.split(" ", 1) for line in parts.get("artifacts", []))
    damaged = parts.get("damaged", [])
    return Found(
        {path: digest for digest, path in sums if path not in damaged},
        {path: int(mode, 8) for mode, path in modes},
        frozenset(parts.get("tree", [])),
        {path: "damaged" if path in damaged else what for what, path in artifacts},
        tuple(parts.get("unknown", [])),
    )


def difference(wanted: Files, found: Found) -> Difference:
    """Return missing and different files, and unknown files in our folders."""
    put = {
        path: (content, mode)
        for path, (content, mode) in wanted.items()
        if found.modes.get(path) != mode
        or (not path.endswith("/") and found.sums.get(path) != hashlib.sha256(content).hexdigest())
    }
    return Difference(put, tuple(sorted(found.tree - wanted.keys())))


def served(artifact: Artifact) -> str:
    """Return the path of an artifact on the master. Nodes use a link to it."""
    return f"{ARTIFACTS}/sha256/{artifact.sha256}"


def missing(artifacts: Iterable[Artifact], found: Found) -> list[Artifact]:
    """Return the artifacts to send. A damaged one has no size."""
    return [artifact for artifact in artifacts if found.artifacts.get(served(artifact)) != str(artifact.size)]


def take_from_cache(artifacts: Iterable[Artifact]) -> str:
    """Return a script that uses files of the node's store or machine image. It prints the checksums that it found."""
    lines = [f"set -eu; umask 022; mkdir -p {ARTIFACTS}/sha256"]
    lines += [_from_store(artifact) if artifact.node else _from_image(artifact) for artifact in artifacts]
    return "\n".join(lines)


def _from_store(artifact: Artifact) -> str:
    draft = f"{served(artifact)}.utopia-new"
    copy = f"cp -- {artifact.path} {draft}\nmv -fT {draft} {served(artifact)}"
    return f"{copy}\n{damage.checked(served(artifact))}\necho {artifact.sha256}"


def _from_image(artifact: Artifact) -> str:
    return (
        f"cached=/var/cache/utopia/artifacts/{artifact.file}\n"
        f'if [ -f "$cached" ] && echo "{artifact.sha256}  $cached" | sha256sum --check --status; then\n'
        f'  cp -- "$cached" {served(artifact)}.utopia-new\n'
        f"  mv -fT {served(artifact)}.utopia-new {served(artifact)}\n"
        f"  {damage.checked(served(artifact))}\n"
        f"  echo {artifact.sha256}\nfi"
    )


def link_names(artifacts: Iterable[Artifact], found: Found) -> str:
    """Return a script that links artifacts to their names and deletes unused ones, or "" if nothing changes."""
    wanted = list(artifacts)
    links = {f"{ARTIFACTS}/{artifact.file}": f"sha256/{artifact.sha256}" for artifact in wanted}
    keep = links.keys() | {served(artifact) for artifact in wanted} | {REVISION}
    stale = sorted(found.artifacts.keys() - keep)
    lines = [f"ln -sfnT {target} {path}" for path, target in links.items() if found.artifacts.get(path) != target]
    return "\n".join([*lines, *(f"rm -f -- '{path}'" for path in stale)])
