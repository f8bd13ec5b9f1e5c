"""Decide which data a pair starts from, where Patroni has no records to go by. Pure."""

from __future__ import annotations

from services.console.records.documents import Json
from services.console.records.pairs import Records, State
from utopia_lib.model.databases import pair

Changes = dict[str, Json | None]


def decide(seen: Records, first: str, *, has_twin: bool, twin_is_lost: bool, is_busy: bool) -> Changes:
    """Return the changes of the records. Without proof that no other copy is newer, there are none.

    `is_busy`: the first member is being changed.
    """
    twin = pair.partner(first)
    states = {name: state for name in (first, twin) if (state := seen.state(name))}
    if seen.is_alone or not has_twin:
        own = states.get(first)
        if own is None or (seen.holder == twin and not seen.is_alone):
            return {}
        if own.waits:
            return founding(seen, first, own)
        is_over = (seen.is_alone or not seen.id) and not (is_busy or own.leaving)
        return _going_on(seen, first, own) if is_over else {}
    if not seen.id and (own := states.get(seen.holder)) and own.id:  # it has run through the loss of the records
        return _going_on(seen, seen.holder, own)
    return {} if seen.leader else _without_primary(seen, first, states, twin_is_lost=twin_is_lost)


def _without_primary(seen: Records, first: str, states: dict[str, State], *, twin_is_lost: bool) -> Changes:
    own, other = states.get(first), states.get(pair.partner(first))
    if own and own.has_data and not own.id and twin_is_lost:  # a restore of the platform, which saves no twin
        return founding(seen, first, own)
    if not (own and other):
        return {}
    if not (own.has_data and other.has_data):  # a lost folder is empty only after a person has given it up
        name = pair.partner(first) if other.has_data else first
        return founding(seen, name, states[name]) if states[name].waits or seen.holder != name else {}
    if not seen.id and own.id and own.id == other.id and own.led != other.led:
        name = max(states, key=lambda each: states[each].led)
        return _going_on(seen, name, states[name])
    return {}


def founding(seen: Records, name: str, state: State) -> Changes:
    """Return the start of a new pair from this member's data. The other one sets its folder aside."""
    if seen.id == state.offer:
        return {}
    return dict.fromkeys(seen.texts) | {"pair": {"id": state.offer}} | _only(name)


def _going_on(seen: Records, name: str, state: State) -> Changes:
    is_known = seen.holder in (name, pair.partner(name))
    return {"pair": {"id": state.id}} | ({} if is_known else _only(name))


def _only(name: str) -> Changes:
    """Let Patroni promote no other, also if that has written more WAL on an abandoned timeline."""
    return {"sync": {"leader": name, "sync_standby": None}, "failover": {"leader": pair.partner(name), "member": name}}
