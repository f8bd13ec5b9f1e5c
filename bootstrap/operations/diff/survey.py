"""Ask all nodes what a run would change there."""

from __future__ import annotations

import base64
import json
import shlex
import tarfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from bootstrap.artifacts import admin_packages
from bootstrap.base import paths
from bootstrap.base.errors import NotReadyError, OperatorError, UnreachableError
from bootstrap.base.events import amount
from bootstrap.base.process import Result
from bootstrap.health.diagnosis import masks
from bootstrap.health.mesos import AGENT
from bootstrap.operations.diff import changes, lines
from bootstrap.operations.diff.changes import Change, Drift
from bootstrap.phases import Context, key_record, pinned, presence, salt_wanted, touched
from bootstrap.phases.live import identity
from bootstrap.salt import files as salt_files
from bootstrap.salt import install as salt_install
from bootstrap.salt import master as salt_master
from bootstrap.salt import whose_machines
from bootstrap.state import scratch
from bootstrap.topology.model import CA_FILE
from bootstrap.topology.plan import is_closed
from utopia_lib.model.names import some

SECONDS = 300  # per node
PHASE = "diff"
_PYTHON = f"{salt_files.BIN}/python"
# The folder is in memory, and only root can open it.
_RUN = f"""\
set -eu
[ -x {_PYTHON} ] || exit {salt_install.NEEDED}
folder=$(mktemp -d /run/utopia-diff.XXXXXX)
trap 'rm -rf "$folder"' EXIT
trap 'exit 1' INT TERM HUP
cd "$folder"
TMPDIR=$folder LC_ALL=C.UTF-8 {_PYTHON} -I -B -c "$1" "$folder"
"""


def run(context: Context, nodes: Sequence[str]) -> dict[str, Drift]:
    """Return the drift of each node, in the order of `nodes`."""
    keys = paths.state_path(context.cluster.env) / "salt" / "minions"
    known = [node for node in nodes if (keys / f"{node}.pub").exists()]
    found: dict[str, Drift] = {}
    pinned.check_early(context)
    if known:
        context.lose(presence.find_dead(context))
        pinned.check_without_lock(context)
        found = {node: Drift("dead", detail=context.dead[node]) for node in known if node in context.dead}
        found |= _Survey(context, context.present(known)).run()
    return {node: found.get(node, Drift("new")) for node in nodes}


class _Survey:
    def __init__(self, context: Context, nodes: Sequence[str]) -> None:
        self.context, self.nodes, cluster = context, nodes, context.cluster
        whose_machines.refuse(cluster)  # to another folder, everything would differ
        with scratch.copy_of(cluster.env):
            key_record.create_first_key(context)
            repository = admin_packages.find(cluster) if is_closed(cluster) else None
            self.wanted = salt_wanted.derive(context, nodes, repository)
            self.masks = masks.Masks(masks.of_state_folder(paths.state_path(cluster.env)))
            self.sources = {CA_FILE: context.authority.ca_pem.decode(), **dict(self._parts())}
        self.states = {
            path.removeprefix(f"{salt_files.STATES}/"): file[0] for path, file in context.state_files.items()
        }
        self.encoded = {path: base64.b64encode(content).decode() for path, content in self.states.items()}
        self.common = self._pillar("cluster") | {"absent": sorted(context.dead)}
        program = Path(__file__).with_name("on_node.py").read_text(encoding="utf-8")
        self.command = shlex.join(["sh", "-c", _RUN, "sh", program])
        self.drains = self._drains()

    def run(self) -> dict[str, Drift]:
        """Compare the nodes that read the changed settings. Without a difference there, compare all others too."""
        change = touched.find(self.context, self.wanted) if len(self.nodes) == len(self.context.cluster.nodes) else None
        found = self._compare(change.nodes) if change else {}
        others = [node for node in self.nodes if node not in found]
        if change and any(drift.state == "differs" for drift in found.values()):
            detail = f"no state here reads {some(change.settings)}"
            return found | dict.fromkeys(others, Drift("untouched", detail=detail))
        return found | self._compare(others)

    def _compare(self, nodes: Sequence[str]) -> dict[str, Drift]:
        self.context.progress(PHASE, f"comparing {amount(len(nodes), 'node')}")
        found = self.context.hosts.each(nodes, self._node)
        return {node: self._failed(each) if isinstance(each, OperatorError) else each for node, each in found.items()}

    def _node(self, node: str) -> Drift:
        order = {"node": node, "states": self.encoded, "sources": self.sources}
        stdin = json.dumps(order | {"pillar": [self.common, self._pillar(f"nodes/{node}")]})
        ran = self.context.hosts.run(node, self.command, sudo=True, stdin=stdin, timeout=SECONDS)
        if ran.status == salt_install.NEEDED:
            return Drift("new")
        results = json.loads(self._output(ran))
        if isinstance(results, Mapping):
            return Drift("unchecked", detail="; ".join(lines.error(error, self.masks) for error in results["errors"]))
        found = [*self._of_salt(node), *changes.read(results, self.states, self.masks)]
        found += [Change("drain", AGENT, self.drains[node])] if node in self.drains else []
        self.context.progress(PHASE, amount(len(found), "difference"), node=node)
        return Drift("differs" if found else "same", tuple(found))

    def _of_salt(self, node: str) -> Iterator[Change]:
        """Yield what phase `salt` would change. These files are keys and secrets, so only their names are shown."""
        wanted, admin = self.wanted, node == self.wanted.admin
        files = {**wanted.minions[node], **({**wanted.served, **wanted.master, **wanted.tls} if admin else {})}
        script = f"{salt_master.INSPECT}({salt_install.check()}) || echo '== outdated'\n"
        output = self._output(self.context.hosts.run(node, script, sudo=True, stdin="\n".join(files)))
        found = salt_master.parse(output)
        difference = salt_master.difference(files, found)
        names = {*difference.files, *(difference.remove if admin else ())}
        if "== outdated" in output:
            yield Change("state", "install another version of Salt")
        if admin and (missing := salt_master.missing(self.context.artifacts.values(), found)):
            yield Change("state", "serve new artifacts", ", ".join(artifact.file for artifact in missing))
        for folder in (salt_files.STATES, salt_files.PILLAR, salt_files.ACCEPTED, salt_files.EXTENSIONS):
            if inside := {name for name in names if name.startswith(f"{folder}/")}:
                names -= inside
                yield Change("file", f"{folder}/", some([name.removeprefix(f"{folder}/") for name in sorted(inside)]))
        yield from (Change("file", name) for name in sorted(names))
        readers = {
            "salt-minion": wanted.minions[node],
            "salt-master": wanted.master,
            "salt-api": {**wanted.master, **wanted.tls},
        }
        yield from (Change("restart", unit, "its files change") for unit in readers if names & readers[unit].keys())

    def _drains(self) -> dict[str, str]:
        agents = [node.name for node in self.context.cluster.with_role(AGENT) if node.name in self.nodes]
        try:
            return identity.outdated(self.context, agents, seconds=5) if agents else {}
        except NotReadyError as error:
            self.context.progress(PHASE, f"cannot find out which agents would be drained: {error.what}")
            return {}

    def _parts(self) -> Iterator[tuple[str, str]]:
        """Yield the versions of our services, as the nodes would read them from the unpacked release."""
        if "services" in self.context.artifacts:
            current = f"{self.context.plan.pillar['settings']['utopia-services']['folder']}/current"
            with tarfile.open(self.context.artifact_file("services")) as release:
                for member in release:
                    if member.name.startswith("parts/") and (file := release.extractfile(member)):
                        yield f"{current}/{member.name}", file.read().decode()

    def _pillar(self, name: str) -> dict[str, object]:
        _renderer, _, text = self.wanted.served[f"{salt_files.PILLAR}/{name}.sls"][0].partition(b"\n")
        return dict(json.loads(text))

    def _output(self, result: Result) -> str:
        if not result.ok:
            last = result.err.strip().splitlines()[-1:]
            raise OperatorError(f"the comparison ended with status {result.status}", lines=last)
        return result.out

    def _failed(self, error: OperatorError) -> Drift:
        detail = lines.message(": ".join([error.what, *error.lines[-1:]]), self.masks)
        return Drift("dead" if isinstance(error, UnreachableError) else "unchecked", detail=detail)
