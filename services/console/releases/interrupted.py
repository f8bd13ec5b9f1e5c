"""End a deployment that was in progress when a restored backup was taken.

It has long ended in reality, and others may have followed. Its next step would replace tasks that serve, or start an
application on an old copy of its data.
"""

from __future__ import annotations

from services.common.zookeeper.restore_mark import Mark
from services.console.errors import Exit
from services.console.platform import marathon
from services.console.platform.context import Console
from services.console.records import data_hosts, documents, history, specs
from services.console.records.documents import Job
from services.console.records.progress import Event
from services.console.releases import ends
from services.console.releases.recorder import ENDED, Recorder


async def end(console: Console, job: Job, mark: Mark) -> None:
    """Record the end and unlock the application. Change nothing that runs. Raise AwayError and ReplacedError."""
    recorder = await Recorder.begin(console, job)
    if recorder.journal.step == ENDED:
        await recorder.unlock()
        return
    app = await marathon.read(console.marathon, job.app_id)
    steps = ["utopia status   see what runs", "utopia deploy   bring it to the state that you want"]
    if job.target != job.source:
        steps.insert(0, f"utopia data list   first see whether {job.source} or {job.target} has the current data")
        if recorder.journal.version and app and specs.unrecorded(app).host == job.target:
            await data_hosts.moved(console.store, job.app, job.source, job.target)
        else:
            await history.change(console.store, job.app, job.release, host=job.source)
    cause = f"the platform was restored from the backup {mark.backup}, which was taken while it was in progress"
    error = {"what": f"the {job.do} of {job.app} was not continued", "cause": cause, "next": steps}
    await recorder.end(
        documents.FAILED,
        ends.document(Exit.NOT_ROLLED_BACK, "", error=error),
        [Event(f"not continued after the restore of the backup {mark.backup}")],
        left=next(iter(app.deployments if app else ()), ""),
    )
