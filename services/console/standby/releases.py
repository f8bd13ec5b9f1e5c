"""Start the ordinary deployments that the platform makes for a pair. All functions raise ConsoleError."""

from __future__ import annotations

from dataclasses import replace

from services.console.config import state as config_state
from services.console.data import move_plan
from services.console.errors import unchanged
from services.console.platform import secrets
from services.console.platform.context import Console
from services.console.records import databases as records
from services.console.records.facts import Facts
from services.console.records.spec import Spec
from services.console.releases import databases, draft, from_config, plan, requests, standby
from services.console.releases.draft import Draft
from services.console.releases.request import Request
from utopia_lib.model.databases import pair
from utopia_lib.model.definition.labels import STANDBY

BY = "its database"  # no person has a name with a space


async def follow(console: Console, first: Facts, twin: Facts, wanted: Spec, *, needs_folder: bool) -> None:
    """Give the twin this value. `needs_folder`: its last folder may have the only copy of some rows."""
    if (last := records.last_settings(twin)) and STANDBY not in last.labels:
        raise unchanged(f"{twin.app} is another application", 409)
    host = twin.data_host
    if not (host and (twin.live or needs_folder)):
        fitting = await _hosts(console, wanted, [first.data_host], most=20)
        host = host if host in fitting else fitting[0]
    await databases.give_passwords(console, wanted, BY)
    known = await secrets.listed(console, twin.app)
    revisions = {each.name: each.revision for each in known if each.name in wanted.application.secrets}
    spec = replace(wanted, host=host, secret_revisions=revisions)
    drafted = draft.of_release(twin, spec, [], file_instances=1)
    await _start(console, twin, drafted, Request(do="deploy", why=f"follows release {first.release} of {first.app}"))


async def repeat(console: Console, facts: Facts, spec: Spec, why: str) -> None:
    """Start a member again with this value."""
    request, config = Request(do="restart", why=why), await config_state.read(console.store, facts)
    drafted = from_config.completed(move_plan.repeated(facts, spec, [], why), request, facts, config)
    await _start(console, facts, drafted, request)


async def replace_host(console: Console, facts: Facts, primary_host: str) -> None:
    """Start the standby on another host, where it copies the primary. Its old folder is left behind."""
    spec = standby.with_store(draft.live_spec(facts), console.settings)
    [host] = await _hosts(console, spec, [facts.data_host, primary_host])
    await repeat(console, facts, replace(spec, host=host), f"moved from {facts.data_host} to {host}")


async def remove(console: Console, twin: Facts) -> None:
    """Remove the twin. Its folder stays."""
    why = f"{pair.first(twin.app)} goes on alone"
    await _start(console, twin, draft.remove(twin), Request(do="remove", why=why))


async def _hosts(console: Console, spec: Spec, taken: list[str], most: int = 1) -> list[str]:
    if not (found := await standby.hosts(console, spec, taken, most)):
        raise unchanged(f"no other host has room for {spec.application.id}", 409)
    return found


async def _start(console: Console, facts: Facts, drafted: Draft, request: Request) -> None:
    """Without a rollback, the scheduler keeps trying, and nothing is deployed again and again."""
    made = plan.Plan(facts=facts, draft=replace(drafted, changed=True), capacity=plan.UNKNOWN)
    await requests.launch(console, made, replace(request, rollback=False), BY)
