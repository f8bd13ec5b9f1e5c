"""Serve the site's roles: each folder as salt://NAME/, and the states that our own roles write by hand."""

from __future__ import annotations

import io
import json
import re
import zipfile
from typing import Any

from bootstrap.base import paths
from bootstrap.salt.files import STATES
from bootstrap.topology.model import ROLE_RECORDS, Cluster, Role
from bootstrap.topology.own_roles import data, health, names

_CHECK = re.compile(r"(test_[^/]*|conftest)\.py")  # these run on the operator's computer
_RESTART = "{%% from 'restart.jinja' import restarted %%}\n{{ restarted('%s', probe=pillar.role_units['%s']) }}\n"


def served(cluster: Cluster) -> dict[str, tuple[bytes, int]]:
    """Return the files of the roles as the master serves them."""
    files: dict[str, bytes] = {}
    for role in cluster.own_roles:
        own = {name: path for name, path in role.files.items() if not _CHECK.fullmatch(name)}
        files |= {f"{role.name}/{name}": path.read_bytes() for name, path in own.items()}
        files[_file(role.components[-1])] = f"#!json\n{json.dumps(_services(cluster, role), indent=1)}\n".encode()
        files |= {_file(restart_state(cluster, unit)): (_RESTART % (unit, unit)).encode() for unit in role.restart}
    if any(role.saved for role in cluster.own_roles):
        files[f"{data.COMPONENT}/files/{data.COMPONENT}.pyz"] = data_program()
    return {f"{STATES}/{name}": (content, 0o600) for name, content in files.items()}


def data_program() -> bytes:
    """Return services/agent/data/roles.py as a zip file that Python runs. The same sources give the same bytes."""
    agent, packed = paths.CHECKOUT / "services" / "agent", io.BytesIO()
    sources = {"__main__.py": b"from services.agent.data.roles import main\n\nmain()\n", "services/__init__.py": b""}
    for path in (agent / "__init__.py", agent / "values.py", *sorted((agent / "data").glob("*.py"))):
        sources[path.relative_to(paths.CHECKOUT).as_posix()] = path.read_bytes()
    with zipfile.ZipFile(packed, "w") as archive:
        for name, content in sources.items():
            archive.writestr(zipfile.ZipInfo(name), content)
    return packed.getvalue()


def restart_state(cluster: Cluster, service: str) -> str:
    """Return the state that restarts a marked service, ours or the site's."""
    if any(role.folder and service in role.restart for role in cluster.roles.values()):
        return f"{names.PREFIX}restart.{service.replace('.', '__')}"
    return f"{service}.restart"


def _file(state: str) -> str:
    return f"{state.replace('.', '/')}.sls"


def _services(cluster: Cluster, role: Role) -> dict[str, Any]:
    """Return the states that run before and after the role's own: see salt/_states/own_role.py."""
    name, record = role.name, json.dumps(health.of(cluster, role))
    states = {
        f"record the role {name}": _state(
            "file.managed", f"{ROLE_RECORDS}/{name}", "first", contents=record, makedirs=True, mode="0644"
        ),
        f"prepare the restarts of the role {name}": _state("own_role.watched", name, "first", failhard=True),
    }
    marks = {unit: f"mark {unit} of the role {name} for a restart" for unit in role.restart}
    for unit, mark in marks.items():
        wait = f"wait for {unit} of the role {name}"
        states[mark] = _state("own_role.marked", unit, "last")
        states[wait] = _state(
            "readiness.wait", name, "last", unit=unit, require=[{"own_role": each} for each in marks.values()]
        )
        # Also after a failed wait, which may have left the marker.
        after = [{"readiness": wait}, {"own_role": mark}]
        states[f"report whether {unit} of the role {name} must restart"] = _state(
            "restart.pending", unit, "last", require_any=after
        )
    return states


def _state(function: str, name: str, order: str, **more: Any) -> dict[str, Any]:
    return {function: [{key: value} for key, value in {"name": name, "order": order, **more}.items()]}
