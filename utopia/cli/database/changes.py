"""Upgrade and remove a database. Both are ordinary deployments."""

from __future__ import annotations

import argparse
from dataclasses import replace
from typing import Any
from urllib.parse import quote

from utopia.cli.database import image
from utopia.cli.deploy.deployment import Deployment
from utopia.client.screen import layout
from utopia.client.screen.output import Screen
from utopia_lib.base.errors import DeclinedError, Exit, UsageError, UtopiaError
from utopia_lib.console.client import Console, app_path
from utopia_lib.model.databases import pair, server, tags
from utopia_lib.model.definition import storing
from utopia_lib.model.definition.databases import ENGINES, PASSWORD

Json = dict[str, Any]


def upgrade(args: argparse.Namespace, screen: Screen, console: Console, row: Json) -> int:
    """Deploy another image. Its start converts a copy of the data, so the platform finishes or undoes the upgrade."""
    old = storing.record(server.Server, row)
    versions = [each for each in ENGINES[old.engine].versions if not replace(old, version=each).is_older(old)]
    if old.version not in versions:
        raise UsageError(f"this `utopia` does not know {old.title}", "install the one that the console offers")
    if args.to not in ("", *versions):
        raise UsageError(f"{old.id} runs {old.title}; --to can be {' or '.join(versions)}")
    new = replace(old, version=args.to or versions[-1])
    # An image that can read the backups of the former version keeps that ability.
    tag = tags.of(new, old.version if new != old else tags.former(row["image"]))
    shared = f"{console.about()['registry']['pull']}/{server.repository(server.SHARED, new.engine)}:{tag}"
    request = {"do": "deploy", "file": new.file(args.patience), "image": shared, "why": f"upgrade to {new.title}"}
    request["image"] = image.for_upgrade(screen, console, new, tag, request)
    deployment = Deployment(screen=screen, console=console, app=old.id, wait=args.wait)
    with screen.about(screen.file, old.id):
        status = deployment.run(request, agree=lambda _: args.yes or screen.confirm(f"Stop {old.id} for the upgrade?"))
    if status == Exit.OK and new != old:
        steps = [f"utopia exec -a {old.id} -- database list    shows the old data; `database delete` frees its space"]
        screen.lines(layout.steps("next: ", [f"if utopia.yaml has `version: {old.version}`, change it", *steps]))
    return status


def remove(args: argparse.Namespace, screen: Screen, console: Console, row: Json) -> int:
    """Remove the application, its password and all its folders. The same command continues after an interruption."""
    app = row["app"]
    if row["users"]:
        what = f"{app} is used by {', '.join(row['users'])}; nothing was deleted"
        raise UtopiaError(what, Exit.INVALID, next_steps=["remove it from `databases` in utopia.yaml, and deploy"])
    found = console.get(app_path(app, "data"))
    if silent := [each["reason"] for each in found["unanswered"] if each["host"] == row["host"]]:
        what = f"{row['host']} has the data of {app}, and does not answer; nothing was deleted"
        raise UtopiaError(what, Exit.UNREACHABLE, cause=silent[0], next_steps=["try again when the host answers"])
    environment = console.environment.name or console.environment.url
    if not (args.yes or screen.confirm_name(f"Delete this database and its data on {environment} for good?", app)):
        raise DeclinedError
    deployment = Deployment(screen=screen, console=console, app=app)
    with screen.about(screen.file, app):
        if row["state"] != "removed" and (status := deployment.start({"do": "remove"})):
            return status
    stored = {each["name"] for each in console.get(app_path(app, "secrets"))["secrets"]}
    twin = pair.partner(app)  # the console has deleted its folder, unless that may have more than a copy
    kept = console.get(app_path(twin, "data")) if pair.STORE_PASSWORD in stored else {"folders": []}
    if names := sorted(stored & {PASSWORD, pair.STORE_PASSWORD}):
        console.request("PATCH", app_path(app, "secrets"), {"unset": names})
    rest = ""
    # The database is listed until its current folder is gone, so that one goes last.
    for each in (*found["former"], *sorted(found["folders"], key=lambda each: each["host"] == row["host"])):
        former = f"/{each['name']}" if "name" in each else ""
        if not console.delete(f"{app_path(app, 'data')}/{quote(each['host'], safe='')}{former}").get("finished"):
            rest = " A host is still freeing its disk space."
    for each in found["unanswered"]:
        screen.warn(f"{each['host']} does not answer, and may have an older copy; see `utopia data list -a {app}`")
    for each in kept["folders"]:
        step = f"utopia data remove -a {twin} --host {each['host']}"
        screen.warn(f"the standby's folder stays on {each['host']}, and may have other rows. To delete it: {step}")
    screen.json({"app": app, "deleted": True})
    screen.line(f"Deleted {app} and its data. Its backups are not deleted.{rest}")
    screen.lines(layout.steps("next: ", [f"utopia data backups -a {app}    lists them until they expire"]))
    return Exit.OK
