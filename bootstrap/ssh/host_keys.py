"""Find the host keys of existing machines: in known_hosts, in the topology, or confirmed once by the operator.

Unconfirmed keys are never used. Confirmed keys are recorded in the environment's known_hosts.
"""

from __future__ import annotations

import base64
import hmac
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from bootstrap.base import many
from bootstrap.base.errors import HostKeyError, OperatorError
from bootstrap.base.events import amount
from bootstrap.base.process import Progress
from bootstrap.ssh import known_hosts
from bootstrap.topology.model import KeySources, Machine

_AT_ONCE = 32
_SHOWN = 50  # hosts whose keys are listed for the operator
_PREFIX = "SHA256:"
_PLAIN = 22  # with this port, known_hosts has a name as it is

Offer = Callable[[Machine], tuple[str, ...]]  # returns the keys that a host shows; raises UnreachableError
Confirm = Callable[[str, str], bool]


@dataclass(frozen=True)
class Vouched:
    """Sources of trusted keys: `given` by the topology (node -> fingerprints or keys), and known_hosts `files`.

    `recorded`: the environment's own file, which is among `files`. The others add no key to a host that it knows.
    """

    given: Mapping[str, tuple[str, ...]]
    files: KnownHosts
    domain: str
    recorded: KnownHosts | None = None

    def keys(self, machine: Machine) -> tuple[str, ...]:
        """Return the keys that are known without a connection. Keys in the topology override all files."""
        names, given = self._names(machine), self.given.get(machine.node)
        if not given and self.recorded:
            # A block of an ssh_config may change address and port, but not which machine a node is.
            own = self.recorded.keys((*names, machine.node) if machine.alias else names, _PLAIN)
            if own := self.files.unrevoked(own):
                return own
        known = self.files.keys(names, _PLAIN)
        if not given:
            return known
        whole = tuple(" ".join(text.split()[:2]) for text in given if not text.startswith(_PREFIX))
        return whole + tuple(key for key in known if _print(key) in given and key not in whole)

    def known(self, machine: Machine) -> Machine:
        """Return the machine and its jump hosts with their known keys."""
        through = self.known(machine.through) if machine.through else None
        setting = _place(machine) if self.given.get(machine.node) else ""
        sources = KeySources(self.files.paths, self._names(machine), setting)
        return replace(machine, host_keys=self.keys(machine), through=through, key_sources=sources)

    def _names(self, machine: Machine) -> tuple[str, ...]:
        names = dict.fromkeys((machine.node, machine.address, machine.address.lower(), f"{machine.node}.{self.domain}"))
        return tuple(_with_port(name, machine.port) for name in names)


def contradicting(sources: KeySources, key: str) -> list[tuple[Path, str]]:
    """Return each file and name that has other keys, but not this one. Any that stays would be trusted next."""
    return [
        (file, name)
        for file in sources.files
        for known in [KnownHosts([file])]
        for name in sources.names
        if (keys := known.keys([name], _PLAIN)) and key not in keys
    ]


def _with_port(name: str, port: int) -> str:
    return name if port == _PLAIN else f"[{name}]:{port}"


def settle(
    machines: Sequence[Machine], vouched: Vouched, *, offer: Offer, confirm: Confirm, progress: Progress
) -> tuple[Machine, ...]:
    """Return the machines with their host keys. Raise HostKeyError for a missing or a different key."""
    hops = {hop for machine in machines for hop in machine.way}
    settled: dict[Machine, Machine] = {}

    def linked(machine: Machine) -> Machine:
        through = settled[machine.through] if machine.through else None
        return replace(vouched.known(machine), through=through)

    for depth in sorted({len(hop.way) for hop in hops}):
        layer = [hop for hop in hops if len(hop.way) == depth]
        found = _layer([linked(hop) for hop in layer], vouched, offer, confirm, progress)
        settled.update(zip(layer, found, strict=True))
    return _layer([linked(machine) for machine in machines], vouched, offer, confirm, progress)


def _layer(
    machines: Sequence[Machine], vouched: Vouched, offer: Offer, confirm: Confirm, progress: Progress
) -> tuple[Machine, ...]:
    unknown = [machine for machine in machines if not machine.host_keys]
    if not unknown:
        return tuple(machines)
    progress("", f"reading the keys of {amount(len(unknown), 'host')}")
    offers = _offers(unknown, offer)
    strange: dict[str, tuple[str, ...]] = {}
    chosen: dict[str, tuple[str, ...]] = {}
    for machine in unknown:
        given = vouched.given.get(machine.node, ())
        chosen[machine.node] = tuple(key for key in offers[machine.node] if _print(key) in given)
        if given and not chosen[machine.node]:
            strange[machine.node] = given
    if strange:
        raise _not_as_given(unknown, offers, strange)
    unvouched = [machine for machine in unknown if not chosen[machine.node]]
    if unvouched:
        _let_confirm(unvouched, offers, confirm)
        chosen |= {machine.node: offers[machine.node] for machine in unvouched}
    return tuple(replace(m, host_keys=chosen[m.node]) if m.node in chosen else m for m in machines)


def _offers(machines: Sequence[Machine], offer: Offer) -> dict[str, tuple[str, ...]]:
    outcomes = many.each(machines, offer, OperatorError, at_once=_AT_ONCE)
    failures = [found for found in outcomes.values() if isinstance(found, OperatorError)]
    if failures:
        raise type(failures[0])(
            failures[0].what if len(failures) == 1 else f"{len(failures)} hosts do not show a host key",
            where=failures[0].where if len(failures) == 1 else "",
            lines=[f"{failure.where}: {' '.join(failure.lines)}" for failure in failures],
            cause=failures[0].cause,
            next_step=failures[0].next_step,
        )
    return {machine.node: found for machine, found in outcomes.items() if not isinstance(found, OperatorError)}


def _let_confirm(machines: Sequence[Machine], offers: Mapping[str, tuple[str, ...]], confirm: Confirm) -> None:
    lines = [_line(machine, key) for machine in machines for key in offers[machine.node]]
    shown = lines[:_SHOWN] + ([f"... and {len(lines) - _SHOWN} more"] if len(lines) > _SHOWN else [])
    text = "\n".join(["The host keys of these hosts are not known yet:", *(f"  {line}" for line in shown)])
    if confirm(text, f"Compare them on the hosts' consoles. Record {amount(len(lines), 'key')} for good?"):
        return
    first = machines[0]
    raise HostKeyError(
        f"the host keys of {amount(len(machines), 'host')} are not known",
        where=", ".join(machine.node for machine in machines[:10]) + (" ..." if len(machines) > 10 else ""),
        lines=shown,
        cause="keys of machines that we did not make are never accepted on first sight",
        next_step="compare with `ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub` on each console; then run it in a"
        f" terminal and answer yes, or write the fingerprint into the topology ({_place(first)}: SHA256:...)",
    )


def _not_as_given(
    machines: Iterable[Machine], offers: Mapping[str, tuple[str, ...]], strange: Mapping[str, tuple[str, ...]]
) -> HostKeyError:
    chosen = [machine for machine in machines if machine.node in strange]
    lines = []
    for machine in chosen:
        lines += [f"{machine.node}: the topology says {text}" for text in strange[machine.node]]
        lines += [f"{machine.node}: the host shows {known_hosts.fingerprint(key)}" for key in offers[machine.node]]
    return HostKeyError(
        f"{amount(len(chosen), 'host')} showed another key than the topology says",
        where=", ".join(f"{machine.node} ({machine.address}:{machine.port})" for machine in chosen[:10]),
        lines=lines,
        cause="the host was installed again, its address belongs to another one, or someone intercepts the connection",
        next_step="compare `ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub` on its console, and correct "
        f"{_place(chosen[0])} only if that is what it shows",
    )


def _line(machine: Machine, key: str) -> str:
    return f"{machine.node} ({machine.address}:{machine.port}) {known_hosts.fingerprint(key)}"


def _place(machine: Machine) -> str:
    return "driver.jump: host_key" if "." in machine.node else f"driver.hosts.{machine.node}.host_key"


def _print(key: str) -> str:
    return known_hosts.fingerprint(key).split()[1]


class KnownHosts:
    """Look up keys in known_hosts files, which are read once. Hashed names need a comparison with each line."""

    def __init__(self, files: Iterable[Path]) -> None:
        self._plain: dict[str, list[str]] = {}
        self._hashed: list[tuple[bytes, bytes, str]] = []
        self._revoked: set[str] = set()
        self.paths = tuple(files)
        for file in self.paths:
            if file.is_file():
                for line in file.read_text(encoding="utf-8", errors="replace").splitlines():
                    self._add(line.split())

    def keys(self, names: Sequence[str], port: int) -> tuple[str, ...]:
        """Return the keys of the first known name."""
        for name in names:
            host = _with_port(name, port)
            keys = self._plain.get(host, []) + [
                key for salt, digest, key in self._hashed if hmac.digest(salt, host.encode(), "sha1") == digest
            ]
            if usable := self.unrevoked(keys):
                return usable
        return ()

    def unrevoked(self, keys: Iterable[str]) -> tuple[str, ...]:
        """Return the keys that no file revokes, each once."""
        return tuple(dict.fromkeys(key for key in keys if key not in self._revoked))

    def _add(self, fields: list[str]) -> None:
        """Add a line, unless it is a comment, a pattern or a certificate authority."""
        if len(fields) > 3 and fields[0] == "@revoked":
            self._revoked.add(" ".join(fields[2:4]))
        if len(fields) < 3 or fields[0].startswith(("#", "@")):
            return
        key = " ".join(fields[1:3])
        if fields[0].startswith("|1|"):
            salt, digest = fields[0].split("|")[2:4]
            self._hashed.append((base64.b64decode(salt), base64.b64decode(digest), key))
            return
        for name in fields[0].split(","):
            self._plain.setdefault(name, []).append(key)
