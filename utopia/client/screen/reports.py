"""Lay out the state of applications: status, why, releases and log lines. Pure: documents in, lines out."""

from __future__ import annotations

import time
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from utopia.client.screen import layout, verdict

Json = Mapping[str, Any]


def apps(documents: Sequence[Json]) -> list[str]:
    """Return a table for each team."""
    lines: list[str] = []
    for team in dict.fromkeys(app["team"] for app in documents):
        own = [app for app in documents if app["team"] == team]
        number = max(len(str(app["release"] or "-")) for app in own)
        rows: list[tuple[str, ...]] = [(team, "healthy", "release", "age", "")]
        rows += [(f"  {app['name']}", _health(app), _release(app, number), app["age"], _remark(app)) for app in own]
        if any("cpu_used" in app for app in own):
            cores = ["cpu", *(f"{app['cpu_used']:.1f}" if "cpu_used" in app else "-" for app in own)]
            rows = [(*row[:-1], used, row[-1]) for row, used in zip(rows, cores, strict=True)]
        lines += ["", *layout.table(rows)]
    reminders = [f"warning: {app['team']}/{app['name']}: {t}" for app in documents for t in app.get("reminders", ())]
    reminders += [f"warning: {app['team']}/{app['name']}: {text}" for app in documents for text in _late(app)]
    return lines[1:] + (["", *reminders] if reminders else [])


def last_known(document: Json, teams: Sequence[str] = ()) -> list[str]:
    """Return what the console knew before a source became slow. `teams`: show only these."""
    own = [app for app in document["apps"] if app["team"] in teams or not teams]
    rows = [
        (f"{app['team']}/{app['name']}", healthy(app), str(app["release"] or "-"), _former_remark(app)) for app in own
    ]
    table = layout.table([("application", "served", "release", ""), *rows])
    return [f"The present state is unknown. Last known, {document['age']} ago:", *table, ""] if rows else []


def _former_remark(app: Json) -> str:
    return str(app["problem"] or app.get("database", {}).get("text") or ("deploying" if app["deploying"] else ""))


def _late(app: Json) -> list[str]:
    return [
        f"No answer from {each['source']}. Last known, {each['age']} ago: {each['text']}."
        for each in app.get("late_sources", ())
    ]


def healthy(app: Json) -> str:
    """Return `5 of 6`. Each member of a pair stands for the whole database."""
    if app["healthy"] and (pair := app.get("database", {}).get("pair")):
        return f"{1 + pair['synchronous']} of 2 members"
    return f"{app['healthy']} of {app['instances']}"


def _health(app: Json) -> str:
    if (database := app.get("database")) and database["text"]:
        return f"no: {database['text']}" if database["cause"] else "unknown"
    return f"no: {app['failing']}" if app.get("failing") else "unknown" if _late(app) else healthy(app)


def _of_database(health: Json) -> str:
    return ": ".join(filter(None, ("not healthy" if health["cause"] else health["state"], health["text"])))


def _release(app: Json, width: int) -> str:
    return f"{app['release'] or '-':<{width}}   {_author(app)}"


def _author(app: Json) -> str:
    return ": ".join(filter(None, (app["by"], app["why"])))


def _remark(app: Json) -> str:
    if app["deploying"] and not app["problem"]:
        return "deploying"
    if app.get("canary") and not app["problem"]:
        return _canary(app["canary"])
    state = "deploying" if app["deploying"] else app.get("failure") or (app.get("canary") and _canary(app["canary"]))
    failure = f"{state}; " if state else ""
    return f"{failure}next: utopia why -a {app['team']}/{app['name']}" if app["problem"] else ""


def _canary(canary: Json) -> str:
    state = ", ".join(filter(None, (canary["verdict"], canary["stage"])))
    share = f" with {canary['share']}% of the requests" if canary["stage"] in ("comparing", "waiting") else ""
    return f"canary: release {canary['release']}{share}, {state}"


def one_app(environment: str, app: Json) -> list[str]:
    """Return an application with its metrics and instances."""
    name = f"{app['team']}/{app['name']}"
    state = f"{healthy(app)} {'running' if app.get('failing') or _late(app) else 'healthy'}"
    if remark := app.get("failing") or (app["healthy"] == app["instances"] and app["problem"]):
        state += f", {remark}"
    if (database := app.get("database")) and database["text"]:
        state = _of_database(database)
    title = layout.heading(name, environment, app.get("failure") or state)
    lines = [f"{title}      {app['url'] or app.get('address', '')}".rstrip()]
    if app["release"]:
        why = f": {app['why']}" if app["why"] else ""
        lines.append(f"release {app['release']} by {app['by']}, {app.get('release_age') or app['age']} ago{why}")
    lines += [f"{name}: {text}" for name, text in app.get("routing", {}).items()]
    lines += [
        f"database {each['app']} is {_of_database(each)}{' (deploying)' if each.get('deploying') else ''}"
        for each in app.get("databases", ())
    ]
    pairs = (each["pair"] for each in (app.get("database", {}), *app.get("databases", ())) if "pair" in each)
    lines += [f"members: {each['text']}" for each in pairs]
    if app["deploying"]:
        lines.append("deploying")
    if canary := app.get("canary"):
        lines += [_canary(canary), *(f"  {text}" for text in (canary["text"], f"testers: {canary['url']}") if text)]
    lines += [
        f"warning: {text}" for text in (*_late(app), *app.get("reminders", ()), *_late(app.get("files_at_risk", {})))
    ]
    if exposure := app.get("could_be_lost"):
        lines.append(f"could be lost: {exposure['text']}")
    if processes := app.get("processes"):
        table = [(each["name"], healthy(each), f"{each['memory']} MiB", each["problem"]) for each in processes]
        lines += ["", *layout.table([("process", "healthy", "memory", ""), *table])]
    for each in app.get("autoscaling", ()):
        lines += ["", f"autoscaling of {each['process']}", layout.fact("now", each["text"], indent=2)]
        lines += [layout.fact(f"{one['age']} ago", one["text"], indent=2) for one in each["decisions"][:3]]
        lines += [f"warning: {each['warning']}", *layout.steps("next: ", each["next"])] if each["warning"] else []
    if metrics := app.get("metrics"):
        lines += ["", "last 5 minutes", *(layout.fact(key, text, indent=2) for key, text in metrics.items())]
    if instances := app.get("instances_list"):
        rows: list[tuple[str, ...]] = [("instance", "host", "age", "state")]
        rows += [
            (f"{each['id']} {each.get('process', '')}".rstrip(), each["host"], each["age"], each["state"])
            for each in instances
        ]
        if app.get("failure"):
            numbers = ["release", *(str(each["release"] or "") for each in instances)]
            rows = [(row[0], number, *row[1:]) for row, number in zip(rows, numbers, strict=True)]
        lines += ["", *layout.table(rows)]
    return lines + verdict.of([app]).lines


def why(app: str, environment: str, document: Json) -> list[str]:
    """Return each problem with its facts and the next steps."""
    lines = [layout.heading(app, environment, document["title"])]
    for problem in (*document["problems"], *document.get("risks", ()), *document.get("notes", ())):
        lines += ["", problem["text"]]
        lines += [layout.fact(fact["name"], fact["text"], indent=2) for fact in problem["facts"]]
        lines += layout.indented(problem["lines"])
        if problem["next"]:
            lines += ["", *layout.steps("next: ", problem["next"])]
    return lines


def releases(documents: Sequence[Json]) -> list[str]:
    """Return a table of releases, the newest first. A repository that all images share is left out."""
    images = [_image(each["image"]) for each in documents]
    shared = len({repository for repository, _ in images}) == 1
    rows = [("release", "when", "by", "result", "image", "why")]
    rows += [
        (
            str(each["release"]),
            time.strftime("%d %b %H:%M", time.localtime(each["at"])),
            each["by"],
            _result(each),
            version if shared and version else f"{repository}:{version}".rstrip(":"),
            each["why"],
        )
        for each, (repository, version) in zip(documents, images, strict=True)
    ]
    return layout.table(rows)


def _result(release: Json) -> str:
    marks = ["current"] if release.get("current") else ["still serves"] if release.get("serving") else []
    if release.get("do") in ("move", "restore"):
        marks.append(f"{release['do']} of the data")
    elif release.get("copy_of"):
        marks.append(f"rollback to {release['copy_of']}")
    if canary := release.get("canary"):
        marks.append(f"canary: {canary['verdict'] or 'no verdict'}")
        marks += [f"promoted by {canary['promoted_by']}"] if canary["promoted_by"] else []
    secrets = [f"secret {name} {old} -> {new}" for name, (old, new) in release.get("secrets", {}).items()]
    marks += secrets if len(secrets) < 3 else [f"{len(secrets)} secrets"]
    is_past = release["result"] == "live" and release.get("current") is False and not release.get("serving")
    return str("was live" if is_past else release["result"] or "in progress") + (
        f" ({', '.join(marks)})" if marks else ""
    )


def _image(name: str) -> tuple[str, str]:
    """Return the repository and the version of an image. A digest is shortened."""
    name, _, digest = name.partition("@sha256:")
    before, _, tag = name.rpartition(":")
    if not before or "/" in tag:
        return name, digest[:12]
    return before, f"{tag}@{digest[:12]}" if digest else tag


def changes(documents: Iterable[Json]) -> list[str]:
    """Return the differences between two releases."""
    return [layout.fact(each["name"], each["text"]) for each in documents] or ["no difference"]


def log_line(document: Json) -> str:
    """Return a line of an instance. `*` marks the newest release."""
    name = document["instance"] + ("*" if document.get("newest") else "")
    process = f"[{document['process']}] " if document.get("process") else ""
    return f"{_time(document['at'])}  {name:<5}  {process}{document['text']}"


def log_event(document: Json) -> str:
    """Return what happened to an instance, or the line where one release ends and the next begins."""
    if "mark" in document:
        return f"-------- {_time(document['at'])}  {document['mark']} --------"
    return log_line({**document, "text": f"-- {document['event']} --"})


def _time(at: float | None) -> str:
    """Return the local time. Lines that come from the hosts have none."""
    return " " * 8 if at is None else layout.time_of_day(at)
