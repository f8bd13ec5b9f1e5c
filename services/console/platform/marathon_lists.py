"""Read lists from Marathon, once for all viewers of the same moment."""

from __future__ import annotations

from functools import partial
from typing import Any

from services.console.errors import AwayError
from services.console.platform import marathon
from services.console.platform.context import Console
from services.console.platform.marathon import App

Json = dict[str, Any]


async def apps(console: Console) -> list[Json]:
    """Return the documents of all applications, with the number of their instances. Raise AwayError."""
    embeds = [("embed", f"apps.{name}") for name in ("counts", "deployments", "lastTaskFailure")]
    return await _list(console, "/v2/apps", [*embeds, marathon.EXITS], "apps")


async def labelled(console: Console, label: str) -> list[App]:
    """Return the applications that have a label, with their instances. Raise AwayError."""
    query = [("label", label), ("embed", "apps.tasks"), ("embed", "apps.deployments")]
    return [marathon.parse(each) for each in await _list(console, "/v2/apps", query, "apps", label)]


async def queue(console: Console, app_id: str) -> Json | None:
    """Return an application's entry in the queue, or None if no instance waits. Raise AwayError."""
    entries = await _list(console, "/v2/queue", [], "queue")
    return next((entry for entry in entries if entry["app"]["id"] == app_id), None)


async def tasks(console: Console) -> list[Json]:
    """Return the tasks of all applications. Raise AwayError."""
    return await _list(console, "/v2/tasks", [], "tasks")


async def app(console: Console, app_id: str) -> App | None:
    """Return an application, or None if it does not exist. Raise AwayError."""
    return await console.shared.get(("app", app_id), lambda: marathon.read(console.marathon, app_id, patient=True))


async def framework(console: Console) -> str:
    """Return the ID under which Mesos knows Marathon. Raise AwayError."""
    answer = await console.shared.get("/v2/info", lambda: console.marathon.request("GET", "/v2/info"))
    if answer.status != 200 or not answer.document.get("frameworkId"):
        raise AwayError(console.marathon.name, "it is not connected to Mesos")
    return str(answer.document["frameworkId"])


async def _list(console: Console, path: str, query: list[tuple[str, str]], name: str, part: str = "") -> list[Json]:
    ask = partial(console.marathon.request, "GET", path, query=query, patient=True)
    answer = await console.shared.get(path + part, ask)
    if answer.status != 200:
        raise AwayError(console.marathon.name, f"it answered with status {answer.status}")
    return list(answer.document[name])
