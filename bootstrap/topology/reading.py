"""Read cluster.yaml into a Draft: check types and expand ranges."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from ipaddress import AddressValueError, IPv4Address, IPv4Network
from typing import Any

from bootstrap.base.events import amount
from bootstrap.topology import backup, component_settings, ranges, salt_port, wireguard
from bootstrap.topology.addresses import is_name, resolve
from bootstrap.topology.draft import Draft, Entry
from bootstrap.topology.fields import Fields
from bootstrap.topology.finding import FileFinding, unknown
from bootstrap.topology.model import BASE_ROLE, Role
from utopia_lib.base.suggestions import nearest

_TOP = (
    "driver",
    "domain",
    "network",
    "production",
    "providers",
    "versions",
    "roles",
    "everywhere",
    "nodes",
    "settings",
    "waivers",
    "states",
    "formulas",
)
_NODE = ("address", "roles", "zookeeper_id", "attributes", "resources", "compact")


def read(
    env: str,
    file: str,
    data: Any,
    roles: Mapping[str, Role],
    findings: list[FileFinding],
    *,
    keeps_wireguard: bool | None = None,
) -> Draft:
    """Return everything that could be understood, and add findings for the rest."""
    top = Fields(file, (), data, findings, fix="`bootstrap init NAME` writes a complete example")
    top.only(*_TOP)
    driver, driver_settings = _driver(top)
    everywhere = _known(top, "everywhere", roles)
    entries, complete = _entries(top, roles, everywhere, driver)
    production = top.flag("production")
    settings: Mapping[str, Any] = top.section("settings")
    exposed = driver == "ssh" and wireguard.are_exposed([address for entry in entries for address in entry.addresses])
    if wireguard.is_default(keeps_wireguard, exposed=exposed):
        settings = wireguard.switched_on(settings)
    for role in roles.values():
        is_default = production and role.added.get("or") == "production"
        if is_default or (role.added and component_settings.at(settings, role.added["by"])):
            entries = tuple(_with_role(entry, role) for entry in entries)
    if second := backup.second(settings, ((name, entry.roles) for entry in entries for name in entry.names)):
        entries = tuple(part for entry in entries for part in _with_backup(entry, second))
    return Draft(
        env=env,
        file=file,
        roles=salt_port.applied(roles, top.raw.get("settings")),
        driver=driver,
        driver_settings=driver_settings,
        domain=top.text("domain", required="add a domain, such as <env>.example.com"),
        network=_network(top),
        production=production,
        entries=entries,
        settings=settings,
        providers=top.section("providers"),
        everywhere=everywhere,
        versions=top.section("versions"),
        waivers=top.section("waivers"),
        states=top.section("states"),
        formulas=top.section("formulas"),
        complete=complete,
    )


def _with_role(entry: Entry, role: Role) -> Entry:
    return replace(entry, roles=(*entry.roles, role.name)) if role.added["to"] in (BASE_ROLE, *entry.roles) else entry


def _with_backup(entry: Entry, name: str) -> Iterator[Entry]:
    """Yield the entry, with the role backup for this node. That divides a range, whose first node it is."""
    if entry.names[0] != name:
        yield entry
        return
    for part, more in ((slice(1), (backup.ROLE,)), (slice(1, None), ())):
        if names := entry.names[part]:
            addresses, hosts = entry.addresses[part], entry.host_names[part]
            yield replace(entry, names=names, addresses=addresses, host_names=hosts, roles=(*entry.roles, *more))


def _driver(top: Fields) -> tuple[str | None, Mapping[str, Any]]:
    raw = top.raw.get("driver")
    if raw is None:
        top.add("driver", None, "is missing", "add driver: {name: docker}, or name: ssh for machines that exist")
        return None, {}
    fix = f"write driver: {{name: {raw}}}" if isinstance(raw, str) else "write something like driver: {name: ssh}"
    driver = Fields(top.file, ("driver",), raw, top.findings, fix=fix)
    if not driver.understood:
        return None, {}
    name = driver.text("name", required="add name: docker, or name: ssh for machines that exist")
    return name, {key: value for key, value in driver.raw.items() if key != "name"}


def _network(top: Fields) -> IPv4Network | None:
    text = top.text("network", required="add the network of the nodes, such as 10.20.0.0/16")
    if text is None:
        return None
    address, _, length = text.partition("/")
    try:
        network = IPv4Network(text if length else address, strict=False)
    except ValueError:
        kind = "is not an IPv4 network" if ":" not in text else "is an IPv6 network; Mesos speaks IPv4"
        top.add("network", text, kind, "write address/length, such as 10.20.0.0/16")
        return None
    if not length:
        top.add("network", text, "has no prefix length", f"add the length of your network, for example {address}/24")
        return None
    if str(network.network_address) != address:
        top.add("network", text, "is an address inside a network, not a network", f"write {network}")
    return network


def _entries(
    top: Fields, roles: Mapping[str, Role], everywhere: tuple[str, ...], driver: str | None
) -> tuple[tuple[Entry, ...], bool]:
    raw = top.raw.get("nodes")
    if not raw and (raw is None or isinstance(raw, Mapping)):
        top.add("nodes", None, "there are no nodes", "add at least admin-1 with its address and roles: [admin]")
        return (), False
    nodes = Fields(top.file, ("nodes",), raw, top.findings, fix="write a name with its address and roles per node")
    entries, complete, count = [], nodes.understood, 0
    for key, value in nodes.raw.items():
        fields = Fields(top.file, ("nodes", key), value, top.findings, fix="write {address: ..., roles: [...]}")
        complete = complete and fields.understood
        if fields.understood:
            entries.append(entry := _entry(key, fields, roles, everywhere, driver))
            count += max(len(entry.names), len(entry.addresses))
        if count > ranges.MOST_NODES:
            fields.add("", None, f"with this entry, there are more than {ranges.MOST_NODES} nodes", "check the ranges")
            return (), False
    return tuple(entries), complete


def _entry(
    key: str, fields: Fields, roles: Mapping[str, Role], everywhere: tuple[str, ...], driver: str | None
) -> Entry:
    fields.only(*_NODE)
    names = _expand(fields, "", key)
    pattern = fields.text("address", required="add its address") or ""
    if fields.raw.get("address") == "":
        fields.add("address", None, "is empty", "add its address")
    texts = _expand(fields, "address", pattern) if pattern else ()
    if names and texts and len(texts) != len(names):
        fields.add(
            "address",
            pattern,
            f"stands for {len(texts)} address{'' if len(texts) == 1 else 'es'}, "
            f"the name for {amount(len(names), 'node')}",
            "make both ranges equally long",
        )
    number = fields.whole("zookeeper_id")
    host_names = texts if driver == "ssh" and all(map(is_name, texts)) else ()
    return Entry(
        key=key,
        names=names or (key,),
        pattern=pattern,
        addresses=_resolved(fields, texts) if host_names else _addresses(fields, pattern, texts),
        host_names=host_names,
        roles=tuple(dict.fromkeys((*_roles(fields, roles), *everywhere))),
        zookeeper_id=number,
        mistyped_id=number is None and fields.raw.get("zookeeper_id") is not None,
        attributes=fields.section("attributes"),
        resources=fields.section("resources"),
        compact=fields.flag("compact") if "compact" in fields.raw else None,
    )


def _expand(fields: Fields, key: str, pattern: str) -> tuple[str, ...]:
    try:
        return ranges.expand(pattern)
    except ranges.RangeError as error:
        fields.add(key, pattern if key else None, str(error), error.fix)
        return ()


def _addresses(fields: Fields, pattern: str, texts: tuple[str, ...]) -> tuple[IPv4Address, ...]:
    addresses = []
    for text in texts:
        try:
            addresses.append(IPv4Address(text))
        except AddressValueError as error:
            member = "" if text == pattern else f"{text}: "
            fields.add("address", pattern, f"{member}not an IPv4 address ({_reason(text, error)})", _address_fix(text))
            return ()
    return tuple(addresses)


def _resolved(fields: Fields, names: tuple[str, ...]) -> tuple[IPv4Address, ...]:
    try:
        return tuple(map(resolve, names))
    except LookupError as error:
        fields.add("address", None, str(error), "correct the name, or write the host's address")
        return ()


def _reason(text: str, error: AddressValueError) -> str:
    if ":" in text:
        return "it is IPv6 or has a port; Mesos speaks IPv4"
    reason = str(error)
    for part in (f" in '{text}'", f" in {text!r}"):
        reason = reason.replace(part, "")
    return reason.replace("'", "")[:1].lower() + reason.replace("'", "")[1:]


def _address_fix(text: str) -> str:
    if any(part.startswith("0") and len(part) > 1 for part in text.split(".")):
        return "write addresses and their ranges without zeros in front"
    return "write four numbers from 0 to 255, such as 10.20.0.11"


def _roles(fields: Fields, table: Mapping[str, Role]) -> tuple[str, ...]:
    if fields.raw.get("roles") is None:
        fields.add("roles", None, "is missing", "add roles: [...], or roles: [] for a node with the host baseline only")
    return _known(fields, "roles", table)


def _known(fields: Fields, key: str, table: Mapping[str, Role]) -> tuple[str, ...]:
    """Return the roles under `key`. A misspelt role counts as the most similar one, to avoid follow-up errors."""
    kept = []
    for role in fields.texts(key):
        if role == BASE_ROLE:
            fields.add(key, role, "every node has the role base without saying so", "leave it out")
        elif role in table and (added := table[role].added):
            component, _, setting = added["by"].partition(".")
            fix = f"leave it out, and write settings: {{{component}: {{{setting}: ...}}}}"
            fields.add(key, role, f"every {added['to']} node has the role {role} when {added['when']}", fix)
        elif role in table:
            kept.append(role)
        else:
            names = [name for name in table if name != BASE_ROLE and not table[name].added]
            fields.findings.append(unknown(fields.file, (*fields.keys, key), role, names, kind="role"))
            kept.append(nearest(role, names))
    return tuple(dict.fromkeys(role for role in kept if role))
