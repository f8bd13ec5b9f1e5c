"""Keep an environment's artifacts and Salt's wheels on its admin node, and have missing ones built there.

The node has a cache like the operator's, and what it has counts. A file that it lacks comes from the first of these:

1. this computer's cache, or a source that is a plain download, such as a `path` or the operator's mirror;
2. the node's own builders and package clients;
3. those of this computer, if it can build. So an admin node that reaches only a mirror of Debian is enough.
"""

from __future__ import annotations

import base64
import io
import json
import re
import tarfile
import tempfile
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import asdict, replace
from pathlib import Path, PurePosixPath
from typing import Any

from bootstrap.artifacts import build_kit, fetching, wheelhouse
from bootstrap.artifacts.store import Artifact, Store, file_sha256
from bootstrap.base import engine, paths
from bootstrap.base.errors import ArtifactError, DiskFullError
from bootstrap.base.events import READY
from bootstrap.base.process import Progress, Result
from bootstrap.ssh.hosts import Hosts
from bootstrap.topology import catalogue, component_settings
from bootstrap.topology.catalogue import Entry
from bootstrap.topology.model import ADMIN_ROLE, BASE_ROLE, Cluster
from bootstrap.topology.plan import Plan, builds_on_admin

_CACHE = "/var/cache/utopia/build"
_WORK = "/opt/utopia-build"  # builds run programs there, and preflight has checked that /opt allows that
_SERVED = "/srv/utopia/artifacts/sha256"
_COPY_SECONDS = 1800
_BUILD_SECONDS = 3600
_MESSAGE = re.compile(r'\{"(progress|warning|error)": .*\}')


def is_needed(plan: Plan) -> bool:
    """Return whether the admin node must build, because this computer cannot."""
    if not builds_on_admin(plan.cluster):
        return False
    here = Store(entries=catalogue.chosen(catalogue.load(), plan.cluster.versions))
    return not engine.can_build(here.programs(plan.artifacts))


def exists(hosts: Hosts, admin: str) -> bool:
    """Return whether the admin node has a store."""
    return hosts.run(admin, f"test -d {_CACHE}/store", sudo=True, stdin="").ok


class _Listing(Store):
    """What the node has. `sizes`: of its undamaged files, by checksum."""

    def __init__(self, entries: Mapping[str, Entry], output: str) -> None:
        super().__init__(Path(_CACHE, "store"), entries)
        whole = set(re.findall(r"(?m)^(\w{64})  sha256/\1$", output))
        self.sizes = {name: int(size) for name, size in re.findall(r"(?m)^size (\w+) (\d+)$", output) if name in whole}
        self.has_wheels = "wheels" in output.splitlines()
        self._index: dict[str, str] = dict(re.findall(r"(?m)^built/(\S+):(\w{64})$", output))

    def find(self, name: str) -> Artifact | None:
        sha256 = self.checksum(name)
        if sha256 not in self.sizes:
            return None
        return Artifact.of(self.entries[name], sha256, self.sizes[sha256], self._path(sha256))

    def is_complete(self, names: Iterable[str]) -> bool:
        return self.has_wheels and all(map(self.find, names))

    def _result_of(self, build: str) -> str:
        return self._index.get(build, "")


class AdminStore:
    """The store on the admin node. All methods raise OperatorError."""

    def __init__(self, cluster: Cluster, hosts: Hosts, progress: Progress) -> None:
        self.node = cluster.with_role(ADMIN_ROLE)[0].name
        self.wheels = f"{_CACHE}/wheelhouse/{wheelhouse.key()}"
        self.warnings: list[str] = []
        self.on_wheels: Callable[[], object] = lambda: None  # called when a running build has Salt's wheels
        self._hosts, self._progress = hosts, progress
        self._packages = _packages_of_admin(cluster)
        self._base = cluster.settings.get(BASE_ROLE, {})
        self._here = Store(entries=catalogue.chosen(catalogue.load(), cluster.versions))

    def ensure(self, names: Sequence[str]) -> dict[str, Artifact]:
        """Return the artifacts when the node has them and Salt's wheels. Their paths are those on the node."""
        there = self.listing()
        for step in (self._take_served, self._supply, self._build):
            if not there.is_complete(names):
                step(names, there)
                there = self.listing()
        if not there.is_complete(names):
            raise ArtifactError(
                "the admin node lacks files after their build",
                where=f"{self.node}:{_CACHE}",
                lines=[name for name in names if not there.find(name)] or ["Salt's wheels"],
                cause="their source files were edited during the build, or the node's disk is bad",
                next_step="run the same command again",
            )
        return {name: replace(found, node=self.node) for name in names if (found := there.find(name))}

    def refresh_base_image(self) -> None:
        """Build `base/debian` again with today's packages. The old one stays if they are the same."""
        self._order([], refresh=True)

    def copy_of(self, artifact: Artifact) -> Path:
        """Return a copy of a file of the node on this computer."""
        copy = self._here.folder / "sha256" / artifact.sha256
        if not (copy.is_file() and file_sha256(copy) == artifact.sha256):
            with tempfile.NamedTemporaryFile() as file:
                Path(file.name).write_bytes(self._read(f"cat {artifact.path}", artifact.file))
                if file_sha256(Path(file.name)) != artifact.sha256:
                    raise ArtifactError(
                        f"{artifact.file} does not match its checksum",
                        where=f"{self.node}:{artifact.path}",
                        next_step="run the same command again",
                    )
                self._here.adopt(artifact.name, Path(file.name), artifact.sha256, "")
        return copy

    def copy_of_wheels(self) -> Path:
        """Return a copy of Salt's wheels on this computer, for nodes that cannot use the artifact server yet."""
        with wheelhouse.made_once(wheelhouse.place()) as draft:
            if draft is not None:
                content = self._read(f"tar --create --directory={self.wheels} .", "Salt's wheels")
                with tarfile.open(fileobj=io.BytesIO(content)) as archive:
                    for member in archive:
                        if member.isfile() and (file := archive.extractfile(member)):
                            (draft / PurePosixPath(member.name).name).write_bytes(file.read())
        return wheelhouse.place()

    def listing(self) -> _Listing:
        """Return what the node has. It reads every file."""
        script = f"""\
if (cd {self.wheels} && [ -e STAMP ] && sha256sum --check --status SHA256SUMS) 2>/dev/null; then echo wheels; fi
[ -d {_CACHE}/store/sha256 ] || exit 0
cd {_CACHE}/store
grep -rs . built || true
find sha256 -type f -printf 'size %f %s\\n'
find sha256 -type f -print0 | xargs -0 -r -n 1 -P 4 sha256sum
"""
        return _Listing(self._here.entries, self._run(script, "the artifacts could not be listed").out)

    def _take_served(self, names: Sequence[str], there: _Listing) -> None:
        """Use the files that the node already serves, as after release 0.3.0. Remove damaged wheels."""
        lines = [f"mkdir -p {there.folder}/sha256", *([] if there.has_wheels else [f"rm -rf {self.wheels}"])]
        for entry in there.missing(names):
            if sha256 := there.checksum(entry.name):
                old, new = f"{_SERVED}/{sha256}", f"{there.folder}/sha256/{sha256}"
                lines.append(f"if [ -f {old} ]; then rm -f {new}; cp {old} {new}; fi")
        self._run("\n".join(lines), "the served artifacts could not be copied")

    def _supply(self, names: Sequence[str], there: _Listing) -> None:
        """Send what this computer has, or can download without tools."""
        waiting = list(names)
        for name in waiting:
            entry = there.entries[name]
            if there.find(name):
                continue
            if found := self._here.find(name) if self._here.verify(name) == "ok" else self._download(entry):
                self._send(found)
            else:
                waiting += [each for source in entry.sources for each in source.inputs if each not in waiting]
        if not there.has_wheels and (wheelhouse.place() / "STAMP").exists():
            files = {f"{self.wheels}/{path.name}": (path.read_bytes(), 0o644) for path in wheelhouse.place().iterdir()}
            self._require(self._hosts.put_tree(self.node, files, timeout=_COPY_SECONDS), "Salt's wheels were not sent")

    def _download(self, entry: Entry) -> Artifact | None:
        """Try the plain sources. Their failure is an error only if the node has no others to try."""
        plain = tuple(source for source in entry.sources if source.kind in fetching.PLAIN)
        is_last = plain == entry.sources or entry.sha256 == ""
        if not is_last and not any(map(fetching.is_usable, plain)):
            return None
        store = Store(entries={entry.name: replace(entry, sources=plain)})
        try:
            return store.ensure([entry.name], self._progress)[entry.name]
        except ArtifactError as error:
            if is_last:
                raise
            self._progress(entry.name, "; ".join(error.lines))
            return None

    def _send(self, artifact: Artifact) -> None:
        what, store = f"{artifact.file} could not be sent", f"{_CACHE}/store"
        self._progress(artifact.name, f"sending {artifact.file}")
        place = f"{store}/sha256/{artifact.sha256}"
        self._require(self._hosts.put_file(self.node, artifact.path, place, timeout=_COPY_SECONDS), what)
        if inputs := self._here.made_from(artifact.name):
            self._run(f"mkdir -p {store}/built; echo {artifact.sha256} >{store}/built/{artifact.name}-{inputs}", what)
        self._progress(artifact.name, READY)

    def _build(self, names: Sequence[str], there: _Listing) -> None:
        try:
            self._order([name for name in names if not there.find(name)])
        except ArtifactError as error:
            there = self.listing()
            rest = [name for name in names if not there.find(name)]
            if not engine.can_build(programs := self._here.programs(rest)):
                raise
            reason = ": ".join([error.what, *error.lines[-1:]])
            self.warnings.append(f"this computer builds in place of {self.node}, where {reason}")
            self._progress("", self.warnings[-1])
            engine.install(programs, self._progress, why=f"{self.node} could not build")
            self._here.ensure(rest, self._progress)
            if not there.has_wheels:
                wheelhouse.ensure(self._progress)
            self._supply(rest, there)

    def _order(self, names: Sequence[str], *, refresh: bool = False) -> None:
        """Run `on_admin` on the node."""
        failure, other = dict[str, Any](), list[str]()

        def hear(line: str) -> None:
            if not _MESSAGE.fullmatch(line):
                other.append(line)
            elif "progress" in (message := json.loads(line)):
                self._progress(*message["progress"])
                if message["progress"] == ["salt", READY]:
                    self.on_wheels()
            elif "warning" in message:
                self.warnings.append(f"{self.node}: {message['warning']}")
                self._progress("", self.warnings[-1])
            else:
                failure.update(message["error"])

        self._progress("", f"building on {self.node} (once)")
        entries = [_for_node(entry) for entry in self._here.entries.values()]
        order = {"entries": entries, "names": names, "refresh": refresh, "served": _SERVED, "packages": self._packages}
        kit, script = build_kit.pack(order, self._base, _WORK), build_kit.script(_CACHE, _WORK)
        done = self._hosts.run(self.node, script, sudo=True, stdin=kit, timeout=_BUILD_SECONDS, on_line=hear)
        if not failure:
            self._require(replace(done, out="\n".join(other)), "the build failed")
        elif failure["status"] == DiskFullError.status:
            step = f"free some space in {_CACHE} and {_WORK} there, then run the same command again"
            raise DiskFullError(failure["what"], where=f"node {self.node}", lines=failure["lines"], next_step=step)
        else:
            raise ArtifactError(
                failure["what"],
                where=f"node {self.node}",
                lines=failure["lines"],
                cause=failure["cause"],
                next_step="correct that on the node, and run the same command again. Its apt, pip, Maven and npm must "
                f"reach their sources: {paths.doc('operate/network.md#your-own-package-sources')}",
            )

    def _read(self, command: str, what: str) -> bytes:
        script = f"bash -o pipefail -c '{command} | base64 --wrap=0'"
        done = self._hosts.run(self.node, script, sudo=True, stdin="", timeout=_COPY_SECONDS)
        self._require(replace(done, out=""), f"{what} could not be read")
        return base64.b64decode(done.out)

    def _run(self, script: str, what: str) -> Result:
        done = self._hosts.run(self.node, f"set -eu\numask 022\n{script}", sudo=True, stdin="", timeout=_COPY_SECONDS)
        self._require(done, what)
        return done

    def _require(self, result: Result, what: str) -> None:
        result.require(ArtifactError, what, where=f"{self.node}:{_CACHE}")


def _packages_of_admin(cluster: Cluster) -> list[str]:
    """Return the packages that the roles of the admin node name, for any release of Debian."""
    roles = (BASE_ROLE, *cluster.with_role(ADMIN_ROLE)[0].roles)
    components = {name for role in roles for name in cluster.roles[role].beside_roles(roles).components}
    settings = (component_settings.of(cluster, name) for name in components)
    return sorted(set[str]().union(*map(component_settings.packages, settings)))


def _for_node(entry: Entry) -> dict[str, Any]:
    """Return an entry without the sources that this computer has tried."""
    sources = tuple(source for source in entry.sources if source.kind not in fetching.PLAIN)
    return asdict(replace(entry, sources=sources, releases={}, end_of_life=None))
