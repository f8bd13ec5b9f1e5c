"""Name all that an operator must supply for the chosen providers, before a first setup builds or creates anything."""

from __future__ import annotations

import shlex
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

from bootstrap.artifacts.operator_files import lack
from bootstrap.artifacts.store import Store
from bootstrap.base import paths
from bootstrap.base.errors import ArtifactError, PreflightError
from bootstrap.preflight.operator_secrets import given_secrets
from bootstrap.topology import catalogue, config, release_record
from bootstrap.topology.catalogue import Entry
from bootstrap.topology.finding import FileFinding
from bootstrap.topology.plan import Phase, Plan, builds_on_admin

_LICENCE = "given-newrelic-license is missing"
_FINGERPRINT = ("settings", "newrelic-infra", "key_fingerprint")


def require(plan: Plan, phases: Sequence[Phase], warnings: Sequence[FileFinding], left_out: Collection[str]) -> None:
    """Raise one error with all that is missing, if these phases would certainly fail. `warnings`: of the topology.

    After the first setup, the phases report their own needs: the nodes may have what this computer lacks.
    """
    cluster = plan.cluster
    if (
        all(role.provider == role.default_provider for role in cluster.roles.values())
        or not {"artifacts", "preflight"} <= {phase.kind for phase in phases}
        or release_record.read(plan.env)
    ):
        return
    store = Store(entries=catalogue.chosen(catalogue.load(), cluster.versions))
    files = [(store.entries[name], why) for name in plan.artifacts if (why := lack(store.entries[name], store))]
    lacks_file = any(not (entry.sha256 and builds_on_admin(cluster)) for entry, _ in files)
    is_monitored = any(phase.name == "monitoring" and set(phase.nodes).difference(left_out) for phase in phases)
    settings = [each for each in warnings if each.keys == _FINGERPRINT and is_monitored]
    secrets = list(given_secrets(cluster))
    if not (lacks_file or settings or secrets):
        return
    is_shipped = cluster.path.resolve().is_relative_to(paths.PILLAR)
    own = config.own_file(plan.env) if is_shipped else cluster.path
    lines = [*_copy(cluster.path, own)] if is_shipped else []
    lines += _files(files, own.parent) if files else ()
    for setting in settings:
        lines += [f"- {setting.path} is missing in {own}:", f"    {setting.fix}"]
    for secret in secrets:
        lines += [f"- {secret.found}:", f"    {secret.fix}"]
        if _LICENCE in secret.found:
            lines.append("    source: the licence key of your New Relic account; paste it, then press Enter and Ctrl-D")
    again = f"bootstrap cluster --env {plan.env}" if is_shipped else "run the same command again"
    raise (ArtifactError if lacks_file else PreflightError)(
        f"{plan.env} needs files or keys that only you can supply; nothing was built or created",
        lines=lines,
        cause=f"its providers are not the defaults: see {paths.doc('operate/providers.md#the-original-stack')}",
        next_step=f"follow these steps, then: {again}",
    )


def _copy(shipped: Path, own: Path) -> Iterator[str]:
    folder = shlex.quote(str(own.parent))
    yield "- copy the environment; commands in this folder then use the copy:"
    yield f"    mkdir -p {folder} && cp {shlex.quote(str(shipped))} {folder}"


def _files(files: Sequence[tuple[Entry, str]], folder: Path) -> Iterator[str]:
    for entry, why in files:
        yield f"- the artifact {entry.name} {why}; save it as {folder / entry.file}"
        urls = [each.value for each in entry.sources if each.kind == "url" and not each.value.startswith("file:")]
        if origin := entry.origin or next(iter(urls), ""):
            yield f"    source: {origin}"
    yield f"- describe each file in {folder / 'artifacts.yaml'}, with the checksum that `sha256sum FILE` prints:"
    yield "    artifacts:"
    defaults = catalogue.load()
    for entry, _ in files:
        row = f'sha256: "{entry.sha256 or "CHECKSUM"}", sources: [{{path: {entry.file}}}]'
        if entry.version == defaults[entry.name].version:
            yield f'      {entry.name}: {{version: "{entry.version}", {row}}}'
        else:
            yield f'      {entry.name}: {{releases: {{"{entry.version}": {{file: {entry.file}, {row}}}}}}}'
