"""Serve the HTTP API: Bamboo's calls with its status codes and texts, and our own calls."""

from __future__ import annotations

import time
from dataclasses import asdict
from typing import Any

import orjson
from aiohttp import web
from aiohttp.typedefs import Handler

from services.router.api import auth, certificates, documents, metrics
from services.router.api.context import ROUTER
from services.router.haproxy.runtime import RuntimeSocketError
from services.router.router import Router
from services.router.rules.codec import Rule, app_id, encode
from services.router.rules.routes import trial
from services.router.rules.store import StoreError
from utopia_lib.messages import fencing
from utopia_lib.routes import view
from utopia_lib.routes.acl import RuleError
from utopia_lib.service import json_body
from utopia_lib.service.rights import Denied

NOT_JSON = "Unable to decode JSON request"
EMPTY_ID = "can not use empty ID"
# ZooKeeper drops the connection for a node or a list of names of 1 MiB.
MOST_ID, MOST_RULE_BYTES = 255, 64 * 1024


class RequestError(Exception):
    """Answered as 400 with the text, as Bamboo does with whatever goes wrong."""


def application(router: Router) -> web.Application:
    """Return the HTTP application. Raises SettingsError for a credentials file that cannot be used."""
    path = router.settings.api_credentials_file
    middlewares = [auth.middleware(auth.load(path), router.settings.logins)] if path else []
    app = web.Application(middlewares=[*middlewares, errors], client_max_size=1024 * 1024)
    app[ROUTER] = router
    app.add_routes(
        [
            web.get("/status", status),
            web.get("/api/state", state),
            web.get("/api/services", services),
            web.post("/api/services", save),
            web.put("/api/services/{id:.*}", save),
            web.delete("/api/services/{id:.*}", delete),
            web.post("/api/marathon/event_callback", callback),
            web.get("/api/problems", problems),
            web.post(auth.CHECKS, checks),
            web.post(fencing.ROUTER_PATH, _ticket),
            web.get("/api/routes", routes),
            web.get("/api/requests", _requests),
            web.get("/api/unreached", unreached),
            web.get("/api/canary", _canary),
            *certificates.ROUTES,
            web.get("/healthz", healthz),
            web.get("/metrics", measured),
        ]
    )
    return app


@web.middleware
async def errors(request: web.Request, handler: Handler) -> web.StreamResponse:  # noqa: PLR0911 - one for each kind
    """Turn errors of a request into answers."""
    try:
        return await handler(request)
    except Denied as error:
        return web.Response(status=403, text=str(error))
    except fencing.VoidError as error:
        return web.Response(status=fencing.VOID, text=str(error))
    except StoreError as error:  # the write may still happen, which Bamboo's status does not say
        is_ours = fencing.HEADER in request.headers or request.path == fencing.ROUTER_PATH
        return web.Response(status=503 if is_ours else 400, text=str(error))
    except (RequestError, RuleError, view.AppError) as error:
        return web.Response(status=400, text=str(error))
    except web.RequestPayloadError as error:
        return web.Response(status=400, text=f"the body cannot be read: {error}")
    except RuntimeSocketError as error:
        return _json({"message": f"HAProxy does not answer: {error}"}, status=503)


async def status(_request: web.Request) -> web.Response:
    return web.Response(text="OK")


async def state(request: web.Request) -> web.Response:
    router = request.app[ROUTER]
    apps = router.watcher.apps if router.watcher.read_at is not None else None
    return _json(documents.state(apps, router.store.rules, auth.login(request)))


async def services(request: web.Request) -> web.Response:
    store = request.app[ROUTER].store
    if ticket := request.headers.get(fencing.HEADER):
        await store.catch_up(ticket)
    return _json(documents.services(store.rules))


async def _ticket(request: web.Request) -> web.Response:
    """Return a new ticket. Writes with an earlier one are done by now, or never will be."""
    auth.login(request).require(["/"])
    store = request.app[ROUTER].store
    if not store.enabled:
        return web.Response(status=404, text="a router without ZooKeeper has no rules, and so no tickets")
    return _json({"ticket": await store.new_ticket()})


async def save(request: web.Request) -> web.Response:
    """Create or replace; the id of the body counts."""
    router = request.app[ROUTER]
    rule = rule_of(_decoded(await request.read()))
    auth.login(request).require([rule.app])
    await router.check_rule(rule.acl, rule.app)
    await router.store.save(rule, request.headers.get(fencing.HEADER))
    return _json(rule.document())


async def delete(request: web.Request) -> web.Response:
    identity = request.match_info["id"]
    if not identity:
        raise RequestError(EMPTY_ID)
    app = app_id(identity)
    auth.login(request).require([app])
    await request.app[ROUTER].store.delete(app, request.headers.get(fencing.HEADER))
    return _json({})


async def callback(request: web.Request) -> web.Response:
    """Read the applications again after one of Marathon's old callbacks, whatever its content."""
    _decoded(await request.read())
    request.app[ROUTER].watcher.notice()
    return web.Response(text="Got it!")


async def problems(request: web.Request) -> web.Response:
    """Return the problems of all applications."""
    return _json({"problems": [asdict(problem) for problem in request.app[ROUTER].problems()]})


async def checks(request: web.Request) -> web.Response:
    """Return the new problems of a definition of Marathon, with its rule in `acl`. Nothing changes."""
    router, document = request.app[ROUTER], _decoded(await request.read())
    rule = rule_of(document)
    app = view.app(view.trimmed({**document, "id": rule.app}))
    auth.login(request).require([app.id])
    apps, rules = router.watcher.apps, router.store.rules
    found = trial(app, rule.acl, apps, rules, settings=router.settings, kept=router.owners, readings=router.readings)
    return _json({"problems": [asdict(problem) for problem in found]})


async def routes(request: web.Request) -> web.Response:
    """Return the routes and the tasks of each application."""
    made = request.app[ROUTER].routes
    names = made.names if made else {}
    answer: dict[str, Any] = {app: {"routes": names[app], "backends": {}} for app in sorted(names)}
    for backend in made.wanted.backends.values() if made else ():
        answer[backend.app]["backends"][backend.name] = [
            {"task": server.task, "address": f"{server.address}:{server.port}"} for server in backend.servers
        ]
    return _json(answer)


async def _requests(request: web.Request) -> web.Response:
    """Return how many requests each backend of each application got since HAProxy's last reload."""
    worker, apps = await request.app[ROUTER].controller.requests()
    totals, failed = (
        {app: {name: pair[index] for name, pair in backends.items()} for app, backends in apps.items()}
        for index in (0, 1)
    )
    return _json({"pid": worker.pid, "uptime": worker.uptime, "at": time.monotonic(), "apps": totals, "failed": failed})


async def unreached(request: web.Request) -> web.Response:
    """Return the tasks that should serve but fail HAProxy's check, by application."""
    found = await request.app[ROUTER].controller.unreached()
    answer: dict[str, list[dict[str, str]]] = {}
    for app, server, reason in dict.fromkeys(found):  # a task can be in several backends
        entry = {"task": server.task, "address": f"{server.address}:{server.port}", "reason": reason}
        answer.setdefault(app, []).append(entry)
    return _json(answer)


async def _canary(request: web.Request) -> web.Response:
    """Return the requests, failures and response times of both sides of a canary."""
    app, release = request.query.get("app"), request.query.get("release")
    if not app or release is None:
        raise RequestError("the query needs app and release, for example ?app=/shop/cart&release=7")
    found = await request.app[ROUTER].controller.counted(app_id(app), release)
    return _json(found.document()) if found else _json({"message": "HAProxy does not have this canary"}, status=404)


async def healthz(request: web.Request) -> web.Response:
    """Answer 200 if HAProxy has the current routes, else 503. The document has the details."""
    health = request.app[ROUTER].health()
    return _json(health, status=200 if health["applied"] else 503)


async def measured(request: web.Request) -> web.Response:
    return web.Response(body=metrics.text(request.app[ROUTER]).encode(), headers={"Content-Type": metrics.CONTENT_TYPE})


def rule_of(document: Any) -> Rule:
    """Return the rule of a request's body. The case of field names does not matter. Raises RequestError."""
    if not isinstance(document, dict):
        raise RequestError(NOT_JSON)
    fields = {key.lower(): value for key, value in document.items()}
    identity, text, config = fields.get("id") or "", fields.get("acl") or "", fields.get("config") or {}
    if not isinstance(identity, str) or not isinstance(text, str) or not isinstance(config, dict):
        raise RequestError(NOT_JSON)
    if not all(isinstance(value, str) for value in config.values()):
        raise RequestError(NOT_JSON)
    if not identity:
        raise RequestError(EMPTY_ID)
    if len(identity) > MOST_ID:
        raise RequestError(f"the id has more than {MOST_ID} characters")
    rule = Rule(app_id(identity), {**config, "Acl": text} if text else config)
    if len(encode(rule)) > MOST_RULE_BYTES:
        raise RequestError(f"the rule and its config have more than {MOST_RULE_BYTES} bytes")
    return rule


def _decoded(body: bytes) -> Any:
    try:
        return json_body.decode(body)
    except json_body.LimitError as error:
        raise RequestError(f"{NOT_JSON}: {error}") from error
    except ValueError as error:
        raise RequestError(NOT_JSON) from error


def _json(document: Any, status: int = 200) -> web.Response:
    return web.Response(status=status, body=orjson.dumps(document), content_type="application/json")
