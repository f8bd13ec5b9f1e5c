"""Run a release's scheduler and router in one loop on loopback. ZooKeeper, Mesos and HAProxy are simulated."""

from __future__ import annotations

import asyncio
import contextlib
import json
from collections import Counter
from collections.abc import AsyncIterator, Callable, Coroutine
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest import mock

import aiohttp
from aiohttp import web
from aiohttp.test_utils import TestServer
from harness.free_ports import free_port
from releases.probes import laptop
from releases.probes.tree import Tree
from stand_ins.mesos_simulator import MesosSimulator
from stand_ins.simulated_agent import SimulatedAgent, SimulatedTask
from stand_ins.simulated_haproxy import HAProxy

from services.router import settings as router_settings
from services.router.api.server import application
from services.router.router import Router
from services.router.rules import codec
from services.scheduler import core, settings
from services.scheduler.api.context import Context
from services.scheduler.api.server import Server
from services.scheduler.metrics import Metrics
from services.scheduler.secrets.store import SecretStore
from services.scheduler.secrets.vault import Vault
from services.scheduler.storage.zookeeper import Store

HOST = "127.0.0.1"
SECONDS = 180  # for a whole story; longer than a busy machine needs


class Platform:
    """`stored`: the result of `stored()`, or nothing for a new platform."""

    def __init__(self, stored: dict[str, Any], closing: contextlib.AsyncExitStack) -> None:
        self.closing = closing
        self._key = stored.get("key of secrets")
        self.tree = Tree(stored.get("zookeeper", {}))
        agent = SimulatedAgent(HOST, cpus=64, attributes={"rack": "r1"}, region="eu", zone="a")
        self.mesos = MesosSimulator([agent], allocation_interval=0.01)
        self.mesos.framework = dict(stored.get("framework", {}))
        for name, (state, healthy) in stored.get("tasks", {}).items():
            self.mesos.tasks[name] = SimulatedTask(name, agent, {"resources": []}, Counter(), set(), state, healthy)
        if "router state" in stored:
            Path("state.json").write_text(json.dumps(stored["router state"]))

    async def stored(self) -> dict[str, Any]:
        """Stop the scheduler, and return all that outlives an upgrade."""
        await self.core.registry.flush()
        await self.core.failures.flush()
        await self.route()
        await self.core.stop()
        return {
            "zookeeper": self.tree.dump(),
            "framework": {"id": self.mesos.framework["id"], "roles": self.mesos.framework["roles"]},
            "tasks": {task.id: [task.state, task.healthy] for task in self.mesos.tasks.values()},
            "router state": json.loads(self.router._snapshot()),
        }

    async def start(self) -> None:
        self.session = await self.closing.enter_async_context(aiohttp.ClientSession())
        await self.closing.enter_async_context(self.mesos)
        await self._start_scheduler()
        await self._start_router()

    async def _start_scheduler(self) -> None:
        where = {"master": self.mesos.address, "hostname": HOST, "http_address": HOST, "http_port": free_port()}
        fast = {"kill_drain_seconds": 0, "min_revive_offers_interval": 10, "decline_offer_duration": 50}
        made, metrics = settings.Settings(**where, **fast), Metrics()
        leadership = SimpleNamespace(is_leader=True, leader=made.own_address)
        context = Context(made, metrics, leadership, logins={}, abdicate=lambda: None)
        server = Server(context)
        await server.start()
        self.closing.push_async_callback(server.stop)
        vault = {"vault": self._vault()} if self._key else {}
        self.core = await core.start(made, Store(self.tree, "/marathon", fence=lambda: "leader"), metrics, **vault)
        self.closing.push_async_callback(self.core.stop)
        context.lead(self.core)
        self.marathon_url = f"http://{made.own_address}"
        await until(lambda: self.mesos.subscribed and self.core.framework_id)

    def _vault(self) -> Any:
        Path("key").write_text(self._key)
        Path("key").chmod(0o600)
        store = SecretStore(self.tree, "/marathon", fence=lambda: "leader")
        return Vault(store, "key")

    async def _start_router(self) -> None:
        files = {"state_file": "state.json", "maps_dir": str(Path.cwd()), "haproxy_binary": "true"}
        given = {"marathon_endpoints": [self.marathon_url], "spare_backends": 1, "reload_seconds": 0}
        self.router, self.haproxy = Router(router_settings.parse(given | files)), HAProxy()
        self.router.controller._worker = self.router.controller._loader = self.haproxy
        self.router.store.save, self.router.store.delete = self.save_rule, self._delete_rule
        self.closing.enter_context(mock.patch("services.router.haproxy.controller.taken_ports", return_value={}))
        self.closing.enter_context(mock.patch("services.router.targets.TRY_SECONDS", 0))  # no task listens
        await self.closing.enter_async_context(self.router.client)
        self.router_api = application(self.router)
        self.router_url = await self.serve(self.router_api)

    async def save_rule(self, rule: codec.Rule, _token: str | None = None) -> None:
        self.tree.nodes[f"{self.router.settings.zookeeper_path}/{codec.node_name(rule.app)}"] = codec.encode(rule)
        await self._read_rules()

    async def _delete_rule(self, app: str, _token: str | None) -> None:
        await self.tree.delete(f"{self.router.settings.zookeeper_path}/{codec.node_name(app)}")
        await self._read_rules()

    async def _read_rules(self) -> None:
        path = self.router.settings.zookeeper_path
        rules = [codec.decode(name, self.tree.nodes[f"{path}/{name}"]) for name in await self.tree.children(path)]
        self.router.store.rules = {rule.app: rule for rule in rules}

    async def route(self, *, alone: bool = False) -> None:
        """Let the router configure HAProxy. `alone`: it has only its state file, and reaches no other service."""
        if not alone:
            watcher, before = self.router.watcher, self.router.watcher.read_at
            watcher.notice()
            watching = self.background(watcher.run())
            await until(lambda: watcher.read_at != before)
            await _cancel(watching)
            await self._read_rules()
        await self.router._make(self.router.store.rules)
        if not alone:  # new tasks without a health check are admitted in the background
            await until(lambda: not self.router.targets._work)
            await self.router._make(self.router.store.rules)
        await self.router.controller.step()

    def background(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        task = asyncio.create_task(work)
        self.closing.push_async_callback(_cancel, task)
        return task

    async def serve(self, served: web.Application, **options: Any) -> str:
        server = TestServer(served, host=HOST)
        await server.start_server(**options)
        self.closing.push_async_callback(server.close)
        return str(server.make_url(""))

    async def ask(self, url: str, request: str, body: Any = None, **options: Any) -> tuple[int, Any]:
        """Return the status, and the document or text. `request`: "GET /v2/apps"."""
        method, path = request.split()
        async with self.session.request(method, url + path, json=body, **options) as answer:
            return answer.status, await (answer.json() if answer.content_type == "application/json" else answer.text())


@contextlib.asynccontextmanager
async def running(stored: dict[str, Any]) -> AsyncIterator[Platform]:
    async with asyncio.timeout(SECONDS), contextlib.AsyncExitStack() as closing:
        closing.enter_context(laptop.home())
        platform = Platform(stored, closing)
        await platform.start()
        yield platform


async def until(condition: Callable[[], object]) -> None:
    while not condition():
        await asyncio.sleep(0.005)


def routes_of(served: web.Application) -> set[str]:
    return {f"{route.method} {route.resource.canonical}" for route in served.router.routes() if route.method != "HEAD"}


async def _cancel(task: asyncio.Task[None]) -> None:
    task.cancel()
    with contextlib.suppress(asyncio.CancelledError):
        await task
