"""Show how the applications of a set change, and report what runs afterwards."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NoReturn

from utopia.cli.deploy.deployment import Deployment
from utopia.cli.sets import watch as set_watch
from utopia.cli.sets.reading import Member
from utopia.client.screen import layout, reports
from utopia.client.screen.output import Screen
from utopia_lib.base.errors import Exit, UtopiaError
from utopia_lib.console.client import app_path

Json = dict[str, Any]

_STOPPED: dict[int, str] = {Exit.CONTINUES: "continues", Exit.INTERRUPTED: "interrupted", Exit.UNREACHABLE: "unknown"}
_OPEN = ("not started", "running", "watched")


@dataclass(frozen=True, slots=True)
class Step:
    """The change of one member, and the plan that was shown for it."""

    member: Member
    deployment: Deployment
    request: Json
    plan: Json


def check_free(deployment: Deployment, plan: Json) -> None:
    """Raise UtopiaError if another deployment would stop the set half way."""
    if (running := plan["running"]) and not deployment.wait:
        raise UtopiaError(
            f"{running['by']} is deploying release {running['release']} of {plan['app']}; nothing was changed",
            Exit.IN_PROGRESS,
            next_steps=["try again later, or wait with `--wait 10m`"],
            more={"running": running},
        )


def run(screen: Screen, steps: Sequence[Step]) -> int:
    """Send the steps, and show them in their order. Raise UtopiaError after a failure, or for a later problem."""
    watch = set_watch.submit([(step.deployment, step.request, step.plan) for step in steps])
    failures: list[tuple[Step, int]] = []
    for number, step in enumerate(steps, 1):
        app = step.deployment.app
        if watch.is_left_out(app) or (failures and watch.result(app) in ("not started", "unknown")):
            continue
        screen.gap()
        screen.line(f"[{number}/{len(steps)}] {app}")
        if status := _status(screen, step, watch):
            failures.append((step, status))
            if watch.goes_on or status in (Exit.INTERRUPTED, Exit.UNREACHABLE):
                break
    results = {step.deployment.app: watch.result(step.deployment.app) for step in steps}
    if failures:
        _fail(screen, steps, watch, results, failures)
    if sick := [row["app"] for row in _report(screen, steps, results) if row["problem"]]:
        what = f"the set is deployed, but there is a problem with {', '.join(sick)}"
        raise UtopiaError(what, Exit.PROBLEM, next_steps=[f"utopia why -a {app}" for app in sick])
    return Exit.OK


def _fail(
    screen: Screen,
    steps: Sequence[Step],
    watch: set_watch.Watch,
    results: Mapping[str, str],
    failures: Sequence[tuple[Step, int]],
) -> NoReturn:
    """Report all members, and raise the error for the one whose status the set has."""
    step, status = failures[-1]
    if watch.goes_on:  # the last known state is old
        unseen = "unknown" if status == Exit.UNREACHABLE else "continues"
        results = {app: unseen if each in _OPEN else each for app, each in results.items()}
    elif status != Exit.INTERRUPTED:
        step, status = next((each for each in failures if each[1] == watch.state["end"]["status"]), failures[0])
    failed = {each.deployment.app: _STOPPED.get(own, "failed") for each, own in failures}
    _report(screen, steps, {**results, **failed}, is_away="unknown" in failed.values())
    app = step.deployment.app
    if status in _STOPPED and watch.goes_on:
        what = f"you no longer watch the set at {app}; the platform continues it"
        raise UtopiaError(what, status, next_steps=watch.next_steps)
    paused = [each.deployment for each, own in failures if each.deployment.paused and own == Exit.CONTINUES]
    first = [f"utopia promote {each.paused} -a {each.app}" for each in paused]
    again = "the same command continues there; it skips what is done"
    command = "preview" if step.request.get("preview") else f"{step.request['do']} --all"
    raise UtopiaError(f"`{command}` has stopped at {app}", status, next_steps=[*first, again])


def _status(screen: Screen, step: Step, watch: set_watch.Watch) -> int:
    with screen.about(step.member.path, step.deployment.app):
        try:
            status = watch.show(step.deployment, step.plan)
        except UtopiaError as error:
            screen.error(error)
            return error.status
        except KeyboardInterrupt:
            return Exit.INTERRUPTED
    # Later members may need the new release, so a canary that waits stops the set.
    return status or (Exit.CONTINUES if step.deployment.paused else Exit.OK)


def _report(screen: Screen, steps: Sequence[Step], results: Mapping[str, str], *, is_away: bool = False) -> list[Json]:
    """Show and return each member's state as the platform has it: an early one may have failed since its step."""
    rows = []
    for step in steps:
        app = step.deployment.app
        row: Json = {"app": app, "file": step.member.path, "result": results[app]}
        row |= {"release": None, "problem": "", "state": "does not run"}
        if row["result"] != "removed":
            row |= {"state": "unknown"} if is_away else _state(step.deployment)
        is_away = is_away or row["state"] == "unknown"  # each further request would wait as long
        rows.append(row)
    screen.json({"results": rows})
    screen.gap()
    screen.lines(layout.table([("", "result", "now"), *((row["app"], row["result"], row["state"]) for row in rows)]))
    return rows


def _state(deployment: Deployment) -> Json:
    try:
        found = deployment.console.get(app_path(deployment.app))
    except UtopiaError as error:
        if error.status == Exit.INVALID:  # it does not exist
            return {}
        deployment.screen.warn(f"cannot read the state of {deployment.app}: {error.what}")
        return {"state": "unknown"}
    facts = [f"release {found['release']}" if found["release"] else "no release", f"{reports.healthy(found)} healthy"]
    facts += ["deploying" if found["deploying"] else "", found["problem"]]
    problem = "" if found.get("only_jobs_failed") else found["problem"]  # no deployment repairs a past run
    return {"release": found["release"], "problem": problem, "state": ", ".join(filter(None, facts))}
