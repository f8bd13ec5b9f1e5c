"""Read the ports, volumes, secrets and configs of a service, in their short and long forms. Raise ValueError."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from utopia.init.compose.project import Json, Mount, Port
from utopia.init.compose.reading import values

_PORT = re.compile(r"(?:(?:\[?([0-9a-f.:]*)\]?:)?([0-9-]*):)?([0-9-]+)(?:/(tcp|udp|sctp)?)?")
_MOUNT = re.compile(r"(?:((?:[A-Za-z]:(?=[\\/].*:/))?[^:]+):)?([^:]+)(?::([^:]+))?")
_NO_PORT = "needs ports from 1 to 65535, such as 80, 8080:80 or 53:53/udp; a variable in it may be empty"


def ports(value: Any) -> list[Port]:
    """Return one entry for each port, also of a range."""
    found: dict[Port, None] = {}
    for entry in values.listed(value):
        found |= dict.fromkeys(_ports(entry))
        if len(found) > 2 * 65535:
            raise ValueError("has more ports than exist")
    return list(found)


def exposed(value: Any) -> list[Port]:
    """Return the ports of `expose`, where an empty variable is no error."""
    return ports([each for each in values.texts(value) if each.partition("/")[0]])


def _ports(entry: Any) -> Iterator[Port]:
    if isinstance(entry, dict):
        keys = ("host_ip", "published", "target", "protocol")
        address, published, target, protocol = (values.text(entry.get(key) or "") for key in keys)
    elif found := _PORT.fullmatch(values.text(entry).lower()):
        address, published, target, protocol = found.groups("")
    else:
        raise ValueError(_NO_PORT)
    inside, outside = _range(target), _range(published) if published not in ("", "0") else range(0)
    if outside and len(inside) not in (1, len(outside)):
        raise ValueError("needs ranges of the same length")
    for index, number in enumerate(inside):
        yield Port(
            number, protocol or "tcp", str(outside[index]) if len(outside) == len(inside) else published, address
        )


def _range(text: str) -> range:
    found = re.fullmatch(r"([0-9]{1,5})(?:-([0-9]{1,5}))?", text)
    if not found or not 0 < int(found[1]) <= int(found[2] or found[1]) <= 65535:
        raise ValueError(_NO_PORT)
    return range(int(found[1]), int(found[2] or found[1]) + 1)


def mounts(value: Any, folder: Path) -> dict[str, Mount]:
    """Return the entries of `volumes` by their path in the container."""
    found = {}
    for entry in values.listed(value):
        mount = _long_mount(entry) if isinstance(entry, dict) else _short_mount(values.text(entry))
        source = values.path(mount.source, folder) if mount.kind == "bind" else mount.source
        target = posixpath.normpath(mount.target)
        found[target] = mount._replace(source=source, target=target)
    return found


def _short_mount(text: str) -> Mount:
    found = _MOUNT.fullmatch(text)
    if not found:
        raise ValueError("needs SOURCE:TARGET or SOURCE:TARGET:ro; a variable in it may be empty")
    source, target, options = found.groups("")
    return Mount("bind" if re.match(r"[./~\\]|.:", source) else "volume", source, target, "ro" in options.split(","))


def _long_mount(entry: Json) -> Mount:
    kind, source, target = (values.text(entry.get(key) or "") for key in ("type", "source", "target"))
    if not (kind and target) or (kind == "bind" and not source):
        raise ValueError("needs `type`, `source` and `target`, or SOURCE:TARGET without a space")
    subpath = values.text(values.mapping(entry.get("volume")).get("subpath", ""))
    return Mount(kind, source, target, values.flag(entry.get("read_only", "false")), subpath)


def grants(value: Any, below: str) -> dict[str, dict[str, str]]:
    """Return `source`, `uid`, `gid` and the octal `mode` of secrets or configs, by their path in the container."""
    found = {}
    for entry in values.listed(value):
        given = values.mapping(entry) if isinstance(entry, dict) else {"source": entry}
        if isinstance(given.get("mode"), int):
            given["mode"] = f"{given['mode']:04o}"
        grant = {key: values.text(each) for key, each in given.items()}
        if "source" not in grant:
            raise ValueError("needs a name, or `source`")
        found[posixpath.join(below, grant.pop("target", grant["source"]))] = grant
    return found
