"""Check `driver`: its name, its settings, and whether it is allowed in production."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from bootstrap.topology.draft import Draft
from bootstrap.topology.fields import kind, plain
from bootstrap.topology.finding import FileFinding, Keys, unknown
from bootstrap.topology.model import CREATING_DRIVERS, VAGRANT_PROVIDERS, is_lab
from bootstrap.topology.rules import ssh_driver

# driver -> setting -> type of its value. `hosts`: existing hosts, next to the machines that the driver creates.
DRIVERS: Mapping[str, Mapping[str, tuple[type, ...]]] = {
    "docker": {
        "base": (str,),
        "image_of": (str,),
        "memory": (str, int),
        "cpus": (str, int, float),
        "publish": (dict,),
        "hosts": (dict,),
    },
    "vagrant": {
        "provider": (str,),
        "box": (str,),
        "image_of": (str,),
        "memory": (int,),
        "cpus": (int,),
        "publish": (dict,),
        "hosts": (dict,),
    },
    "ssh": ssh_driver.SETTINGS,
    "qemu": {"base": (str,), "image_of": (str,), "hosts": (dict,)},
}


def driver(draft: Draft) -> Iterator[FileFinding]:
    """Report unknown drivers and settings."""
    if draft.driver is None:
        return
    if draft.driver not in DRIVERS:
        yield unknown(draft.file, ("driver", "name"), draft.driver, DRIVERS, kind="driver")
        return
    known = DRIVERS[draft.driver]
    for key, value in draft.driver_settings.items():
        keys: Keys = ("driver", key)
        if key not in known:
            yield unknown(draft.file, keys, key, known, kind="setting", of=f"driver {draft.driver}")
        elif not isinstance(value, known[key]) or (isinstance(value, bool) and bool not in known[key]):
            wanted = kind(known[key][0]())
            yield draft.finding(keys, value, f"must be {wanted}, not {kind(value)}", _fix(key, known[key][0], value))
        elif key == "publish" and isinstance(value, Mapping):
            yield from _publish(draft, value)
        elif key == "provider" and value not in VAGRANT_PROVIDERS:
            yield unknown(draft.file, keys, str(value), VAGRANT_PROVIDERS, kind="provider", of="driver vagrant")
        elif key == "port" and isinstance(value, int) and not 1 <= value <= 65535:
            yield draft.finding(keys, value, "not a port from 1 to 65535", "write the port of sshd, such as 22")
    if draft.driver == "ssh":
        yield from ssh_driver.findings(draft)
    yield from ssh_driver.hosts(draft)


def _publish(draft: Draft, published: Mapping[str, Any]) -> Iterator[FileFinding]:
    """Check node -> list of port mappings as for `docker run --publish`. Only loopback addresses are allowed."""
    names = [name for entry in draft.entries for name in entry.names]
    for node, mappings in published.items():
        keys: Keys = ("driver", "publish", str(node))
        if node not in names:
            yield unknown(draft.file, keys, str(node), names, kind="node")
        elif not isinstance(mappings, list) or not all(_is_mapping(text) for text in mappings):
            yield draft.finding(
                keys, mappings, "must be a list of mappings to loopback", 'write something like ["127.0.0.1:8080:80"]'
            )


def _is_mapping(text: object) -> bool:
    return isinstance(text, str) and bool(re.fullmatch(r"127\.0\.0\.1:[0-9]{0,5}:[0-9]{1,5}(/tcp|/udp)?", text))


def _fix(key: str, wanted: type, value: object) -> str:
    if key == "hosts":
        return ssh_driver.HOSTS_FIX
    if wanted in ssh_driver.FIXES:
        return ssh_driver.FIXES[wanted]
    if wanted is str:
        return f'put quotes around it: "{plain(value)}"'
    return (
        "write a number without quotes"
        if wanted is int
        else 'write something like publish: {edge-1: ["127.0.0.1:8080:80"]}'
    )


def production(draft: Draft) -> Iterator[FileFinding]:
    """Report disposable machines in production."""
    if draft.refuses_lab and draft.driver == "ssh" and is_lab(draft.driver, draft.driver_settings):
        yield draft.finding(
            ("driver", "lab"),
            True,
            "hosts that share a kernel are for the lab, and production is true",
            "remove it",
        )
    if draft.refuses_lab and draft.driver in CREATING_DRIVERS:
        yield draft.finding(
            ("driver", "name"),
            draft.driver,
            f"driver {draft.driver} makes lab machines, and production is true",
            "use driver ssh, or write production: false",
        )
