"""Check that a plan still holds, send its change, and watch it until it is live or has failed."""

from __future__ import annotations

from services.console.errors import Exit
from services.console.explain.routing import OTHER_ROUTES
from services.console.explain.visit import faults, texts
from services.console.platform.marathon import App, RejectedError
from services.console.platform.router import RouteError
from services.console.records import documents, steps
from services.console.records.addresses import tcp_address
from services.console.records.failures import LISTEN
from services.console.records.progress import Failed
from services.console.releases import ends
from services.console.rollout import effects, questions
from services.console.rollout.decide import alone, canary, ending, parts, removal, routing, stalled
from services.console.rollout.decide.turn import Turn

PROBES = 3  # of 10 s each through the edges, before a healthy release counts as unreachable


def start(turn: Turn) -> None:
    """Go on only if the application is as the plan saw it."""
    job, app = turn.job, turn.main.app
    if turn.is_stopped:
        ending.end(turn, documents.STOPPED, ends.stopped(job))
    elif turn.main.version != job.base:
        ending.refuse(turn, f"{job.app} was changed in the meantime", "", "run the command again")
    elif awaited := alone.awaited(turn):
        if turn.waited("pair") > alone.SECONDS:
            ending.refuse(turn, f"the standby of {job.app} did not leave in time", awaited, f"utopia why -a {job.app}")
    elif job.canary:
        _check_page(turn)
        canary.enter(turn)
    elif job.pauses is not None and job.instances == job.instances_before:  # it only pauses or resumes autoscaling
        ending.end(turn, documents.LIVE, ends.live(job, turn.now - job.at))
    elif app and _scales_blindly(turn, app):
        what = f"{job.app} cannot be scaled while instances from before an unfinished deployment run"
        cause = "the original Marathon would not replace them, and may stop the healthy ones"
        back_to = f"`utopia rollback {job.last_good}`, " if job.last_good else ""
        ending.refuse(turn, what, cause, f"first run {back_to}`utopia deploy` or `utopia restart`")
    else:
        _check_page(turn)
        turn.go(steps.SENDING)
        turn.again = True


def _check_page(turn: Turn) -> None:
    """Store whether the address works before the change. Only then can the watch blame the release for a 5xx."""
    job, app = turn.job, turn.main.app
    if job.makes_release and job.watch and job.url and app and app.instances:
        status = turn.get(questions.StartPage(job.url, parts.settings(turn, app)))
        turn.store(page_worked=status is not None and status < 400)


def _scales_blindly(turn: Turn, app: App) -> bool:
    if not (turn.snapshot.is_original and turn.job.kind.scales and turn.job.instances):
        return False
    return any(each.running and each.version < app.config_version for each in app.instances)


def send(turn: Turn) -> None:
    """Send the main process. Until the scheduler accepts that, nothing has changed."""
    job = turn.job
    if parts.recognize(turn, turn.main):
        turn.go(steps.WATCHING)
    elif turn.is_stopped and not turn.snapshot.is_original:  # the original may still get an earlier request
        _stop(turn)
    elif not (job.canary and canary.follows_scaling(turn)):
        try:
            if job.makes_release and job.routes is not None:  # both: the old instances serve until the new ones do
                routing.lead(turn, job.routes, job.routes_before)
            if parts.send(turn, turn.main):
                turn.go(steps.WATCHING)
        except RejectedError as error:
            _rejected(turn, error)
        except RouteError as error:
            routing.restore(turn)  # it may have accepted them in an earlier turn
            ending.refuse(turn, "the router rejects the routes of this release", str(error), routing.advice(turn))


def _rejected(turn: Turn, error: RejectedError) -> None:
    routing.restore(turn)
    if error.deployments:
        what = "a deployment that was started outside `utopia` is in progress"
        ending.refuse(turn, what, f"Marathon's deployment {error.deployments[0]}", status=Exit.IN_PROGRESS)
    else:
        ending.refuse(turn, "Marathon rejects this release", "; ".join([error.message, *error.details]))


def watch(turn: Turn) -> None:
    """Send the workers, and follow all processes."""
    job, app, processes = turn.job, turn.main.app, turn.parts(*parts.PROCESSES)
    for part in () if job.kind.removes else processes:  # first, so that a rollback knows all that was sent
        parts.recognize(turn, part)
    if turn.is_stopped:
        _stop(turn)
    elif job.kind.removes:
        removal.watch(turn)
    elif app is None or app.version != turn.journal.version:
        reason = f"{job.app} was {'changed' if app else 'removed'} outside `utopia` during the deployment"
        ending.end(turn, documents.FAILED, ends.not_rolled_back(job, "", "", reason))
    else:
        looks = [parts.advance(turn, part) for part in processes]
        if turn.journal.final or all(each.live for each in looks):
            _complete(turn, app)
        elif failed := next((each.failed for each in looks if each.failed), None):
            _fail(turn, failed)
        else:
            stalled.free(turn)


def _complete(turn: Turn, app: App) -> None:
    """End a change that is complete in the scheduler. The canary goes first: it could answer the probe of the edges."""
    job, settings = turn.job, parts.settings(turn, app)
    # The routes come before the removal of workers, because a rollback is possible only until then.
    is_sound = parts.retire_canary(turn) and (turn.journal.final or (_is_reached(turn, app) and _is_routed(turn)))
    if not (is_sound and parts.drop(turn) and _is_routed(turn)):
        return
    if job.kind.reads_file:
        turn.say(*turn.get(questions.Certificates()))
    requests = turn.get(questions.Traffic()) if turn.main.had_instances and not job.process else ""
    end = ends.live(job, turn.now - job.at, requests, tcp_address(settings), jobs=bool(settings.jobs))
    if visit := _visit(turn, app):  # before the watch, which must not count these requests
        turn.say(*texts.events(visit))
        end = texts.with_fault(end, visit) | {"visit": visit}
    if job.watch and (announcement := turn.get(effects.BeginWatch(app, is_suspect=_is_suspect(turn, visit)))):
        end["watch"] = announcement
    ending.end(turn, documents.LIVE, end)


def _is_routed(turn: Turn) -> bool:
    """Leave only the new host names, and return whether the router accepts that. Otherwise, the change has failed."""
    job = turn.job
    try:
        if job.routes is not None:
            turn.do(effects.Route(job.routes))
    except RouteError as error:
        failed = Failed("the router rejects a route", str(error), routing.advice(turn))
        if turn.journal.final:
            end = ends.not_rolled_back(job, failed.cause, "", f"{failed.text}, and former processes are removed")
            ending.end(turn, documents.FAILED, end | {"error": end["error"] | {"next": [failed.advice]}})
        else:
            _fail(turn, failed, is_complete=True)
        return False
    return True


def _is_suspect(turn: Turn, visit: documents.Json | None) -> bool:
    """Return whether the address answers 5xx, and has worked before or is new. An API needs no working `GET /`."""
    if not (visit and (turn.journal.page_worked or not turn.job.base)):
        return False
    has_fault = any(each["kind"] == faults.STATUS for each in visit["faults"])  # the maintenance page is none
    return has_fault and (visit["pages"][0]["status"] or 0) >= 500


def _visit(turn: Turn, app: App) -> documents.Json | None:
    """Return what a browser gets from new instances."""
    job, settings = turn.job, parts.settings(turn, app)
    if job.process or not app.wanted or not (job.url if job.makes_release else job.kind.restarts):
        return None
    probe = turn.get(questions.Edges(settings)) if job.url and not turn.journal.final else None
    if probe and not probe.serving:  # an event says so
        return None
    return turn.get(questions.Visit(settings, tuple(probe.failing if probe else ())))


def _is_reached(turn: Turn, app: App) -> bool:
    """Return whether a request through the edges confirms the release, as far as that can be known."""
    job, settings = turn.job, parts.settings(turn, app)
    if not (job.url and app.wanted) or (found := turn.get(questions.Edges(settings))) is None:
        return True
    if found.failing and not found.serving:
        if turn.count("probes") >= PROBES:
            cause = next(iter(found.failing.values()))
            _fail(turn, Failed("no edge reaches it", cause, LISTEN, app.instances[0].id), is_complete=True)
        return False
    if job.routes is not None and (refused := turn.get(questions.RefusedRoutes(app, settings))):
        _fail(turn, Failed("the edge refuses a route", "; ".join(refused.values()), OTHER_ROUTES), is_complete=True)
        return False
    turn.say(*(f"{text}; other edges serve it, so inform an operator" for text in found.failing.values()))
    if not found.serving:
        turn.say(f"no edge answers the console, so {job.url} is not checked")
    return True


def _stop(turn: Turn) -> None:
    turn.say(f"stopped by {turn.job.stopped_by}, rolling back")
    turn.go(steps.REVERTING)


def _fail(turn: Turn, failed: Failed, *, is_complete: bool = False) -> None:
    job = turn.job
    failure = {"cause": failed.cause, "advice": failed.advice, "instance": failed.instance}
    turn.store(failure={**failure, "replaced": is_complete and job.makes_release})
    if job.rolls_back:
        turn.say(f"{failed.text}, rolling back")
        turn.go(steps.REVERTING)
        return
    turn.say(failed.text)
    active = (each for part in turn.parts(*parts.PROCESSES) if part.app for each in part.app.deployments)
    end = ends.not_rolled_back(job, failed.cause, failed.advice, "you asked for that")
    ending.end(turn, documents.FAILED, end, next(active, turn.journal.deployment))
