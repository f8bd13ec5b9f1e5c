"""Save the router's last state. With it, the router can restart while Marathon and ZooKeeper are away."""

from __future__ import annotations

import contextlib
import logging
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field, is_dataclass
from functools import cache
from itertools import dropwhile
from pathlib import Path
from types import UnionType
from typing import Any, get_args, get_origin, get_type_hints

import orjson

from services.router.haproxy import layout as consistency
from services.router.haproxy.model import PLAIN, Layout, Shape, Split
from services.router.marathon import view
from services.router.rules import inherited
from services.router.rules.codec import Rule
from services.router.rules.kept import Memory
from utopia.base import atomic

log = logging.getLogger(__name__)

VERSION = 4
# Shapes of older releases lack `timeout` and the fields after it.
_LATER = dict(dropwhile(lambda item: item[0] != "timeout", asdict(PLAIN).items()))


@dataclass
class State:
    """`documents`: applications as kept by the view; `read_at`: Unix seconds of that view.

    `owners`: those of all host names, paths, ports and rules.
    """

    documents: dict[str, dict[str, Any]] = field(default_factory=dict)
    read_at: float | None = None
    rules: dict[str, Rule] = field(default_factory=dict)
    owners: dict[str, str] = field(default_factory=dict)
    layout: Layout | None = None
    kept: Memory = field(default_factory=Memory)


def encode(
    documents: Mapping[str, Any],
    read_at: float | None,
    rules: Mapping[str, Rule],
    owners: Mapping[str, str],
    layout: Layout | None,
    *,
    kept: Memory | None = None,
) -> bytes:
    """Return the bytes for `write`. Call it in the loop, where nothing changes meanwhile."""
    return orjson.dumps(
        {
            "version": VERSION,
            "read_at": read_at,
            "apps": documents,
            "rules": rules,
            "owners": owners,
            "layout": layout,
            "kept": kept or Memory(),
        }
    )


def write(path: str, data: bytes) -> None:
    """Replace the file; only its owner can read it: environments hold secrets. Raises OSError."""
    file = Path(path)
    file.parent.mkdir(parents=True, exist_ok=True)
    atomic.write(file, data)


def load(path: str) -> State:
    """Return what was saved. Return an empty state without a file, or for a damaged one, and log why."""
    try:
        return decode(Path(path).read_bytes())
    except FileNotFoundError:
        return State()
    except (OSError, ValueError, RecursionError) as error:
        log.warning("%s cannot be used (%s); starting without it", path, error)
        return State()


def decode(data: bytes) -> State:
    """Return the state that `encode` wrote. Raises ValueError for anything else."""
    found = orjson.loads(data)
    if isinstance(found, dict) and typed(found.get("version"), int, "version") == 1:
        found = _from_version_1(found)
    if not isinstance(found, dict) or typed(found.get("version"), int, "version") != VERSION:
        raise ValueError(f"not a state of version {VERSION}")
    layout = typed(found.get("layout"), Layout | None, "layout")
    if layout and (faults := consistency.faults(layout)):
        raise ValueError(f"layout: {'; '.join(faults[:3])}")
    for section in layout.sections.values() if layout else ():
        for slot in section.slots:
            slot.deadline = 0.0  # the clock of another process: what drained is ended at the next look
    return State(
        documents=typed(found.get("apps"), dict[str, dict[str, Any]], "apps"),
        read_at=typed(found.get("read_at"), float | None, "read_at"),
        rules=typed(found.get("rules"), dict[str, Rule], "rules"),
        owners=typed(found.get("owners"), dict[str, str], "owners"),
        layout=layout,
        kept=typed(found["kept"], Memory, "kept") if "kept" in found else Memory(),
    )


def _from_version_1(found: dict[str, Any]) -> dict[str, Any]:
    """Return the document of release 0.1.0 in today's format. It has no owners, but its layout shows them."""
    configs = typed(found.get("rules"), dict[str, dict[str, str]], "rules")
    rules = {app: Rule(app, config) for app, config in configs.items()}
    apps = {}
    for name, document in typed(found.get("apps"), dict[str, dict[str, Any]], "apps").items():
        with contextlib.suppress(view.AppError):  # the watcher reports it
            apps[name] = view.app(document)
    written, owners = typed(found.get("layout"), dict[str, Any] | None, "layout"), {}
    if written:
        written["sections"] = {
            name: one | {"shape": asdict(PLAIN) | {"networks": []} | typed(one.get("shape"), dict, "shape")}
            for name, one in typed(written.get("sections"), dict[str, dict[str, Any]], "sections").items()
        }
        written["acls"] = [one | {"of_host": True} for one in typed(written.get("acls"), list[dict[str, Any]], "acls")]
        layout = typed(written, Layout, "layout")
        owners = inherited.owners(layout, apps, rules)
        if consistency.faults(layout):  # 0.1.0 wrote such a layout while a reload was due
            written = None
    converted = {app: asdict(rule) for app, rule in rules.items()}
    return found | {"version": VERSION, "rules": converted, "owners": owners, "layout": written}


@cache
def _hints(kind: Any) -> dict[str, Any]:
    return get_type_hints(kind)


def typed(found: Any, hint: Any, where: str) -> Any:
    """Return the value as its type: dataclasses of objects, tuples of lists. Raises ValueError with its place."""
    kind: Any = hint
    origin, inner = get_origin(kind), get_args(kind)
    if origin is UnionType:
        return None if found is None else typed(found, inner[0], where)
    if hint is Shape and isinstance(found, dict):
        found = _LATER | found
    if hint is Split and isinstance(found, dict):
        found = {"visitors": 0} | found
    if hint is Layout and isinstance(found, dict):
        found = {"splits": []} | found
    if is_dataclass(hint) and isinstance(found, dict) and found.keys() == _hints(kind).keys():
        return kind(**{name: typed(found[name], one, f"{where}.{name}") for name, one in _hints(kind).items()})
    if origin in (tuple, list) and isinstance(found, list):
        return origin(typed(one, inner[0], f"{where}[{number}]") for number, one in enumerate(found))
    if origin in (dict, Mapping) and isinstance(found, dict):
        return {key: typed(value, inner[1], f"{where}.{key}") for key, value in found.items()}
    if hint is Any or type(found) is hint or (hint is float and type(found) is int) or found in inner:
        return found
    raise ValueError(f"{where} is not {hint}")
