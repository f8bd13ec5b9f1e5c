"""Send the requests that the original Marathon answered, in their order, and compare the answers.

An `unrecorded` request is not compared. It creates or removes what a later answer depends on: the recording does not
have all requests, and Marathon rejected some that are valid here.
"""

from __future__ import annotations

import base64
import http.client
import json
from typing import Any

from harness.waiting import eventually
from reference_marathon.comparison import FOLDER, differences, load, missing_metrics, refused, whole

Json = Any
SETTLED_SECONDS = 60.0
NOWHERE = ["hostname", "IS", "nowhere"]  # a constraint that no agent fulfils


def requests() -> list[Json]:
    """Return the recorded requests in their order."""
    return [request for request in _all_requests() if "unrecorded" not in request]


def _all_requests() -> list[Json]:
    return [request for path in sorted(FOLDER.glob("[0-9]-*.yaml")) for request in load(path.name)]


def known_differences() -> dict[str, str]:
    """Return the requests that get another answer than Marathon's, with the reason."""
    return {name: group["reason"] for group in load("differences.yaml") for name in group["requests"]}


class Replay:
    """One run against one scheduler without other applications."""

    def __init__(self, address: str, login: tuple[str, str]) -> None:
        self._address = address
        self._login = "Basic " + base64.b64encode(":".join(login).encode()).decode()
        self._connection = http.client.HTTPConnection(address, timeout=20)
        self._kept: dict[str, str] = {}
        self._changed = False  # since all applications had their tasks

    def run(self) -> dict[str, list[str]]:
        """Return the differences of all answers that are not Marathon's, by the name of the request."""
        found = {}
        for request in _all_requests():
            if self._changed and not request.get("now"):
                eventually(lambda: not self._moving(), SETTLED_SECONDS, lambda: f"still moving: {self._moving()}")
                self._changed = False
            if "unrecorded" in request:
                self._prepare(*request["unrecorded"].split(" ", 1))
                continue
            if failing := request.get("after_failure_of"):
                eventually(lambda app_id=failing: self._has_failed(app_id), SETTLED_SECONDS, f"{failing} did not fail")
            if texts := self._differences(request):
                found[request["name"]] = texts
        return found

    def _differences(self, request: Json) -> list[str]:
        method, path = request["send"].split(" ", 1)
        body = self._filled(request.get("body", request.get("text")))
        data = body.encode() if isinstance(body, str) else None if body is None else json.dumps(body).encode()
        headers = {"Accept": "application/json"} | ({"Content-Type": "application/json"} if data is not None else {})
        headers |= {"Authorization": self._login} if request.get("login", True) else {}
        headers = {key: value for key, value in {**headers, **request.get("headers", {})}.items() if value is not None}
        status, found = self._ask(method, self._filled(path), data, headers)
        if status != request["status"]:
            return [f"status {status} instead of {request['status']}: {str(found)[:200]}"]
        for name, place in request.get("keep", {}).items():
            try:
                self._kept[name] = _at(found, place)
            except LookupError:
                return [f"{place} is missing: {found}"]
        if "metrics" in request:
            return missing_metrics(request["metrics"], found)
        if status >= 400:
            return refused(request, found) if {"invalid", "broken", "error"} & request.keys() else []
        return differences(whole(request["answer"], body), found) if "answer" in request else []

    def _prepare(self, method: str, path: str) -> None:
        status, found = self._ask(method, path, None if method == "DELETE" else b"{}")
        assert status < 400, f"{method} {path}: {status} {found}"

    def _ask(self, method: str, path: str, data: bytes | None = None, headers: Json = None) -> tuple[int, Json]:
        self._connection.request(method, path, data, {"Authorization": self._login} if headers is None else headers)
        response = self._connection.getresponse()
        self._changed |= response.status < 400 and method not in {"GET", "HEAD", "OPTIONS"}
        text = response.read().decode()
        is_json = response.headers.get_content_type() == "application/json"
        return response.status, json.loads(text) if text and is_json else text

    def _filled(self, value: Json) -> Json:
        """Put values of earlier answers in the place of `<task>`, `<version>` and `<deployment>`."""
        if isinstance(value, dict):
            return {key: self._filled(item) for key, item in value.items()}
        if isinstance(value, list):
            return [self._filled(item) for item in value]
        if isinstance(value, str):
            for name, kept in self._kept.items():
                value = value.replace(f"<{name}>", kept)
        return value

    def _has_failed(self, app_id: str) -> bool:
        """Return whether a task has failed and another one waits in the queue, which happens a moment later."""
        app = self._ask("GET", f"/v2/apps{app_id}?embed=app.lastTaskFailure")[1]["app"]
        queue = self._ask("GET", "/v2/queue")[1]["queue"]
        return "lastTaskFailure" in app and app_id in [item["app"]["id"] for item in queue]

    def _moving(self) -> Json:
        """Return running deployments and applications without all their tasks, except those that can never start."""
        apps = self._ask("GET", "/v2/apps?embed=apps.tasks")[1]["apps"]
        stuck = {app["id"] for app in apps if NOWHERE in app.get("constraints", ())}
        running = [each for each in self._ask("GET", "/v2/deployments")[1] if not stuck & set(each["affectedApps"])]
        return running or [app for app in apps if app["id"] not in stuck and not _runs(app)]


def _at(document: Json, place: str) -> str:
    for step in place.split("."):
        document = document[int(step)] if isinstance(document, list) else document[step]
    return str(document)


def _runs(app: Json) -> bool:
    """Return whether all wanted tasks run, no others are left, and the result of each health check is known."""
    checked = app["tasksHealthy"] + app["tasksUnhealthy"] if app.get("healthChecks") else app["tasksRunning"]
    return bool(len(app["tasks"]) == app["instances"] == app["tasksRunning"] == checked)
