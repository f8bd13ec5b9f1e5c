"""A platform with many applications, instances and hosts, as the services behind the console describe it."""

from __future__ import annotations

import re
import time
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

import orjson

from services.console.logs.audit_trail import PAGE
from services.console.logs.lines import moment
from services.console.platform.context import Console
from services.console.platform.service import Answer
from services.console.records import journals
from services.console.records.documents import Job, Journal
from services.console.releases import ends
from stand_ins.shop_console import CART, MARATHON, NOW, PROMETHEUS, SICK, TASK, V1, V2, Answers, console, past
from stand_ins.small_console import Tree

APP = "shop/cart"
ILL = 20  # applications with an unhealthy instance


class Decoded(Answers):
    """Fixed answers that are decoded for each request, as those of a real service are."""

    def __init__(self, documents: Mapping[str, Any]) -> None:
        super().__init__(documents)
        self._texts = {path: orjson.dumps(document) for path, document in documents.items()}

    async def request(self, method: str, path: str, body: Any = None, **more: Any) -> Answer:
        answer = await super().request(method, path, body, **more)
        return answer if answer.status != 200 else Answer(200, orjson.loads(self._texts[path]))


def host(number: int) -> str:
    """Return the name of a host."""
    return f"agent-{number:04}"


def index(apps: Iterable[str]) -> Answers:
    """Return a log index with requests to these applications. Each search finds the same lines."""
    line = orjson.dumps({"audit": "deploy", "who": "dev1", "app": APP, "release": 2, "result": "live"}).decode()
    at, source = moment(time.time()), {"message": line, "task": TASK.format("5d3e"), "version": V2}
    hits = [{"_id": str(number), "_source": source, "sort": [at]} for number in range(PAGE)]
    failed = {"doc_count": 1}
    buckets = [{"key": f"/{app}", "doc_count": 100, "failed": failed} for app in apps]
    found = {"hits": {"total": {"value": PAGE}, "hits": hits}}
    counts = {"apps": {"buckets": buckets}, "failed": failed, "rejected": failed, "total": {"doc_count": PAGE}}
    return Decoded({"/applogs-*/_search": {**found, "aggregations": counts}})


def router(apps: Iterable[str]) -> Answers:
    """Return a router with a host name for each application."""
    routes = {f"/{app}": {"routes": [f"{app.replace('/', '.')}.example.com"], "backends": {}} for app in apps}
    return Decoded({"/api/routes": routes, "/api/problems": {"problems": []}})


class Metrics(Decoded):
    """Prometheus without an alert. It has a value for each step, for each application that a query names."""

    async def request(self, method: str, path: str, body: Any = None, **more: Any) -> Answer:
        answer = await super().request(method, path, body, **more)
        if path != "/api/v1/query_range":
            return answer
        question = more["query"]
        apps = re.findall(r"/([\w.-]+/[\w.-]+)", question["query"].replace("\\", ""))
        steps = (int(question["end"]) - int(question["start"])) // int(question["step"]) + 1
        return Answer(200, orjson.loads(orjson.dumps(past(*apps, points=steps))))


def metrics() -> Answers:
    """Return Prometheus."""
    return Metrics({"/api/v1/query": PROMETHEUS, "/api/v1/alerts": {"data": {"alerts": []}}})


async def platform(apps: int, tasks: int, hosts: int, tree: Tree) -> Console:
    """Return a console of a platform of this size. It also has shop/cart of `shop_console`, with a deployment."""
    names = [f"bench/a-{number}" for number in range(apps - 1)]
    each, made = tasks // apps, await console(tree)
    await deploy(made, APP)
    return replace(
        made,
        marathon=Decoded(MARATHON | _marathon(names, each, hosts)),
        mesos=Decoded({"/master/slaves": {"slaves": [_agent(number) for number in range(hosts)]}}),
        router=router([APP, *names]),
        index=index([APP, *names]),
        metrics=metrics(),
    )


async def deploy(made: Console, app: str) -> None:
    """Store the deployment of release 2, as a console does at its end."""
    job = Job(id="j", app=app, do="deploy", release=2, by="dev2", at=NOW)
    await journals.begin(made.store, job, Journal(id="j", step="ended", end={**ends.live(job, 9.0), "seconds": 9.0}))


def _marathon(names: Sequence[str], each: int, hosts: int) -> dict[str, Any]:
    """Return the documents of Marathon. Some applications are ill."""
    documents, tasks = [{**CART, "tasksHealthy": 2, "tasksRunning": 2}], []
    answers: dict[str, Any] = {}
    for number, name in enumerate(names):
        known = {**CART, "id": f"/{name}", "instances": each}
        ill = number < ILL
        own = [_task(name, number * each + place, hosts, ill=ill and not place) for place in range(each)]
        tasks += own
        documents.append({**known, "tasksHealthy": each - ill, "tasksRunning": each})
        if ill:
            answers[f"/v2/apps/{name}"] = {"app": {**known, "tasks": own}}
            answers[f"/v2/apps/{name}/versions/{V1}"] = known
    return {"/v2/apps": {"apps": documents}, "/v2/tasks": {"tasks": tasks}, **answers}


def _task(app: str, number: int, hosts: int, *, ill: bool) -> dict[str, Any]:
    return {
        "id": f"{app.replace('/', '_')}.instance-{number:08x}-0000-0000-0000-000000000000._app.1",
        "appId": f"/{app}",
        "host": host(number % hosts),
        "version": V2,
        "state": "TASK_RUNNING",
        "startedAt": V2,
        "healthCheckResults": SICK if ill else [{"alive": True}],
    }


def _agent(number: int) -> dict[str, Any]:
    total = {"cpus": 16, "mem": 65536, "disk": 500_000}
    resources = [{"name": name, "role": "*", "scalar": {"value": value}} for name, value in total.items()]
    return {
        "id": f"a{number}",
        "hostname": host(number),
        "active": True,
        "attributes": {"rack": f"r{number % 40}"},
        "resources": total,
        "used_resources": dict.fromkeys(total, number % 16),
        "unreserved_resources_full": resources,
        "used_resources_full": [{**each, "scalar": {"value": number % 16}} for each in resources],
    }
