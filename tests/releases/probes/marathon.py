"""Use the APIs of scheduler and router as scripts do, and open their stored data. marathon.yaml has the requests."""

from __future__ import annotations

import asyncio
import contextlib
import json
import re
from pathlib import Path
from typing import Any

import aiohttp
import yaml
from releases.comparing import Names, keys
from releases.probes.platform import Platform, routes_of, running, until

from services.router.rules.codec import Rule

GIVEN = yaml.safe_load(Path(__file__).with_name("marathon.yaml").read_text())


def story() -> tuple[dict[str, Any], Names]:
    """Return what a platform stores in the middle of a deployment, and the names in its answers."""
    return asyncio.run(_story())


def answers(stored: dict[str, Any]) -> dict[str, Any]:
    """Return what a platform answers and routes after a start with this data."""
    return asyncio.run(_answers(stored))


async def _story() -> tuple[dict[str, Any], Names]:
    names: Names = {}
    async with running({}) as platform:
        stream = await platform.session.get(
            f"{platform.marathon_url}/v2/events", headers={"Accept": "text/event-stream"}, read_bufsize=1 << 20
        )
        listening = platform.background(_listen(stream, names))
        await _fill(platform)
        stored = await platform.stored()
        await listening
    async with running(stored) as platform:
        await _request_all(platform, names)
    return stored, names


async def _listen(stream: aiohttp.ClientResponse, names: Names) -> None:
    async for line in stream.content:
        if line.startswith(b"data:"):
            event = json.loads(line[5:])
            # Deeper keys are those of definitions, which other answers cover.
            names.setdefault(f"event {event['eventType']}", set()).update(
                key for key in keys(event) if key.count(".") < 3
            )


async def _change(platform: Platform, request: str, body: Any = None, *, wait: bool = True) -> None:
    status, answer = await platform.ask(platform.marathon_url, request, body)
    assert status < 300, answer
    await until(lambda: not (wait and platform.core.deployments.all()))


async def _fill(platform: Platform) -> None:
    def tasks(app: str) -> list[Any]:
        return [each for each in platform.core.registry.of(app).values() if each.mesos_state == "TASK_RUNNING"]

    for app in [*GIVEN["apps"], {"id": "/removed"}]:
        await _change(platform, "POST /v2/apps", {"cmd": "serve", "backoffSeconds": 0} | app)
    await _change(platform, "DELETE /v2/apps/removed")
    await _change(platform, "PUT /v2/apps/shop/web", {"mem": 64})
    await _change(platform, "PUT /v2/apps/shop/web", {"instances": 3})
    for app, text in GIVEN["rules"].items():
        await platform.save_rule(Rule(app, {"Acl": text}))
    platform.mesos.end_task(tasks("/plain")[0].task_id, "TASK_FAILED", "out of memory")
    platform.mesos.set_healthy(tasks("/sick")[0].task_id, healthy=False)
    await until(lambda: platform.core.failures.of("/plain") and tasks("/plain") and not tasks("/sick")[0].healthy)
    platform.mesos.behaviour = lambda mesos, task: mesos.update(task, "TASK_RUNNING")  # no result of its check yet
    await _change(platform, "PUT /v2/apps/rolling", {"cmd": "serve again"}, wait=False)
    await until(lambda: len(tasks("/rolling")) == 2 and not any(task.updates for task in platform.mesos.tasks.values()))


async def _request_all(platform: Platform, names: Names) -> None:
    await platform.route()
    data = {*platform.router.watcher.apps, *platform.router.routes.wanted.backends}
    deployment = platform.core.deployments.all()[0].plan.id
    await _change(platform, "POST /v2/apps", {"id": "/huge", "cmd": "serve", "cpus": 999}, wait=False)
    while ".queue[].lastUnusedOffers[].offer" not in keys(
        (await platform.ask(platform.marathon_url, "GET /v2/queue?embed=lastUnusedOffers"))[1]
    ):
        await asyncio.sleep(0.01)
    for service, url, requests, metrics in (
        ("router", platform.router_url, GIVEN["router requests"], "GET /metrics"),
        ("scheduler", platform.marathon_url, GIVEN["requests"], "GET /metrics/prometheus"),
    ):
        for request, *body in requests:
            status, answer = await platform.ask(url, request.format(deployment=deployment), *body)
            names[f"{service}: {request} -> {status}"] = keys(answer, data)
        if service == "scheduler":  # some counters appear only with the first status of their kind
            await until(lambda: [each.plan.affected for each in platform.core.deployments.all()] == [{"/huge"}])
        _, text = await platform.ask(url, metrics)
        names[f"metrics of the {service}"] = set(re.findall(r"(?m)^\w+", text))
    _, document = await platform.ask(platform.marathon_url, "GET /metrics")
    metrics = {name for section in document.values() if isinstance(section, dict) for name in section}
    names["scheduler: GET /metrics"] = keys(document, metrics) | metrics
    form = {"Content-Type": "application/x-www-form-urlencoded"}
    status, answer = await platform.ask(platform.marathon_url, "PUT /v2/apps/curl", {"cmd": "serve"}, headers=form)
    if status < 300:
        names["scheduler: PUT with the content type of `curl -d`"] = keys(answer)
    names["routes of the router"] = routes_of(platform.router_api)


def edge(platform: Platform) -> dict[str, Any]:
    """Return the servers that each visit and each port reaches."""
    haproxy = platform.haproxy
    found = {name: sorted(haproxy.behind(backend)) for name, backend in haproxy.ports.items() if name != "web"}
    for visit in GIVEN["visits"]:
        host, _, path = visit.partition("/")
        found[visit] = sorted(haproxy.serves(host, f"/{path}") or ())
    return found


async def _answers(stored: dict[str, Any]) -> dict[str, Any]:
    async with running(stored) as platform:
        mesos = platform.mesos
        await platform.route(alone=True)
        found: dict[str, Any] = {"edge with only its state file": edge(platform)}
        await until(lambda: mesos.call_counts["RECONCILE"] and not mesos.outstanding)
        await platform.route()
        found["edge"] = edge(platform)
        _, found["/api/services"] = await platform.ask(platform.router_url, "GET /api/services")
        version = platform.core.store.app_versions("/shop/web")[0]
        for path in GIVEN["lasting"]:
            status, found[path] = await platform.ask(platform.marathon_url, f"GET {path.format(version=version)}")
            assert status == 200, found[path]
        found["framework"] = {key: mesos.framework[key] for key in ("id", "name", "roles", "checkpoint")}
        # The executors are still those of the release. Their reports must finish the deployment and reach the edge.
        for task in [task for task in mesos.tasks.values() if task.id.startswith(("sick.", "rolling."))]:
            mesos.set_healthy(task.id, healthy=True)
        with contextlib.suppress(TimeoutError):  # then `killed` differs, and the other answers show why
            await asyncio.wait_for(until(lambda: not platform.core.deployments.all()), 60)
        await platform.route()
        found["edge after the deployment"] = edge(platform)
        found["launched"] = sorted(mesos.launched)
        found["killed"] = sorted({call["kill"]["task_id"]["value"] for call in mesos.of_type("KILL")})
        return found
