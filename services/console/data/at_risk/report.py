"""Put the files at risk into the status and the plan. They change no verdict."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from services.console.data.agents import EXTRA_SECONDS
from services.console.data.at_risk import asking
from services.console.errors import AwayError
from services.console.explain.problem import Problem
from services.console.platform import marathon_lists
from services.console.platform.context import Console
from services.console.platform.marathon import App, short_id
from services.console.records import specs, workers
from services.console.records.changes import Change
from services.console.records.documents import Json
from services.console.releases.plan import Plan
from services.console.releases.request import Request
from services.console.rules.finding import Finding
from utopia.model.container_files import hidden
from utopia.model.container_files.written import Folder, is_plain
from utopia.model.databases import server
from utopia.model.definition import Application
from utopia.model.definition.processes import MAIN, most

MOST_INSTANCES = 5  # of each process. They run the same code, and the oldest have written most
MOST_WARNINGS, _MOST_FOLDERS, _MOST_FILES = 3, 20, 10
_PLAN_SECONDS = 8.0  # with the planning. A request to the console fails after 10
MOST_LISTED, _LIST_SECONDS = 20, 3.0  # applications of a list. Each starts a program on its hosts
_URGENCY = {"database": 0, "uploads": 1, "files": 2}


@dataclass(slots=True)
class _Place:
    folder: Folder
    process: str
    settings: Application
    instances: list[str] = field(default_factory=list)

    @property
    def who(self) -> str:
        named = f"instance{'s' * (len(self.instances) > 1)} {', '.join(self.instances)}"
        return named if self.process == MAIN else f"{named} of {self.process}"

    @property
    def advice(self) -> str:
        if self.settings.processes or self.process != MAIN:
            return "store their content with `databases`, because `data` allows no `processes`"
        alone = " (only with one instance)" if most(self.settings) > 1 else ""
        return self.folder.advice(self.settings.folders) + alone

    def document(self) -> Json:
        return {
            "folder": hidden.printable(self.folder.path, 500),
            "kind": self.folder.kind,
            "files": [hidden.printable(each, 500) for each in self.folder.files[:_MOST_FILES]],
            "process": self.process,
            "instances": self.instances,
            "text": f"The end of {self.who} deletes {self.folder.what}.",
            "advice": self.advice,
        }


def _rescue(places: Sequence[_Place]) -> str:
    """Return a command that copies the folders of the first instance out, or an empty text."""
    if not places:
        return ""
    instance, process = places[0].instances[0], places[0].process
    # Whole folders, because the newest rows of a database can be in a second file.
    paths = [path for each in places if instance in each.instances for path in _saved(each.folder)]
    outer = [path for path in paths if not any(other != path and hidden.is_inside(path, other) for other in paths)]
    words = " ".join(dict.fromkeys(path if is_plain(path) else "PATH" for path in outer))
    option = "" if process == MAIN else f" --process {process}"
    return f"utopia exec{option} --instance {instance} -- tar -cf - {words} > saved.tar"


def _saved(folder: Folder) -> Sequence[str]:
    return folder.files[:_MOST_FILES] if folder.path == "/" else [folder.path]


async def of_app(console: Console, name: str, *, is_fresh: bool = False) -> Json:
    """Return `folders`, `rescue` and `unknown` for TEAM/NAME, or nothing if all are empty. Raise AwayError."""
    app = await marathon_lists.app(console, f"/{name}") if console.settings.agents else None
    if app is None or workers.process_of(app):  # the report on its application has a worker's files
        return {}
    spec, others = await asyncio.gather(specs.of_app(console, app), workers.shown(console, name))
    patience = asking.PLAN if is_fresh else asking.STATUS
    places, unknown = await _observed(console, spec.application, {MAIN: app, **others}, patience)
    found = {"folders": [each.document() for each in places], "rescue": _rescue(places), "unknown": unknown}
    return found if places or unknown else {}


async def in_list(console: Console, names: Sequence[str]) -> dict[str, str]:
    """Return one warning for each of the first applications that has such files, or that was not checked."""

    async def line(name: str) -> str:
        try:
            async with asyncio.timeout(_LIST_SECONDS):
                found = await of_app(console, name)
        except (AwayError, TimeoutError):
            found = {"unknown": ["no answer in time"]}
        texts = [f"{each['text']} Next: utopia status -a {name}" for each in found.get("folders", ())]
        return next(iter([*texts, *_unchecked(found)]), "")

    lines = await asyncio.gather(*map(line, names[:MOST_LISTED]))
    return {name: text for name, text in zip(names, lines, strict=False) if text}


def reminders(document: Json) -> list[str]:
    """Return the warnings of `status` for a result of `of_app`."""
    folders = document.get("folders", [])
    lines = [f"{each['text']} To keep such files, {each['advice']}." for each in folders[:MOST_WARNINGS]]
    if folders[MOST_WARNINGS:]:
        lines.append("More folders have such files; `utopia status --json` lists them.")
    if folders:
        lines.append(f"Each deployment and restart ends the instances, so save the files first: {document['rescue']}")
    return [*lines, *_unchecked(document)]


def _unchecked(document: Json) -> list[str]:
    return [f"Not all files outside `data` were checked ({each})." for each in document.get("unknown", [])[:1]]


def in_explanation(explanation: Json, document: Json) -> Json:
    """Return the answer of `why` with a result of `of_app`."""
    risks = [
        Problem(each["text"], next=[f"save the files first: {document['rescue']}", f"then {each['advice']}"]).document()
        for each in document.get("folders", [])[:MOST_WARNINGS]
    ]
    notes = [Problem(text).document() for text in _unchecked(document)]
    more = {"risks": risks, "notes": notes}
    return explanation | {key: [*explanation.get(key, ()), *added] for key, added in more.items() if added}


async def in_plan(console: Console, plan: Plan, request: Request, document: Json, spent: float) -> Json:
    """Return the document of a plan with the files that it deletes. `spent`: the seconds that planning took."""
    if plan.facts.spec is None:
        return document
    patience = asking.PLAN._replace(wait=min(asking.PLAN.wait, _PLAN_SECONDS - spent) + EXTRA_SECONDS.get())
    places, unknown = await _observed(console, plan.facts.spec.application, _ended(plan, request), patience)
    # The scheduler chooses the instances that a smaller number ends.
    verb = "may delete" if request.kind.scales and plan.draft.instances else "DELETES"
    new = plan.draft.spec.application.folders if plan.draft.spec else ()
    texts = []
    for each in places[:MOST_WARNINGS]:
        is_covered = each.process == MAIN and any(hidden.is_inside(each.folder.files[0], path) for path in new)
        then = "a new `data` folder does not get them" if is_covered else f"to keep such files, {each.advice}"
        texts.append(f"this {verb} {each.folder.what} with {each.who}; {then}")
    if places[MOST_WARNINGS:]:
        texts.append("more folders have such files; `utopia status --json` lists them")
    late = [each for each in unknown if each.endswith(asking.LATE)]
    texts += [f"this may delete files outside `data`, which were not checked ({each})" for each in late[:1]]
    unknown = [each for each in unknown if each not in late]
    dangers = [Finding("data", text, refuses=False, is_danger=True) for text in texts]
    lines = [Change("warning", text) for text in texts]
    lines += [Change("note", f"to save the files before this change: {_rescue(places)}")] if places else []
    lines += [Change("note", f"not all files outside `data` were checked ({each})") for each in unknown[:1]]
    return {
        **document,
        **({"deletes_files": True} if places else {}),
        **({"may_delete_files": True} if late else {}),
        "changes": [*document["changes"], *(each.document() for each in lines)],
        "warnings": [*document["warnings"], *(each.document() for each in dangers)],
    }


def _ended(plan: Plan, request: Request) -> dict[str, App]:
    """Return the processes whose instances a plan ends."""
    facts, draft = plan.facts, plan.draft
    if facts.live is None or not draft.changed or plan.stops:
        return {}
    every = {MAIN: facts.live, **facts.workers}
    if draft.definition is None and (request.kind.scales or request.process):
        name = request.process or MAIN
        return {name: every[name]} if request.kind.restarts or draft.instances < every[name].wanted else {}
    return every


async def _observed(
    console: Console, settings: Application, processes: Mapping[str, App], patience: asking.Patience
) -> tuple[list[_Place], list[str]]:
    """Return the folders, the most urgent first, and why there may be others."""
    if console.settings.agents is None or server.of(settings):  # a database keeps all that matters in its folder
        return [], []
    hosts: dict[str, dict[str, str]] = {}
    process_of: dict[str, str] = {}
    for name, app in processes.items():
        running = sorted((each for each in app.instances if each.running), key=lambda each: (each.started_at, each.id))
        for each in running[:MOST_INSTANCES]:
            hosts.setdefault(each.host, {})[each.id] = each.first_healthy
            process_of[each.id] = name
    answers = await asyncio.gather(
        *(asking.seen(console, host, tasks, settings.folders, patience) for host, tasks in hosts.items())
    )
    places: dict[tuple[str, str, str], _Place] = {}
    for answer in answers:
        for task, found in answer.items():
            for folder in found.folders:
                key = process_of[task], folder.path, folder.kind
                places.setdefault(key, _Place(folder, process_of[task], settings)).instances.append(short_id(task))
    unknown = sorted({each.unknown for answer in answers for each in answer.values() if each.unknown})
    return sorted(places.values(), key=lambda each: _URGENCY[each.folder.kind])[:_MOST_FOLDERS], unknown
