"""Write the bodies that webhooks receive. docs/reference/console-api.md has their keys. Pure.

They have no output of an application, no command and no list of changes: those can contain secrets and config.
"""

from __future__ import annotations

import re
import uuid

from services.console.phrases import count
from services.console.records.documents import NOT_STARTED, Job, Json
from services.console.records.watches import Watch
from services.console.runs.run import Run
from services.console.settings import Settings

MOST_CHARACTERS = 400  # of each text in a body
# Slack has no escape for its markup, and Mattermost always formats. So these become signs that look alike.
_MARKUP = str.maketrans({"*": "\u2217", "~": "\u223c", "`": "'", "&": "&amp;", "<": "&lt;", ">": "&gt;"})
_EMPHASIS = re.compile(r"(?<![^\W_])_|_(?![^\W_])")  # inside a word, it is no markup
_MENTION_OR_LINK = re.compile(r"@|\](?=[(\[:])")


def of_deployment(settings: Settings, job: Job, end: Json) -> Json:
    """Return the body for the end of a deployment of any kind."""
    fields = {"action": job.do, "process": job.process, "by": job.by, "why": _line(job.why), **_outcome(end)}
    if job.kind.scales and fields["ok"]:  # the text of its end is only advice
        fields["summary"] = f"from {job.instances_before} to {count(job.instances, 'instance')}"
    reason = fields["why"] and f" ({fields['why']})"
    text = f"{job.do}{job.process and f' of {job.process}'} by {job.by}{reason}: {fields['summary']}"
    body = _body(settings, f"deployment-{job.id}", job.app, job.at + end["seconds"], text)
    return {**body, "release": job.release, **fields}


def of_canary(settings: Settings, job: Job, pause: Json, now: float) -> Json:
    """Return the body for a canary that begins to wait."""
    result, summary = pause["verdict"] or "not compared", _line(pause["text"])
    body = _body(settings, f"canary-{job.id}-{result}", job.app, now, summary)
    return {
        **body,
        "release": job.release,
        "by": job.by,
        "ok": not pause["status"],
        "result": result,
        "summary": summary,
    }


def of_verdict(settings: Settings, watch: Watch, verdict: Json) -> Json:
    """Return the body for the end of a release's watch."""
    fields, name = _outcome(verdict), f"verdict-{watch.app}-{watch.release}-{watch.began:.0f}"
    body = _body(settings, name, watch.app, watch.began + verdict["seconds"], fields["summary"])
    return {**body, "release": watch.release, **fields}


def of_run(settings: Settings, run: Run) -> Json:
    """Return the body for a failed run of a job."""
    summary = _line(f"job {run.job} {run.result}")
    text = f"{summary}. Its output: utopia job logs {run.id} -a {run.app}"
    body = _body(settings, f"job-{run.app}-{run.id}", run.app, run.ended or 0.0, text)
    fields = {"job": run.job, "run": run.id, "exit_status": run.exit_status, "release": run.release}
    return {**body, **fields, "ok": False, "result": run.state, "summary": summary}


def of_test(settings: Settings, team: str, by: str, now: float) -> Json:
    """Return the body for `utopia webhook test`."""
    text = f"a test by {by}. Results of deployments and failed jobs will arrive here."
    return {**_body(settings, f"test-{team}-{now}", team, now, text), "app": "", "link": settings.url, "by": by}


def plain(text: str) -> str:
    """Return a line that Slack and Mattermost show without formatting, a hidden link or a mention."""
    return _MENTION_OR_LINK.sub("\\g<0>\u200b", _EMPHASIS.sub("\uff3f", text.translate(_MARKUP)))


def _body(settings: Settings, name: str, app: str, at: float, text: str) -> Json:
    """Return the keys of all bodies. `name`: EVENT-WHICH."""
    return {
        "text": plain(f"{app} on {settings.environment}: {text}"),
        "id": str(uuid.uuid5(uuid.NAMESPACE_URL, f"{settings.url}/{name}")),  # the same at every console
        "event": name.partition("-")[0],
        "at": round(at, 3),
        "environment": settings.environment,
        "team": app.partition("/")[0],
        "app": app,
        "link": f"{settings.url}/apps/{app}",
    }


def _outcome(end: Json) -> Json:
    error = end.get("error") or {}
    cause = "" if end["result"] == NOT_STARTED else error.get("cause")  # a rejection may quote the definition
    summary = ": ".join(filter(None, (error.get("what"), cause))) or end.get("text", "").partition("\n")[0]
    return {"ok": not end.get("status"), "result": end["result"], "summary": _line(summary)}


def _line(text: str) -> str:
    line = " ".join("".join(char if char.isprintable() else " " for char in text).split())
    return line if len(line) <= MOST_CHARACTERS else f"{line[: MOST_CHARACTERS - 3]}..."
