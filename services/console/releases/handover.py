"""Let a deployment take an application over from autoscaling, which may have scaled it since the plan."""

from __future__ import annotations

from dataclasses import asdict, replace

from services.console.platform import marathon
from services.console.platform.context import Console
from services.console.records import running, workers
from services.console.records.documents import Job, load
from services.console.records.running import Running
from services.console.releases import promotion


async def take(console: Console, found: Running) -> bool:
    """Give a new job the present numbers. Return whether that was due: then read the job again. Raise AwayError."""
    job = load(Job, found.job.beside) if found.job.beside else found.job
    if not job.autoscaled:
        return False
    async with console.scaling:  # a step that has not seen this job ends first
        job = replace(await _rebased(console, job), autoscaled=False)
    await running.change(console.store, found, replace(found.job, beside=asdict(job)) if found.job.beside else job)
    return True


async def _rebased(console: Console, job: Job) -> Job:
    app = await marathon.read(console.marathon, job.app_id)
    if app is None or app.config_version > job.base:  # more than its number has changed: the first step reports that
        return job
    crew = await workers.read(console, job.app, [name for name, base in job.workers.items() if base])
    versions = job.workers | {name: each.version for name, each in crew.items()}
    if (app.version, versions) == (job.base, job.workers):
        return job
    if job.makes_release:
        return await promotion.rebased(console, job, app)
    count = app.wanted if job.kind.restarts else job.instances
    return replace(job, base=app.version, workers=versions, instances=count, instances_before=app.wanted)
