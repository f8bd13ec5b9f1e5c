"""Put the files at risk into the status and the plan. They change no verdict."""

from __future__ import annotations

import asyncio
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from services.console.data.agents import EXTRA_SECONDS
from services.console.data.at_risk import asking, new_data
from services.console.errors import AwayError
from services.console.explain import last_known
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
from utopia.model.names import some

MOST_INSTANCES = 5  # of each process. They run the same code, and the oldest have written most
MOST_WARNINGS, _MOST_FOLDERS, _MOST_FILES = 3, 20, 10
_PLAN_SECONDS = 8.0  # with the planning. A request to the console fails after 10
MOST_LISTED, _LIST_SECONDS = 20, 3.0  # applications of a list. Each starts a program on its hosts


@dataclass(slots=True)
class _Place:
    folder: Folder
    process: str
    settings: Application
    instances: list[str] = field(default_factory=list)
    unchecked: int = 0  # further instances of the process

    @property
    def who(self) -> str:
        named = f"instance{'s' * (len(self.instances) > 1)} {', '.join(self.instances)}"
        named = named if self.process == MAIN else f"{named} of {self.process}"
        return f"{named} ({self.unchecked} more not checked)" if self.unchecked else named

    def is_in(self, added: Sequence[new_data.Added]) -> bool:
        inside = (any(hidden.is_inside(file, each.folder) for each in added) for file in self.folder.files)
        return self.process == MAIN and all(inside)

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
            **({"more_files": len(self.folder.files) - _MOST_FILES} if self.folder.files[_MOST_FILES:] else {}),
            "process": self.process,
            "instances": self.instances,
            "text": f"The end of {self.who} deletes {self.folder.what}.",
            "advice": self.advice,
        }


class _Observed(NamedTuple):
    """`places`: the most urgent first. `unknown`: why there may be others. `main`: by the instances' short ids.

    `late`: what slow hosts last reported. A plan must not use it.
    """

    places: list[_Place]
    unknown: list[str]
    main: dict[str, asking.Seen]
    late: Sequence[Json] = ()


def _rescue(places: Sequence[_Place], added: Sequence[new_data.Added] = ()) -> str:
    """Return a command that copies the folders of the first instance out, or an empty text."""
    if not (places or added):
        return ""
    instance, process = (added[0].instance, MAIN) if added else (places[0].instances[0], places[0].process)
    # Whole folders, because the newest rows of a database can be in a second file.
    own = [each.folder for each in added if each.instance == instance]
    paths = [*own, *(path for each in places if instance in each.instances for path in _saved(each.folder))]
    outer = [path for path in paths if not any(other != path and hidden.is_inside(path, other) for other in paths)]
    words = " ".join(dict.fromkeys(shlex.quote(path) if path in own or is_plain(path) else "PATH" for path in outer))
    option = "" if process == MAIN else f" --process {process}"
    return f"utopia exec{option} --instance {instance} -- tar -cf - {words} > saved.tar"


def _saved(folder: Folder) -> Sequence[str]:
    return folder.files if folder.path == "/" else [folder.path]


def _left_out(folders: Sequence[str], number: int) -> str:
    """Return the sentence that ends a cut list. `number`: of the folders that are left out, which start with these."""
    names = ", ".join(hidden.printable(each) for each in folders[:MOST_WARNINGS])
    rest = f" and {number - MOST_WARNINGS} more" if number > MOST_WARNINGS else ""
    return f"such files are also in {names}{rest}; `utopia status --json` lists up to {_MOST_FOLDERS} folders"


async def of_app(console: Console, name: str, *, is_fresh: bool = False) -> Json:
    """Return `folders`, `rescue` and `unknown` for TEAM/NAME, or nothing if all are empty. Raise AwayError."""
    app = await marathon_lists.app(console, f"/{name}") if console.settings.agents else None
    if app is None or workers.process_of(app):  # the report on its application has a worker's files
        return {}
    spec, others = await asyncio.gather(specs.of_app(console, app), workers.shown(console, name))
    patience = asking.PLAN if is_fresh else asking.STATUS
    places, unknown, _, late = await _observed(console, spec.application, {MAIN: app, **others}, patience)
    shown = [each.document() for each in places[:_MOST_FOLDERS]]
    found: Json = {"folders": shown, "rescue": _rescue(places), "unknown": unknown}
    found |= {"more_folders": len(places) - len(shown)} if places[_MOST_FOLDERS:] else {}
    found |= {last_known.SOURCES: late} if late else {}
    return found if places or unknown else {}


async def in_list(console: Console, names: Sequence[str]) -> dict[str, str]:
    """Return one warning for each of the first applications that has such files, or that was not checked."""

    async def line(name: str) -> str:
        try:
            async with asyncio.timeout(_LIST_SECONDS):
                found = await of_app(console, name)
        except (AwayError, TimeoutError):
            found = {"unknown": ["no answer in time"]}
        folders = found.get("folders", [])
        more = " Other folders have such files, too." if folders[1:] else ""
        texts = [f"{each['text']}{more} Next: utopia status -a {name}" for each in folders]
        known = [f"Last known, {each['age']} ago: {each['text']}." for each in found.get(last_known.SOURCES, ())]
        return texts[0] if texts else " ".join([*_unchecked(found), *known[:1]])

    lines = await asyncio.gather(*map(line, names[:MOST_LISTED]))
    return {name: text for name, text in zip(names, lines, strict=False) if text}


def reminders(document: Json) -> list[str]:
    """Return the warnings of `status` for a result of `of_app`."""
    folders = document.get("folders", [])
    lines = [f"{each['text']} To keep such files, {each['advice']}." for each in folders[:MOST_WARNINGS]]
    lines += _cut(document)
    if folders:
        lines.append(f"Each deployment and restart ends the instances, so save the files first: {document['rescue']}")
    return [*lines, *_unchecked(document)]


def _cut(document: Json) -> list[str]:
    rest = [each["folder"] for each in document.get("folders", [])[MOST_WARNINGS:]]
    return [f"The list is cut: {_left_out(rest, len(rest) + document.get('more_folders', 0))}."] if rest else []


def _unchecked(document: Json) -> list[str]:
    return [f"Not all files outside `data` were checked ({each})." for each in document.get("unknown", [])[:1]]


def in_explanation(explanation: Json, document: Json) -> Json:
    """Return the answer of `why` with a result of `of_app`."""
    risks = [
        Problem(each["text"], next=[f"save the files first: {document['rescue']}", f"then {each['advice']}"]).document()
        for each in document.get("folders", [])[:MOST_WARNINGS]
    ]
    notes = [Problem(text).document() for text in (*_cut(document), *_unchecked(document))]
    more = {"risks": risks, "notes": notes}
    return explanation | {key: [*explanation.get(key, ()), *added] for key, added in more.items() if added}


async def in_plan(console: Console, plan: Plan, request: Request, document: Json, spent: float) -> Json:
    """Return the document of a plan with the files that it deletes. `spent`: the seconds that planning took."""
    if plan.facts.spec is None:
        return document
    patience = asking.PLAN._replace(wait=min(asking.PLAN.wait, _PLAN_SECONDS - spent) + EXTRA_SECONDS.get())
    before, after = plan.facts.spec.application, plan.draft.spec.application.folders if plan.draft.spec else ()
    places, unknown, main, _ = await _observed(console, before, _ended(plan, request), patience)
    added = new_data.of(before.folders, after, main)
    # The scheduler chooses the instances that a smaller number ends.
    verb = "may delete" if request.kind.scales and plan.draft.instances else "DELETES"
    texts = [each.warning for each in added] + _losses([each for each in places if not each.is_in(added)], verb)
    late = [each for each in unknown if each.endswith(asking.LATE)]
    others = "also delete other files" if added else "delete files outside `data`"
    texts += [f"this may {others}, which were not checked ({each})" for each in late[:1]]
    notes = _ways_out(places, added)
    notes += [f"not all files outside `data` were checked ({each})" for each in unknown if each not in late][:1]
    lines = [*(Change("warning", text) for text in texts), *(Change("note", text) for text in notes)]
    emptied = list(dict.fromkeys(each.folder for each in added if each.files or each.unknown))
    dangers = [Finding("data", text, refuses=False, is_danger=True) for text in texts]
    return {
        **document,
        **({"deletes_files": True} if places or any(each.files for each in added) else {}),
        **({"may_delete_files": True} if late or any(each.unknown for each in added) else {}),
        **({"new_data": emptied} if emptied else {}),
        "changes": [*document["changes"], *(each.document() for each in lines)],
        "warnings": [*document["warnings"], *(each.document() for each in dangers)],
    }


def _losses(places: Sequence[_Place], verb: str) -> list[str]:
    shown, rest = places[:MOST_WARNINGS], [each.folder.path for each in places[MOST_WARNINGS:]]
    texts = [f"this {verb} {each.folder.what} with {each.who}; to keep such files, {each.advice}" for each in shown]
    return [*texts, f"the list is cut: {_left_out(rest, len(rest))}"] if rest else texts


def _ways_out(places: Sequence[_Place], added: Sequence[new_data.Added]) -> list[str]:
    named = [*(each.instance for each in added), *(instance for each in places for instance in each.instances)]
    others = list(dict.fromkeys(named))[1:]
    notes = [f"to save the files before this change: {_rescue(places, added)}"] if named else []
    notes += [f"that saves only instance {named[0]}, and not {', '.join(others)}"] if others else []
    if added:
        notes += [f"to put them back after it: {new_data.way_back(added)}", "and then: utopia restart"]
    return notes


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
) -> _Observed:
    if server.of(settings):  # a database keeps all that matters in its folder
        return _Observed([], [], {})
    hosts: dict[str, dict[str, str]] = {}
    process_of: dict[str, str] = {}
    unchecked: dict[str, int] = {}
    for name, app in processes.items():
        running = sorted((each for each in app.instances if each.running), key=lambda each: (each.started_at, each.id))
        unchecked[name] = len(running[MOST_INSTANCES:])
        for each in running[:MOST_INSTANCES]:
            hosts.setdefault(each.host, {})[each.id] = each.first_healthy
            process_of[each.id] = name
    if console.settings.agents is None:
        blind = asking.Seen(unknown="the console cannot ask the hosts")
        return _Observed([], [], {short_id(task): blind for task, name in process_of.items() if name == MAIN})
    answers = await asyncio.gather(
        *(asking.seen(console, host, tasks, settings.folders, patience) for host, tasks in hosts.items())
    )
    seen = {task: found for answer in answers for task, found in answer.items()}
    places: dict[tuple[str, str, str], _Place] = {}
    for task, found in seen.items():
        name = process_of[task]
        for folder in found.folders:
            place = _Place(folder, name, settings, unchecked=unchecked[name])
            places.setdefault((name, folder.path, folder.kind), place).instances.append(short_id(task))
    late = [
        last_known.source(host, known.age, f"files outside `data` were in {some(map(hidden.printable, known.value))}")
        for (host, tasks), answer in zip(hosts.items(), answers, strict=True)
        if any(each.unknown.endswith(asking.LATE) for each in answer.values())
        and (known := asking.last(console, host, tasks, settings.folders))
        and known.value
    ]
    return _Observed(
        sorted(places.values(), key=lambda each: each.folder.rank),
        sorted({each.unknown for each in seen.values() if each.unknown}),
        {short_id(task): found for task, found in seen.items() if process_of[task] == MAIN},
        late,
    )
