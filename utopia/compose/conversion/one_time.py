"""Turn a service that runs once, such as a migration, into a release command."""

from __future__ import annotations

import re
from collections.abc import Sequence

from utopia.compose.conversion.draft import CHECK, Draft
from utopia.compose.project import Json, Project

_NAME = re.compile(r"(.*[_-])?(migrat(e|ions?|or)|init|setup|seed|create-?buckets?)([_-].*)?", re.IGNORECASE)


def runs_once(key: str, project: Project) -> bool:
    """Return whether another service waits for its end, or its name says so and nothing restarts it."""
    service = project.services[key]
    conditions = [
        each["depends_on"][key]["condition"] for each in project.services.values() if key in each["depends_on"]
    ]
    lasts = service.get("restart") in ("always", "unless-stopped") or service.keys() & {
        "ports",
        "expose",
        "healthcheck",
    }
    return "service_completed_successfully" in conditions or bool(_NAME.fullmatch(key) and not lasts)


def fold(drafts: Sequence[Draft]) -> list[Draft]:
    """Return the remaining drafts. A one-time service that fits into no other becomes an application of its own."""
    remaining = list(drafts)
    for job in (each for each in drafts if each.runs_once):
        hosts = [each for each in remaining if _fits(job, each)]
        host = min(hosts, key=lambda each: (sum(map(each.reaches, hosts)), not each.settings["port"]), default=None)
        waiting = [each for each in remaining if job in each.uses and each is not host]
        if host is None or any(map(host.reaches, waiting)):
            job.settings |= {"instances": 0, "release": job.settings["command"]}
            if job.settings.get("entrypoint") != []:
                del job.settings["command"]
            job.note(CHECK, "command", "it runs once, as `release`, whenever this application changes")
            continue
        _join(job, host)
        remaining.remove(job)
        for each in waiting:
            each.uses = [host if used is job else used for used in each.uses]
    return remaining


def _fits(job: Draft, host: Draft) -> bool:
    """Return whether the release command of the host would run as the job does."""
    mine, theirs = job.settings, host.settings
    return (
        not (host.runs_once or (host.image.store and job not in host.uses) or "release" in theirs or job.reaches(host))
        and all(mine.get(key) == theirs.get(key) for key in ("image", "build", "user"))
        and ("entrypoint" in mine or "entrypoint" not in theirs)
        and job.secrets.items() <= host.secrets.items()
        and all(each in theirs["secrets"] for each in mine.get("secrets", ()))
        and not mine["config"].keys() & host.secrets.keys()
        and all(job.service.get(key, {}).items() <= host.service.get(key, {}).items() for key in ("volumes", "configs"))
    )


def _join(job: Draft, host: Draft) -> None:
    mine, theirs = job.settings, host.settings
    release: Json = {key: mine[key] for key in ("entrypoint", "memory") if key in mine and mine[key] != theirs.get(key)}
    if config := {name: value for name, value in mine["config"].items() if theirs["config"].get(name) != value}:
        release["config"] = config
    theirs["release"] = {"command": mine["command"], **release} if release else mine["command"]
    theirs["aliases"] = mine["aliases"] | theirs["aliases"]
    host.uses = [each for each in (*host.uses, *job.uses) if each is not job]
    host.notes += [note._replace(key=f"{job.key}: {note.key}") for note in job.notes if note not in host.notes]
    host.note(CHECK, job.key, "this service is now `release`, which runs before each new release starts")
    for key in (key for key in ("cpu", "hostname", "update") if key in mine and mine[key] != theirs.get(key)):
        host.note(CHECK, job.key, f"it gets `{key}` of {host.name}")
