"""Decide whether a removal may begin. It accepts a platform that is old, broken or half set up."""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Mapping
from typing import Any

from bootstrap.base import paths
from bootstrap.base.errors import BusyError, OperatorError, UnreachableError
from bootstrap.operations.uninstall.context import Leaving
from bootstrap.phases import state_copy, upgrade
from bootstrap.state import shared_files, state_folder
from bootstrap.topology import release_record
from bootstrap.topology.model import CA_FILE

_CERTIFICATE = re.compile(r"(-----BEGIN CERTIFICATE-----\n[A-Za-z0-9+/=\n]+-----END CERTIFICATE-----\n)+")


def begin(context: Leaving) -> None:
    """Take the lock, and save what only the admin node knows. Raise OperatorError before anything is changed."""
    admin = state_copy.admin_of(context.cluster)
    release_record.read(context.cluster.env)  # refuses a newer release
    context.connect()
    if why := context.dead.get(admin) or _lock(context):
        context.warnings.append(f"going on without the environment's lock on {admin}: {why}")
    else:
        _save_state(context, admin)
    context.survey()
    for node, found in context.found.items():
        refuse_others(context.cluster.env, node, found)


def refuse_others(env: str, node: str, found: Mapping[str, Any]) -> None:
    """Raise OperatorError for a host of another environment or a newer release. A damaged file proves neither."""
    if _CERTIFICATE.fullmatch(found["ca"]):
        ours = paths.state_path(env) / shared_files.CA
        wanted = ours.read_bytes() if ours.is_file() else b""
        state_folder.refuse_other(env, node, CA_FILE, wanted, hashlib.sha256(found["ca"].encode()).hexdigest())
    try:
        is_whole = json.loads(found["release"]).keys() >= {"release", "first", "previous", "formats"}
    except (ValueError, AttributeError):
        return
    if is_whole:
        release_record.parse(found["release"], f"{node}:{upgrade.FILE}")


def _lock(context: Leaving) -> str:
    """Return why the admin node does not answer, or ""."""
    try:
        context.guard.take_lock()
    except UnreachableError as error:
        if type(error) is not UnreachableError:  # a wrong host key, or no root
            raise
        return error.what
    return ""


def _save_state(context: Leaving, admin: str) -> None:
    """Update the state folder. After the removal it is the only copy, and backups cannot be read without it."""
    env, true = context.cluster.env, None
    try:
        if true := state_copy.read(context):
            context.warnings += state_copy.reconcile(context, true)
    except (BusyError, UnreachableError):
        raise
    except OperatorError as error:
        if true and true.files.get(shared_files.CA) != shared_files.read(env).get(shared_files.CA):
            raise
        saved = f"; its files are in {shared_files.set_aside(env, true.files)}" if true else ""
        context.warnings.append(f"the state on {admin} does not fit this folder ({error.what}){saved}")
