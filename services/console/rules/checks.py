"""The one list of checks. It runs on the result of every deploy, scale, restart and rollback. Pure.

A check is a function from a Proposal to findings. If it needs more facts, add them to Surroundings.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator

from services.console.records import specs
from services.console.rules import (
    calls,
    container,
    data,
    databases,
    edge,
    generated_hosts,
    image,
    neighbours,
    ownership,
    runs,
    without_effect,
)
from services.console.rules.finding import Finding, Proposal


def _can_be_stored(proposal: Proposal) -> Iterator[Finding]:
    if (proposal.kind.new_settings or proposal.kind.returns) and (size := specs.size(proposal.spec)) > specs.MOST_BYTES:
        what = f"the settings need {size // 1024} KiB, and a release can store {specs.MOST_BYTES // 1024} KiB"
        yield Finding("config", what, next_steps=("move long values into the image",))


CHECKS: tuple[Callable[[Proposal], Iterator[Finding]], ...] = (
    ownership.stays,
    data.one_writer,
    data.has_host,
    data.avoids_drains,
    data.stays_attached,
    data.follows_move,
    data.keeps_folders,
    data.keeps_identity,
    data.leaves_code,
    databases.keep_server,
    neighbours.free_routes,
    generated_hosts.stay_free,
    neighbours.free_name,
    neighbours.free_port,
    edge.has_router,
    edge.leaves_platform_hosts,
    edge.keeps_protocol,
    edge.sticks_from_the_start,
    edge.keeps_port_order,
    neighbours.used_exist,
    calls.have_scheduler,
    calls.are_admitted,
    calls.keeps_callers,
    calls.callers_exist,
    calls.allow_holds,
    calls.stays_for_callers,
    image.is_of_team,
    image.exists,
    image.is_exact,
    image.fits_hosts,
    container.has_scheduler,
    container.commands_run,
    runs.have_scheduler,
    runs.share_data,
    without_effect.with_marathon,
    without_effect.first_canary,
    _can_be_stored,
)


def run(proposal: Proposal) -> list[Finding]:
    """Return the findings of all checks."""
    return [finding for check in CHECKS for finding in check(proposal)]
