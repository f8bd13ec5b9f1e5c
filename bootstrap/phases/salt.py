"""Phase `salt`: set up a master with its API, and a minion on every node that trusts only this master.

The admin node is checked over SSH. The others are asked through the API for a fingerprint of their files; only nodes
with a wrong or missing fingerprint are visited over SSH. Keys are created here and copied, so no key is accepted on
first sight.
"""

from __future__ import annotations

import math
import time
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from typing import Any

from bootstrap.artifacts import admin_packages
from bootstrap.base import pace
from bootstrap.base.errors import OperatorError, SaltError, all_or_raise
from bootstrap.base.events import READY, amount, brief
from bootstrap.base.process import Result
from bootstrap.phases import (
    Context,
    PhaseResult,
    Work,
    causes,
    focus,
    key_record,
    peers,
    salt_wanted,
    switch,
    touched,
    upgrade,
    wireguard,
)
from bootstrap.phases.salt_wanted import Wanted
from bootstrap.salt import files as salt_files
from bootstrap.salt import first_cache, units
from bootstrap.salt import install as salt_install
from bootstrap.salt import master as salt_master
from bootstrap.salt.dry_run import changes_nothing
from bootstrap.salt.files import Files
from bootstrap.ssh import file_tree, packet_filter, reopening, tunnel
from bootstrap.ssh.tunnel.errors import behind
from bootstrap.state import pinned_values, state_folder
from bootstrap.topology import engines
from bootstrap.topology.model import ADMIN_ROLE, CA_FILE
from bootstrap.topology.plan import Phase, is_closed

_API_SECONDS = 120.0  # from the master's start to its API answering; 30 on a busy machine
_MINION_SECONDS = 120.0  # from a minion's start to its answer; more for many nodes
_ASK_SECONDS = 3.0
_PATIENT_SECONDS = 8.0  # for the first question: a node that does not answer is visited over SSH, which takes longer
_FIRST_ASK_SECONDS = 0.8
_EARLY_NODES = 20  # asked while the master is inspected; the result shows whether the others need this job
_NODES_PER_SECOND = 200  # so many nodes add a second until the first answer
_AGAIN_SECONDS = 0.2  # between two checks of a starting service
_JOURNAL_LINES = 12
_OUTPUT_LINES = 30  # of a failed script: its last lines, and the journal of up to two services
_INSTALLED = f"{salt_install.VENV}/.stamp"
_RELOAD_NGINX = "if systemctl is-active -q nginx; then systemctl reload nginx; fi\n"


def run(context: Context, phase: Phase, *, dry_run: bool = True) -> PhaseResult:
    """Return when all minions answer. `dry_run`: then check the states. Raise SaltError or UnreachableError."""
    tunnels = wireguard.prepare(context, phase)
    return _Bootstrap(context, phase).run(dry_run=dry_run and context.first_run.applies_roles).after(tunnels.changes)


class _Bootstrap:
    def __init__(self, context: Context, phase: Phase) -> None:
        self.context = context
        self.nodes = context.present(phase.nodes)
        self.progress = context.progress_of(phase.name)
        self.installer = salt_install.Installer(context.hosts, self.progress, context.admin_store)
        self.changes = dict.fromkeys(phase.nodes, 0)  # the master is updated even if its node is left out
        self.warnings: list[str] = []
        self.restarted = False
        self.repository = admin_packages.find(context.cluster) if is_closed(context.cluster) else None

    def run(self, *, dry_run: bool) -> PhaseResult:
        key_record.create_first_key(self.context)
        self.context.authority.permit(self.context.cluster.domain)
        wanted = salt_wanted.derive(self.context, self.nodes, self.repository)
        early, others = self.nodes[:_EARLY_NODES], self.nodes[_EARLY_NODES:]
        with ThreadPoolExecutor(max_workers=2) as pool:
            asked = pool.submit(self._ask, early, _PATIENT_SECONDS)
            found = pool.submit(self._look_at_master, wanted)
            prints, seen = asked.result(), found.result()
        self._refuse_other_state(wanted, seen)
        new = salt_master.difference(wanted.served, seen).files
        if any(path.startswith(salt_files.PILLAR) for path in new):
            self.warnings += switch.begin(self.context)  # no provider changes without a new pillar
        pinned_values.keep(self.context.cluster)
        self.context.share_state()  # first, so that no interruption loses a secret that a node has
        upgrade.begin(self.context)
        is_whole = self.context.options.may_spare and not self.context.work.absent
        change = touched.find(self.context, wanted) if is_whole else None
        marks, converged = peers.take_marks(self.context, wanted.served)
        marks |= touched.marks(wanted) if is_whole else {}
        upgrading = bool(self.context.cluster.upgrade_from)  # a fingerprint does not show an older Salt
        steady = prints and not upgrading and not salt_master.difference({**wanted.master, **wanted.tls}, seen).files
        # These nodes report their fingerprints in the job that sends the new lists.
        deferred = set(others).intersection(converged) if steady and salt_files.PEERS in new else set()
        prints |= self._ask([node for node in others if node not in deferred], _PATIENT_SECONDS)
        nodes = [node for node in self.nodes if node not in deferred]
        wrong = [node for node in nodes if upgrading or not _right(prints.get(node), wanted, node)]
        # Minions start together with the master: they retry until it answers.
        with ThreadPoolExecutor(max_workers=2) as pool:
            master = pool.submit(self._serve, wanted, seen)
            if prints:  # a master that stops would lose the first request of a minion, which then waits for a minute
                master.result()
            minions = pool.submit(self._visit, wanted, wrong)
            master.result()
            minions.result()
        if wrong or self.restarted:
            prints |= self._await(nodes if self.restarted else wrong, wanted)
        self._sync([node for node in nodes if prints[node]["modules"] != wanted.modules], wanted)
        spared: dict[str, int] = {}
        if salt_files.PEERS in new:
            untouched = [node for node in converged if node not in wrong and not self.changes.get(node)]
            spared = peers.update(self.context, self.progress, untouched, _fingerprints(wanted), deferred)
            self.changes |= spared
            self._repair(sorted(deferred - spared.keys()), wanted)
        work = replace(self.context.work, spared=frozenset(spared), marks=marks)
        if dry_run and focus.is_worthwhile(self.context):
            self.progress("", f"checking all states of {brief(self.nodes)}")
            work = replace(work, focus=focus.find(self.context, self.nodes))
        elif dry_run and change and not wrong and not self.restarted:  # a wrong minion may be on a new machine
            work = self._narrowed(work, change)
        elif dry_run and not any(self.changes.values()):
            self.progress("", f"checking all states of {brief(self.nodes)}")
            work = replace(work, settled=changes_nothing(self.nodes, self.context.salt, self.context.state_sums))
        return PhaseResult(changes=self.changes, warnings=tuple(self.warnings), work=work)

    def _narrowed(self, work: Work, change: touched.Touched) -> Work:
        """Return the work for the changed settings, or all of it if the dry run cannot tell."""
        if len(change.nodes) > focus.FEW_NODES:
            return work
        self.progress("", f"checking all states of {brief(change.nodes)}, for {brief(change.settings)}")
        if phases := focus.find(self.context, change.nodes, change.settings):
            return replace(work, focus=phases, spared=frozenset(self.nodes).difference(change.nodes))
        return work

    def _repair(self, nodes: Sequence[str], wanted: Wanted) -> None:
        """Check these minions of a running master, and correct the wrong ones."""
        prints = self._ask(nodes, _PATIENT_SECONDS)
        if wrong := [node for node in nodes if not _right(prints.get(node), wanted, node)]:
            self._visit(wanted, wrong)
            prints |= self._await(wrong, wanted)
        self._sync([node for node in nodes if prints[node]["modules"] != wanted.modules], wanted)

    def _ask(self, nodes: Sequence[str], seconds: float = _ASK_SECONDS) -> dict[str, Any]:
        """Return the fingerprints of the nodes that answer, or nothing without an API."""
        try:
            return dict(self.context.salt.ask(nodes, "bootstrap.fingerprint", timeout=seconds).values)
        except SaltError:
            return {}  # not started or not set up yet: then every node is visited

    def _look_at_master(self, wanted: Wanted) -> salt_master.Found:
        paths_wanted = "\n".join([*wanted.served, *wanted.master, *wanted.tls, CA_FILE])
        result = self.context.hosts.run(wanted.admin, salt_master.INSPECT, sudo=True, stdin=paths_wanted)
        return salt_master.parse(_succeeded(result, "the Salt master's files could not be read").out)

    def _refuse_other_state(self, wanted: Wanted, found: salt_master.Found) -> None:
        content = self.context.authority.ca_pem
        there = found.sums.get(CA_FILE)
        state_folder.refuse_other(self.context.cluster.env, wanted.admin, CA_FILE, content, there)
        key_record.refuse_other_key(self.context.cluster.env, found.sums)

    def _serve(self, wanted: Wanted, found: salt_master.Found) -> None:
        """Update the admin node's files, artifacts and services."""
        # This phase installs the keys of its nodes, and ends only when they answer.
        if strange := sorted(set(found.unknown) - set(self.nodes)):
            self.warnings.append(f"the master has not accepted the keys offered as {', '.join(strange[:5])}")
        everything = {**wanted.served, **wanted.master, **wanted.tls}
        differing = salt_master.difference(everything, found)
        script = units.ensure(
            {
                "salt-master": salt_files.files_hash(wanted.master),
                "salt-api": salt_files.files_hash({**wanted.master, **wanted.tls}),
            },
            [*wanted.master, *wanted.tls, _INSTALLED],
        )
        removal = "".join(f"rm -f -- '{path}'\n" for path in differing.remove)
        certificate = _RELOAD_NGINX if wanted.tls.keys() & differing.files.keys() else ""
        result = self._put(wanted.admin, differing.files, removal + certificate + self._opening() + script)
        self.changes[wanted.admin] += len(differing.files) + len(differing.remove)
        self._note_restarts(wanted.admin, result, differing.files)
        self._artifacts(wanted.admin, found)
        if self.repository is not None:
            self.changes[wanted.admin] += self.repository.put(self.context.hosts, wanted.admin, self.progress)

    def _opening(self) -> str:
        cluster = self.context.cluster
        admin, port = cluster.with_role(ADMIN_ROLE)[0], cluster.port(ADMIN_ROLE, "salt-api")
        own = "" if tunnel.carries(str(admin.address)) else packet_filter.own_address(admin)
        return packet_filter.opening(port) + reopening.script(port, own, (str(node.address) for node in cluster.nodes))

    def _note_restarts(self, node: str, result: Result, files: Files) -> None:
        started = units.started_of(result.out)
        if started and not files:
            self.changes[node] += 1
        if set(started) & {"salt-master", "salt-api"}:
            self.restarted = True
            self.context.salt.reset()

    def _artifacts(self, admin: str, found: salt_master.Found) -> None:
        artifacts, hosts = list(self.context.artifacts.values()), self.context.hosts
        absent = salt_master.missing(artifacts, found)
        if absent:
            result = hosts.run(admin, salt_master.take_from_cache(absent), sudo=True, timeout=300)
            taken = _succeeded(result, "artifacts could not be served").out.split()
            for artifact in absent:
                if artifact.sha256 not in taken:
                    self.progress(admin, f"sending {artifact.file}")
                    sent = hosts.put_file(admin, artifact.path, salt_master.served(artifact))
                    _succeeded(sent, f"{artifact.file} could not be sent")
        script = salt_master.link_names(artifacts, found)
        if script:
            _succeeded(hosts.run(admin, f"set -e\n{script}", sudo=True), "artifacts could not be named")
        self.changes[admin] += len(absent) + len(script.splitlines())

    def _visit(self, wanted: Wanted, nodes: Sequence[str]) -> None:
        states = first_cache.archive(self.context.state_files) if nodes else {}

        def put(node: str) -> int:
            start = units.ensure({"salt-minion": wanted.marks[node]}, [*wanted.minions[node], _INSTALLED])
            result = self._put(node, {**wanted.minions[node], **states}, first_cache.UNPACK + start)
            changed = len(set(file_tree.changed_of(result.out)) - states.keys())
            return changed or len(units.started_of(result.out))

        failures = []
        for node, outcome in self.context.hosts.each(nodes, put).items():
            if isinstance(outcome, OperatorError):
                failures.append(outcome)
            else:
                self.changes[node] += outcome
        if failures:
            raise _together(failures)

    def _put(self, node: str, files: Files, then: str) -> Result:
        """Copy files in one round trip if Salt is already installed, as in the machine image."""
        hosts, check = self.context.hosts, salt_install.check()
        result = hosts.put_tree(node, files, first=check, then=then)
        if result.status == salt_install.NEEDED:
            self.installer.install(node)
            self.changes[node] += 1
            result = hosts.put_tree(node, files, first=check, then=then)
        return _succeeded(result, f"Salt could not be set up on {node}")

    def _await(self, nodes: Iterable[str], wanted: Wanted) -> dict[str, Any]:
        """Return the fingerprints of all `nodes` when they are right."""
        self._await_api(wanted.admin)
        self.progress(wanted.admin, READY)
        missing, prints = list(nodes), dict[str, Any]()
        bound = _MINION_SECONDS * engines.slowness(self.context.cluster) + len(missing) / 20
        now = pace.now()
        deadline, revive = now + bound, now + bound / 2
        patience = _FIRST_ASK_SECONDS  # a minion that connects just after the request does not get it
        reported: list[str] = []
        while missing:
            if missing != reported:
                self.progress("", f"waiting for the minions of {brief(missing)}")
                reported = missing
            prints |= self._ask(missing, max(patience, min(len(missing) / _NODES_PER_SECOND, _PATIENT_SECONDS)))
            patience = min(1.5 * patience, 2 * _PATIENT_SECONDS)
            missing = [node for node in missing if not _right(prints.get(node), wanted, node)]
            if missing and pace.now() > revive:
                self._restart(missing, "salt-minion")
                revive = math.inf
            elif missing and pace.now() > deadline:
                raise self._minions_silent(missing, prints)
        return prints

    def _restart(self, nodes: Sequence[str], services: str) -> None:
        """Restart services that run but do not answer."""
        self.progress("", f"restarting {services}, silent on {', '.join(nodes[:5])}")
        for node in all_or_raise(self.context.hosts.run_all(f"systemctl restart {services}", nodes, sudo=True)):
            self.changes[node] += 1

    def _await_api(self, admin: str) -> None:
        self.progress(admin, "waiting for the Salt master and its API")
        bound = _API_SECONDS * engines.slowness(self.context.cluster)
        deadline, revived = pace.now() + bound, False
        while True:
            try:
                self.context.salt.login()
            except SaltError as error:
                if behind(error):  # SSH fails, so a restart of Salt cannot help
                    if pace.now() > deadline - bound / 2:
                        raise
                elif not revived and pace.now() > deadline - bound / 2:
                    self._restart([admin], "salt-master salt-api")  # they run but do not answer
                    deadline, revived = pace.now() + bound, True
                elif pace.now() > deadline:
                    lines = self._journal(admin, "salt-master", "salt-api")
                    raise SaltError(
                        "the Salt master's API did not come up",
                        where=error.where,
                        lines=[*error.lines, *lines],
                        cause=error.cause,
                        next_step=f"bootstrap ssh {admin} -- journalctl -u salt-master -u salt-api",
                    ) from error
                time.sleep(_AGAIN_SECONDS)
            else:
                return

    def _sync(self, nodes: Sequence[str], wanted: Wanted) -> None:
        """Send new custom modules to nodes that were not visited. It costs 1.4 s of CPU each."""
        if not nodes:
            return
        self.progress("", f"new Salt modules for {amount(len(nodes), 'node')}")
        self.context.salt.call(nodes, "saltutil.sync_all", timeout=120)
        prints = self.context.salt.call(nodes, "bootstrap.fingerprint")
        stale = [node for node in nodes if prints[node]["modules"] != wanted.modules]
        if stale:
            raise SaltError(
                f"Salt's custom modules are not up to date on {', '.join(stale)}",
                where=salt_files.EXTENSIONS,
                cause="files were put there manually, or the master serves those of another checkout",
                next_step=f"bootstrap ssh {stale[0]} -- rm -r {salt_files.EXTENSIONS}; then run the same command again",
            )
        for node in nodes:
            self.changes[node] += 1

    def _minions_silent(self, missing: Sequence[str], prints: Mapping[str, Any]) -> SaltError:
        first = missing[0]
        problem = "answers with another configuration" if first in prints else "does not answer"
        return SaltError(
            f"no Salt minion on {', '.join(missing[:10])}" + (" ..." if len(missing) > 10 else ""),
            where=f"{len(missing)} of {len(self.nodes)} nodes",
            lines=[f"{first} {problem}; the end of its journal:", *self._journal(first, "salt-minion")],
            cause="the minion cannot reach the master's ports 4505 and 4506, or does not start",
            next_step=f"bootstrap ssh {first} -- journalctl -u salt-minion; correct what it reports, or open the ports",
        )

    def _journal(self, node: str, *names: str) -> Sequence[str]:
        wanted = " ".join(f"-u {name}" for name in names)
        try:
            result = self.context.hosts.run(
                node, f"journalctl --no-pager -o cat -n {_JOURNAL_LINES} {wanted}", sudo=True, timeout=10
            )
        except OperatorError as error:
            return [error.what, *error.lines]
        return causes.without_secrets(self.context.cluster.env, result.tail(_JOURNAL_LINES))


def _fingerprints(wanted: Wanted) -> dict[str, dict[str, str]]:
    return {node: {"loaded": mark, "files": mark, "modules": wanted.modules} for node, mark in wanted.marks.items()}


def _right(found: Any, wanted: Wanted, node: str) -> bool:
    """Return whether the running minion and its files are right."""
    return isinstance(found, Mapping) and found.get("loaded") == found.get("files") == wanted.marks[node]


def _succeeded(result: Result, what: str) -> Result:
    result.require(SaltError, what, where=f"node {result.name}", lines=_OUTPUT_LINES)
    return result


def _together(failures: Sequence[OperatorError]) -> OperatorError:
    """Combine errors of several nodes: the kind of the first, and the lines of all."""
    first = failures[0]
    if len(failures) == 1:
        return first
    return type(first)(
        f"{len(failures)} nodes could not be set up: {first.what}, ...",
        where="; ".join(failure.where for failure in failures[:10]),
        lines=[f"{failure.what}: {line}" for failure in failures for line in (failure.lines[-1:] or [""])],
        cause=first.cause,
        next_step=first.next_step,
    )
