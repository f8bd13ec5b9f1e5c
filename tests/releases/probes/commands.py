"""Collect the JSON keys and exit statuses of `bootstrap`. No command here connects to anything."""

from __future__ import annotations

import ast
import dataclasses
import importlib
import inspect
import types
import typing
from collections.abc import Mapping, Sequence
from typing import Any

from releases.comparing import Names, keys
from releases.probes import laptop

from bootstrap import cli

COMMANDS = (
    *(f"{command} --env ./small" for command in ("validate", "plan", "nodes", "firewall", "artifacts list")),
    *("validate --env ./wrong", "plan --env ./wrong", "plan --env ./missing", "vagrant --env ./vagrant"),
    *("env list", "env show ./small", "env diff ./small ./local", "env promote ./small ./local --dry-run"),
)
# These commands need machines. An example of their result prints the keys.
RESULTS = {
    "status": ("Status", "bootstrap.health.status"),
    "cluster": ("Outcome", "bootstrap.phases.execute"),
    "verify": ("Verdict", "bootstrap.contracts.verdict"),
    "preflight": ("HostFinding", "bootstrap.preflight.finding"),
    "backup": ("Backup", "bootstrap.backups"),
    "backup verify": ("Proof", "bootstrap.backups"),
    "restore": ("Restored", "bootstrap.backups"),
}
# The same commands, and others, add keys where they print.
PRINTING = ("artifacts", "backup", "destroy", "preflight", "restore")


def names(topologies: Mapping[str, Any]) -> Names:
    found: Names = {}
    nodes = {node for document in topologies.values() for node in document["nodes"]}
    with laptop.home():
        for name, document in {**topologies, "wrong": topologies["small"] | {"network": "none"}}.items():
            laptop.topology(name, document)
        for words in COMMANDS:
            status, (document,) = laptop.run(cli.main, words)
            found[f"bootstrap {words} --json"] = {f"exit status {status}", *keys(document, nodes)}
    for command, (kind, place) in RESULTS.items():
        result = _example(getattr(importlib.import_module(place), kind))
        found[f"result of bootstrap {command} --json"] = keys(result.as_json(), {"x"})
    for command in PRINTING:
        source = ast.parse(inspect.getsource(importlib.import_module(f"bootstrap.cli.{command}")))
        calls = [
            node for node in ast.walk(source) if isinstance(node, ast.Call) and ast.unparse(node.func) == "report.json"
        ]
        written = [key for call in calls for key in getattr(call.args[0], "keys", ()) if key]
        found[f"bootstrap {command} --json"] = {f".{key.value}" for key in written}
    return found


def _example(kind: Any) -> Any:
    """Return a value of a type, with one item in each collection."""
    origin, inner = typing.get_origin(kind), typing.get_args(kind)
    if dataclasses.is_dataclass(kind):
        hints = typing.get_type_hints(kind)
        return kind(**{field.name: _example(hints[field.name]) for field in dataclasses.fields(kind) if field.init})
    if origin in (types.UnionType, typing.Union):
        return _example(inner[0])
    if origin is typing.Literal:
        return inner[0]
    if origin in (tuple, list, Sequence):
        return tuple(_example(each) for each in inner if each is not ...)
    if origin in (dict, Mapping):
        return {"x": _example(inner[1])}
    return kind(1) if kind in (int, float, bool) else "x" if kind is Any else kind("x")
