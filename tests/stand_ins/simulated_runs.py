"""Runs and sandboxes in memory, for tests of the console."""

from __future__ import annotations

import base64
import re
from dataclasses import replace
from typing import Any

from services.console.errors import AwayError
from services.console.platform.context import Console
from services.console.platform.service import Answer, Service
from services.console.platform.shared import Shared
from stand_ins.simulated_log_index import SimulatedLogIndex
from stand_ins.small_console import small_console

Json = dict[str, Any]
_FILE = re.compile(r"/frameworks/[^/]+/executors/([^/]+)/runs/latest/(stdout|stderr)")


class Sandboxes(Service):
    """Mesos with one agent. `files`: (task, stream) -> content. `away`: the agent does not answer."""

    def __init__(self) -> None:
        super().__init__("Mesos", ())
        self.files: dict[tuple[str, str], bytes] = {}
        self.away = False

    def write(self, task: str, stdout: bytes = b"", stderr: bytes = b"") -> None:
        """Add output of a task."""
        for stream, data in (("stdout", stdout), ("stderr", stderr)):
            self.files[task, stream] = self.files.get((task, stream), b"") + data

    def read_file(self, call: Json) -> Answer:
        """Answer the call READ_FILE of the agent's API."""
        wanted = call["read_file"]
        path = _FILE.fullmatch(wanted["path"])
        assert path, call
        content = self.files.get((path[1], path[2]))
        if content is None:
            return Answer(404, "")
        data = content[wanted["offset"] :][: min(wanted["length"], 65536)]
        return Answer(200, {"read_file": {"data": base64.b64encode(data).decode(), "size": len(content)}})

    async def request(self, method: str, path: str, body: Any = None, **_: Any) -> Answer:
        if path == "/master/slaves":
            return Answer(200, {"slaves": [{"id": "A1", "hostname": "agent-01", "pid": "slave(1)@agent-01:5051"}]})
        assert (method, path, body["type"]) == ("POST", "/api/v1", "READ_FILE")
        if self.away:
            raise AwayError(self.name, "no connection")
        return self.read_file(body)


class Scheduler(Service):
    """The scheduler with one application, shop/cart. A test moves its `runs` on. `changes` has PUT and DELETE."""

    def __init__(self) -> None:
        super().__init__("Marathon", ())
        self.app: Json | None = {"id": "/shop/cart", "version": "1", "instances": 0, "labels": {}}
        self.runs: dict[str, Json] = {}
        self.jobs: list[Json] = []
        self.changes: list[tuple[str, str, Any]] = []
        self.refusal: Answer | None = None

    def add(self, run_id: str, **fields: Any) -> Json:
        """Add a run that waits."""
        self.runs[run_id] = {
            **{"id": run_id, "app": "/shop/cart", "kind": "manual", "job": "", "by": "dev1", "args": ["migrate"]},
            **{"image": "example/cart:1", "release": "1", "cpus": 0.1, "mem": 256, "due": 100.0, "attempts": []},
            **{"state": "waiting", "exitStatus": None, "message": "", "started": None, "ended": None},
            **fields,
        }
        return self.runs[run_id]

    def launch(self, run_id: str) -> str:
        """Start an attempt, and return its task."""
        run = self.runs[run_id]
        task = f"shop_cart.run-{run_id}-{len(run['attempts'])}"
        course = {"state": "running", "exitStatus": None, "message": "", "started": 101.0, "ended": None}
        run.update(course, attempts=[*run["attempts"], {"task": task, "agent": "A1", "host": "agent-01", **course}])
        return task

    def end(self, run_id: str, state: str = "succeeded", status: int | None = 0, message: str = "") -> None:
        """End a run and its last attempt."""
        message = message or (f"Container exited with status {status}" if status else "")
        for each in (self.runs[run_id], *self.runs[run_id]["attempts"][-1:]):
            each.update(state=state, exitStatus=status, message=message, ended=104.0)

    async def request(self, method: str, path: str, body: Any = None, **_: Any) -> Answer:
        known = {
            "/v2/info": {"frameworkId": "F"},
            "/v2/queue": {"queue": []},
            "/v2/apps": {"apps": [self.app]},
            "/v2/apps/shop/cart": self.app and {"app": self.app},
            "/v2/runs": {"runs": list(reversed(self.runs.values()))},
            "/v2/runs/shop/cart": {"runs": list(reversed(self.runs.values())), "jobs": self.jobs},
        }
        run_id = path.removeprefix("/v2/runs/shop/cart/")
        if method != "GET":
            self.changes.append((method, run_id, body))
        if method == "PUT" and self.refusal:
            return self.refusal
        if method == "PUT" and run_id not in self.runs:
            self.add(run_id, **{key: body[key] for key in ("kind", "job", "by", "args") if key in body})
        found = known.get(path) or self.runs.get(run_id)
        return Answer(200, found) if found else Answer(404, {"message": "not found"})


class Platform:
    """A console with these three services."""

    def __init__(self, **settings: Any) -> None:
        self.scheduler, self.sandboxes, self.index = Scheduler(), Sandboxes(), SimulatedLogIndex()
        services = {"marathon": self.scheduler, "mesos": self.sandboxes, "index": self.index}
        self.console: Console = replace(small_console(**settings), shared=Shared(0), **services)
