"""A console that plans and stores releases of shop/cart. Its Marathon finishes each deployment at once."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

from services.console.platform.shared import Shared
from services.console.records import history, running, spec
from services.console.records.documents import LIVE, Job
from services.console.releases import draft, plan, requests
from services.console.releases.request import Request
from services.console.rules import way_back
from stand_ins.shop_console import Answers
from stand_ins.small_console import small_console

APP = "shop/cart"
PATH = f"/v2/apps/{APP}"
BASE = {"name": "cart", "team": "shop", "image": "example/cart:1", "port": 8080}


def file(**settings: Any) -> str:
    """Return utopia.yaml. None leaves a setting out."""
    return json.dumps({key: value for key, value in (BASE | settings).items() if value is not None})


def lines(document: dict[str, Any]) -> list[str]:
    """Return the lines of a plan."""
    return [f"{each['name']}: {each['text']}" for each in document["changes"]]


def _agent(name: str) -> dict[str, Any]:
    resources = [{"name": each, "scalar": {"value": 65536}} for each in ("cpus", "mem", "disk")]
    resources.append({"name": "ports", "ranges": {"range": [{"begin": 31000, "end": 32000}]}})
    known = {"id": name, "hostname": name, "active": True, "attributes": {"zone": "a"}}
    return {**known, "unreserved_resources_full": resources}


class Planning:
    """`answers`: those of Marathon, the router and Mesos. `job`: the last deployment."""

    def __init__(self, **settings: Any) -> None:
        self.answers: dict[str, Any] = {
            "/v2/apps": {"apps": []},
            "/v2/apps/shop/db": {"app": {"id": "/shop/db", "version": "0"}},
            f"/v2/secrets/{APP}": {"secrets": [{"name": "S", "revision": 1, "by": "dev1", "at": 0}]},
            f"/v2/secrets/{APP}/previews": {"secrets": []},
            "/api/services": {},
            "/api/problems": {"problems": []},
            "/master/slaves": {"slaves": [_agent(f"agent-{number}") for number in (1, 2, 3, 4)]},
        }
        service, made = Answers(self.answers), small_console(app_domains=("example.com",), **settings)
        self.console = replace(made, marathon=service, router=service, mesos=service, shared=Shared(0))
        self._versions = 0

    @property
    def live(self) -> Any:
        """Return Marathon's definition, or None."""
        return self.answers.get(PATH, {}).get("app")

    @property
    def host(self) -> str:
        """Return the only host that Marathon may use, or an empty text."""
        return next((each[2] for each in self.live["constraints"] if each[:2] == ["hostname", "IS"]), "")

    def put(self, definition: dict[str, Any]) -> str:
        """Change the application in Marathon, and return the version."""
        self._versions += 1
        version = f"{self._versions:06}"
        self.answers[f"{PATH}/versions/{version}"] = definition
        self.answers[PATH] = {"app": {**definition, "version": version}}
        return version

    def drop_versions(self) -> None:
        for path in [path for path in self.answers if "/versions/" in path]:
            del self.answers[path]

    async def plan(self, do: str, **request: Any) -> dict[str, Any]:
        return plan.document(self.console, await plan.make(self.console, APP, Request(do=do, **request)))

    async def deploy(self, result: str = LIVE, **settings: Any) -> dict[str, Any]:
        return await self.do("deploy", result, file=file(**settings))

    async def do(self, do: str, result: str = LIVE, **request: Any) -> dict[str, Any]:
        """Start a request, end its deployment with this result, and return its plan."""
        store, version = self.console.store, "reverted"
        document, _ = await requests.start(self.console, APP, Request(do=do, **request), "dev1")
        if job := await running.job_of(store, APP):
            if do == "remove":
                self.answers.pop(PATH, None)  # a failed first release has none
                self.drop_versions()
            elif result == LIVE:
                version = self.put(job.definition or {**self.live, "instances": job.instances})
            if result == LIVE:
                await self._change_workers(job, version)
            if job.makes_release:
                await history.change(store, APP, job.release, version=version, result=result)
            await running.finish(store, job)
            self.job = job
        return document

    async def _change_workers(self, job: Job, version: str) -> None:
        for name in job.dropped:
            del self.answers[f"{PATH}.{name}"]
        if job.makes_release:
            release = await history.read(self.console.store, APP, job.release)
            for name, each in spec.load(release.spec).workers().items():
                definition = draft.released(each.definition(), job.release, job)
                self.answers[f"{PATH}.{name}"] = {"app": {**definition, "version": version}}

    async def obstacles(self) -> dict[int, str]:
        return await way_back.obstacles(self.console, APP, await history.latest(self.console.store, APP))
