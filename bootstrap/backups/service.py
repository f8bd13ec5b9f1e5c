"""Use the backup service of an environment: run `utopia-backup` on its node, over SSH."""

from __future__ import annotations

import json
import re
import shlex
import time
from collections.abc import Callable
from typing import Any, Protocol

from bootstrap.base import paths
from bootstrap.base.errors import BackupError, BusyError, OperatorError, UnreachableError, UsageError
from bootstrap.ssh.hosts import Hosts
from bootstrap.state import found_damage
from bootstrap.state.secrets import Secrets
from bootstrap.topology import backup, component_settings
from bootstrap.topology.model import ADMIN_ROLE, Cluster
from utopia_lib.backups import errors, lines
from utopia_lib.backups.destination import Access
from utopia_lib.base import atomic

HOLD = f"{backup.FOLDER}/hold"  # while it exists, no backup is taken and none is removed
_PROGRAM = "/opt/utopia/services/current/bin/utopia-backup"
_CONFIG = f"{backup.CONFIG}/config.json"
_SECONDS = 7 * 86400  # the size of the data decides; the service has its own limits for what hangs
_NOT_INSTALLED = 69
_TAKEOVER_SECONDS, _PAUSE_SECONDS = 90.0, 3.0
_WRITING, _READING = ("take", "repair", "remove"), ("list", "verify", "state")  # all others need the admin node
_PROGRESS = re.compile(r'\{"progress": "([^"\\]|\\.)*"\}')
_KINDS: dict[str, type[OperatorError]] = {errors.BusyError.kind: BusyError, errors.NoSuchBackupError.kind: UsageError}


class _NotSetUpError(BackupError):
    """The node has no service, as on a new machine."""


class Context(Protocol):
    """An environment and its connections, as phases have them."""

    @property
    def cluster(self) -> Cluster:
        """Return the environment."""

    @property
    def hosts(self) -> Hosts:
        """Return the SSH connections."""


def call(context: Context, *words: str, progress: Callable[[str], None] = lambda _text: None) -> dict[str, Any]:
    """Run a command of the service, and return its result. Raise BackupError, BusyError, UsageError, UnreachableError.

    The command continues if the connection ends: `tee` keeps reading its output.
    Of two services, the first that answers reads, and the elected one writes.
    """
    others = _others(context.cluster) if words[0] in (*_WRITING, *_READING) else []
    nodes, deadline = [_admin(context.cluster), *others], 0.0
    while True:
        refusal: OperatorError | None = None
        for node in tuple(nodes):
            try:
                return _with_findings(context, node, words, progress)
            except (UnreachableError, _NotSetUpError):
                if len(nodes) == 1:
                    raise
                nodes.remove(node)
                progress(f"the backup service of {node} is away; using that of {nodes[0]}")
            except BackupError as error:
                if not isinstance(error.__cause__, errors.StandbyError):
                    raise
                refusal = error
        if not deadline:
            deadline = time.monotonic() + _TAKEOVER_SECONDS
            progress("waiting until a backup service is elected")
        if refusal and time.monotonic() > deadline:
            raise refusal
        time.sleep(_PAUSE_SECONDS)


def _with_findings(
    context: Context, node: str, words: tuple[str, ...], progress: Callable[[str], None]
) -> dict[str, Any]:
    if found := found_damage.waiting(context.cluster):
        try:
            _call(context, node, ("note-damage", "--", found), progress)
            found_damage.forget(context.cluster)
        except BackupError:  # an older service; the finding waits for its upgrade
            progress(f"the backup service cannot record this yet: {found}")
    return _call(context, node, words, progress)


def _call(context: Context, node: str, words: tuple[str, ...], progress: Callable[[str], None]) -> dict[str, Any]:
    ending = list[str]()

    def hear(line: str) -> None:
        if _PROGRESS.fullmatch(line):
            progress(json.loads(line)["progress"])
        else:
            ending.append(line)

    installed = f"[ -e {_CONFIG} ] || exit {_NOT_INSTALLED}"
    script = f"{installed}; {command(*words)} 2>&1 | tee --output-error=warn-nopipe /dev/null"
    ran = context.hosts.run(node, script, sudo=True, stdin="", timeout=_SECONDS, on_line=hear)
    if ran.status == _NOT_INSTALLED:
        raise _NotSetUpError(
            "the backup service is not set up yet", where=f"node {node}", next_step="bootstrap cluster"
        )
    if any(f"invalid choice: '{words[0]}'" in line for line in ending):
        what = f"the backup service is too old for `{words[0]}`"
        raise BackupError(what, where=f"node {node}", next_step="bootstrap upgrade")
    try:
        return lines.read([*ending, *ran.err.splitlines()], progress)
    except errors.BackupError as error:
        raise translated(error, f"node {node}") from error


def command(*words: str) -> str:
    """Return a command line of the service."""
    return shlex.join([_PROGRAM, "--config", _CONFIG, *words])


def translated(error: errors.BackupError, where: str) -> OperatorError:
    """Return an error of the service, or of its repository, as one for operators."""
    first, *rest = str(error).splitlines() or [error.kind]
    step = "bootstrap backup --list" if isinstance(error, errors.NoSuchBackupError) else error.next_step
    return _KINDS.get(error.kind, BackupError)(first, where=where, lines=rest, next_step=step)


def hold(context: Context) -> None:
    """Let the services take no backup and remove none. They need not be installed yet."""
    _change(context, f"umask 077; mkdir -p {backup.FOLDER} && touch {HOLD} && sync {backup.FOLDER}")


def release(context: Context) -> None:
    """Undo `hold`."""
    _change(context, f"rm -f {HOLD}")


def access(cluster: Cluster) -> Access:
    """Return what opens the environment's destination from this computer. Raise NotGivenError."""
    own, secrets = component_settings.of(cluster, backup.COMPONENT), Secrets(cluster.env)
    secrets.require(backup.given(cluster).values())
    files = {key: str(secrets.path(name)) for key, name in backup.given(cluster).items()}
    if own["ca"]:
        files["ca_file"] = str(paths.state_dir(cluster.env) / "backup-ca.crt")
        atomic.write(paths.state_dir(cluster.env) / "backup-ca.crt", own["ca"])
    return Access(backup.destination(cluster.settings), host_key=own["host_key"], **backup.s3_options(cluster), **files)


def _change(context: Context, script: str) -> None:
    others = _others(context.cluster)
    for node in (_admin(context.cluster), *others):
        try:
            ran = context.hosts.run(node, script, sudo=True, stdin="")
        except UnreachableError:
            if node in others:  # when it returns, it follows the admin node's hold, and leaves the election to it
                continue
            raise
        ran.require(BackupError, f"cannot change {HOLD}", where=f"node {ran.name}", lines=3)


def _others(cluster: Cluster) -> list[str]:
    return [node.name for node in backup.nodes(cluster)[1:]]


def _admin(cluster: Cluster) -> str:
    return cluster.with_role(ADMIN_ROLE)[0].name
