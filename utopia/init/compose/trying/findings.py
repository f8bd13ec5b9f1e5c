"""Turn the result of a trial into corrections of the guesses, and into notes. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from utopia.client.screen import layout
from utopia.init import trial
from utopia.init.compose.conversion import mounts, trees
from utopia.init.compose.conversion import seen as conversion_seen
from utopia.init.compose.conversion.draft import CHECK, Draft
from utopia.init.compose.trying.starting import Result, release_key
from utopia.init.trial.model import REPEATING
from utopia_lib.model import names
from utopia_lib.model.container_files import hidden, written

_SHOWN_LINES = 6
_SHOWN_FOLDERS = 5


def seen(drafts: Sequence[Draft], result: Result) -> dict[str, conversion_seen.Seen]:
    """Return what the conversion may rely on."""
    started = {key: each for key, each in result.observed.items() if each.state != "not started"}
    return {key: _seen_of(each, is_fair=not _lack(drafts, key, result)) for key, each in started.items()}


def _lack(drafts: Sequence[Draft], key: str, result: Result) -> str:
    """Return what a service lacked in the trial, and would have on the platform."""
    own = [each for each in drafts if key in (each.key, *each.joined, release_key(each))]
    if missing := [used.key for each in own for used in each.named if used.key in result.skipped]:
        return f"{names.some(missing)} did not run"
    if not result.observed[key].outside:
        return ""
    failed = {name for name, each in result.observed.items() if each.state == "failed"} - {key}
    if ended := [used.key for each in own for used in each.named if used.key in failed]:  # its address is gone too
        return f"{names.some(ended)} has ended"
    return "its log names an outside address, which the trial blocks"


def _seen_of(observed: trial.Observed, *, is_fair: bool) -> conversion_seen.Seen:
    ports = dict.fromkeys(observed.ports, conversion_seen.UNKNOWN)
    # A web server that lacks its database may cut each connection.
    if observed.port in ports and (observed.is_http or (observed.is_http is False and is_fair)):
        ports[observed.port] = (
            conversion_seen.PAGE
            if observed.is_page
            else conversion_seen.HTTP
            if observed.is_http
            else conversion_seen.OTHER
        )
    return conversion_seen.Seen(
        # A program that gives up for lack of a server has not done its work.
        status=1 if observed.exit_status == 0 and not is_fair else observed.exit_status,
        ports=ports if observed.exit_status is None else {},
        memory=observed.peak,
        volumes=observed.volumes,
        paths={observed.port: observed.path} if observed.port and 200 <= observed.status < 300 else {},
        seconds=observed.seconds if observed.ports or observed.check else None,
        failing=observed.seconds if observed.check is False and is_fair and observed.exit_status is None else 0,
    )


def add_notes(drafts: Sequence[Draft], result: Result) -> None:
    """Add what concerns the files of each application."""
    for draft in drafts:
        for key in (key for key in (draft.key, *draft.joined) if key in result.observed):
            observed = result.observed[key]
            for text in observed.notes:
                if text not in observed.doubts:  # those are for a single container
                    draft.note(CHECK, "trial", text)
            has_failed = observed.check is False and not _lack(drafts, key, result)
            if has_failed and "command" in draft.settings.get("health", ()):
                advice = "a deployment waits for it, unlike Compose. Correct it, or remove it from `health`"
                draft.note(CHECK, "healthcheck", f"it never passed in the trial, and {advice}", is_danger=True)
            _note_files(draft, observed)


def _note_files(draft: Draft, observed: trial.Observed) -> None:
    data = mounts.folders(draft)
    paths = (written.File(each.path, only_at_start=True) for each in observed.written)
    kept, image = [*data, *trees.read_only(draft)], mounts.layout(draft)
    lasting = written.folders(paths, kept, image)
    kept += [each for folder in lasting for each in folder.files]
    unclear = written.unclear((each.spelled for each in observed.written), kept, image)
    for folder in [*lasting, *unclear][:_SHOWN_FOLDERS]:
        advice = folder.advice(data) if draft.settings.get("instances", 1) <= 1 else "use a database or a file service"
        advice = advice if folder in lasting else f"if they matter, {advice}"
        draft.note(
            CHECK, "data", f"each restart DELETES {folder.what}, which it wrote in the trial; {advice}", is_danger=True
        )
    if rest := [*lasting, *unclear][_SHOWN_FOLDERS:]:
        draft.note(CHECK, "data", written.left_out(rest), is_danger=True)


def lines(drafts: Sequence[Draft], result: Result) -> Iterator[str]:
    """Yield a line for each service, with the end of its log if it did not work."""
    yield "The trial on this machine, with empty data and without outside addresses:"
    width = max(map(len, [*result.observed, *result.skipped])) + 4
    problems = open_problems(drafts, result)
    for key, observed in result.observed.items():
        yield layout.fact(key, problems.get(key) or _summary(observed), indent=2, width=width)
        if key in problems:
            yield from _quoted(drafts[0], observed.lines)
    for key, (what, *more) in result.skipped.items():
        yield layout.fact(key, f"not tried: {what.removesuffix('; nothing was changed')}", indent=2, width=width)
        yield from _quoted(drafts[0], more)
    yield from result.notes
    if problems:
        yield f"It is open whether {names.some(problems)} will run on the platform. Check that before you deploy."
    if result.skipped:
        yield f"Ports, memory and lasting files of {names.some(result.skipped)} are guesses."


def open_problems(drafts: Sequence[Draft], result: Result) -> dict[str, str]:
    """Return what did not work, by service. An end or a port that has corrected a guess is no problem."""
    final = {each.key: each for each in drafts}
    found = {}
    for key, observed in result.observed.items():
        draft = final.get(key)
        runs_once = draft is None or draft.runs_once
        is_done = runs_once and observed.state == "finished"
        is_worker = not runs_once and observed.once and observed.exit_status is None
        has_moved = (
            draft and draft.settings.get("port") != observed.port and draft.settings.get("port") in observed.ports
        )
        if draft and observed.check is False and "command" not in draft.settings.get("health", ()):
            observed = replace(observed, check=None)  # noqa: PLW2901 - the check is left out
        if observed.second_status:
            found[key] = f"{observed.problem}. Each deployment runs it; {REPEATING}"
        elif observed.problem and not (is_done or is_worker or (has_moved and observed.state == "listens")):
            cause = f"{observed.cause}; {observed.remedy}" if observed.cause else _lack(drafts, key, result)
            found[key] = observed.problem + (cause and f"; {cause}")
    return found


def _summary(observed: trial.Observed) -> str:
    if observed.state == "finished":
        return "ends with status 0"
    protocol = {True: " (HTTP)", False: " (not HTTP)", None: ""}[observed.is_http]
    ports = [f"{each}{protocol if each == observed.port else ''}" for each in observed.ports]
    doing = f"listens on {names.some(ports)} after {observed.seconds:.0f} s" if ports else "runs without a port"
    return f"{doing}, uses {observed.peak} MiB" if observed.peak else doing


def _quoted(draft: Draft, log: Sequence[str]) -> Iterator[str]:
    return (f"    | {hidden.printable(draft.passwords.hidden(each), 300)}" for each in log[-_SHOWN_LINES:])
