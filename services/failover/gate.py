"""Answer at the client port: check logins and rights, and pass requests on to etcd."""

from __future__ import annotations

import asyncio
import contextlib
import hmac
import secrets
import time
from collections import Counter, defaultdict, deque
from collections.abc import Mapping
from typing import Any

import orjson
from aiohttp import web
from aiohttp.typedefs import Handler

from services.failover import rights
from services.failover.member import STATE, Member
from utopia_lib.http import asynchronous as http
from utopia_lib.service import failover_store as store
from utopia_lib.service import logins

# Limits of each database, so that none can fill the store.
MOST_BYTES = 64 * 1024  # of a request
MOST_RECORDS = 64
MOST_WATCHES = 8  # a further one ends the oldest
BUDGET = 2 * 1024 * 1024  # bytes of requests and answers in a minute, at each member
_LEAST_COST = 1024
_GONE_SECONDS = 5.0  # until a watch notices that its client has left
_JSON = "application/json"
# Patroni recognises etcd's errors by their texts and gRPC codes.
_WRONG_LOGIN = (400, 3, "etcdserver: authentication failed, invalid user ID or password")
_WRONG_TOKEN = (401, 16, "etcdserver: invalid auth token")
_DENIED = (403, 7, "etcdserver: permission denied")
_TOO_MUCH = (429, 8, f"a database may have {MOST_RECORDS} records, and transfer {BUDGET} bytes in a minute")


class Gate:
    """`platform`: the logins that may do everything."""

    def __init__(self, member: Member, platform: Mapping[str, str]) -> None:
        self._member, self._platform = member, platform
        self._minute, self._spent = 0, Counter[str]()
        self._watches: defaultdict[str, deque[object]] = defaultdict(lambda: deque(maxlen=MOST_WATCHES))

    def application(self) -> web.Application:
        """Return the routes."""
        made = web.Application(client_max_size=MOST_BYTES, middlewares=[_hang_up])
        made.router.add_get("/health", self._health)
        made.router.add_get("/leader", self._leader)
        made.router.add_get("/version", self._version)
        made.router.add_get("/metrics", self._metrics)
        made.router.add_post("/leave", self._leave)
        made.router.add_post("/v3/cluster/member/list", self._members)
        made.router.add_post("/v3/auth/authenticate", self._authenticate)
        made.router.add_post("/v3/{call:[a-z/]+}", self._call)
        return made

    async def _health(self, _request: web.Request) -> web.Response:
        state, problem = await self._member.health()
        return web.Response(status=503 if problem else 200, text=problem or state, headers={STATE: state})

    async def _leader(self, _request: web.Request) -> web.Response:
        return web.Response(status=200 if await self._member.leads() else 503)

    async def _version(self, _request: web.Request) -> web.Response:
        return web.json_response((await self._member.etcd.request("GET", "/version", check=True)).json())

    async def _members(self, _request: web.Request) -> web.Response:
        """Answer without a login, because Patroni finds the members first."""
        return await self._pass("cluster/member/list", {})

    async def _metrics(self, request: web.Request) -> web.Response:
        if not self._is_platform(request):
            return _error(*_WRONG_TOKEN)
        return web.Response(text=(await self._member.etcd.request("GET", "/metrics", check=True)).text)

    async def _leave(self, request: web.Request) -> web.Response:
        if not self._is_platform(request):
            return _error(*_WRONG_TOKEN)
        try:
            await self._member.leave()
        except http.RequestError as error:
            return web.Response(status=503, text=str(error))
        return web.Response()

    async def _authenticate(self, request: web.Request) -> web.Response:
        body = await _body(request)
        token = store.token(str(body.get("name")), str(body.get("password")))
        return web.json_response({"token": token}) if await self._user(token) else _error(*_WRONG_LOGIN)

    async def _call(self, request: web.Request) -> web.StreamResponse:
        call, body = request.match_info["call"], await _body(request)
        if self._is_platform(request):
            return await self._pass(call, body)
        if not (user := await self._user(request.headers.get("Authorization", ""))):
            return _error(*_WRONG_TOKEN)
        prefix, text = f"{store.NAMESPACE}/{user}/", orjson.dumps(body)
        if not rights.allows(call, body, prefix):
            return _error(*_DENIED)
        writes = call == "kv/put" or b'"request_put"' in text
        if not self._spend(user, max(len(text), _LEAST_COST)) or (writes and await self._is_full(prefix)):
            return _error(*_TOO_MUCH)
        if call == "watch":
            return await self._watch(request, user, body)
        if call == "lease/grant":  # an id is enough to prolong a lease, so it must be hard to guess
            body["ID"] = str(1 + secrets.randbelow(2**63 - 1))
        answer = await self._pass(call, body)
        if answer.status >= 503:
            raise http.StatusError(answer.status)
        self._spend(user, answer.content_length or 0)
        return answer

    async def _pass(self, call: str, body: Any) -> web.Response:
        """Send the document that was checked, and none of the client's bytes or headers."""
        answer = await self._member.etcd.request("POST", f"/v3/{call}", json=body)
        return web.Response(status=answer.status, body=answer.body, content_type=_JSON)

    async def _watch(self, request: web.Request, user: str, body: Any) -> web.StreamResponse:
        self._watches[user].append(own := object())
        async with self._member.etcd.stream("POST", "/v3/watch", json=body, limits=http.Limits(), check=True) as events:
            answer = web.StreamResponse(headers={"Content-Type": _JSON})
            await answer.prepare(request)
            while request.transport and own in self._watches[user] and not events.content.at_eof():
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(_GONE_SECONDS):
                        piece = await events.content.readany()
                    await answer.write(piece)
                    if not self._spend(user, len(piece)):
                        break
        return answer

    def _is_platform(self, request: web.Request) -> bool:
        return logins.allowed(request.headers.get("Authorization", ""), self._platform)

    async def _user(self, token: str) -> str:
        """Return the user of a valid token, or "". Only a refusal needs a majority: this member may lag."""
        name, wanted = token.partition(":")[0], store.encoded(store.digest(token))
        for local in (True, False) if name and name.isascii() else ():
            key = store.encoded(store.login_key(name))
            found = await self._member.call("kv/range", {"key": key, "serializable": local})
            if any(hmac.compare_digest(each["value"], wanted) for each in found.get("kvs", ())):
                return name
        return ""

    def _spend(self, user: str, cost: int) -> bool:
        if (minute := int(time.monotonic() // 60)) != self._minute:
            self._minute, self._spent = minute, Counter()
        self._spent[user] += cost
        return self._spent[user] <= BUDGET

    async def _is_full(self, prefix: str) -> bool:
        found = await self._member.call("kv/range", {**store.below(prefix), "count_only": True, "serializable": True})
        return int(found.get("count", 0)) >= MOST_RECORDS


@web.middleware
async def _hang_up(request: web.Request, handler: Handler) -> web.StreamResponse:
    """Close the connection if etcd cannot serve. After an answer, Patroni would try the same member again."""
    try:
        return await handler(request)
    except http.RequestError:
        if request.transport:
            request.transport.abort()
        return web.Response(status=503)


async def _body(request: web.Request) -> dict[str, Any]:
    try:
        body = orjson.loads(await request.read())
        orjson.dumps(body)  # it writes fewer levels than it reads
    except (ValueError, TypeError):
        body = None
    if not isinstance(body, dict):
        raise web.HTTPBadRequest(text="expected a JSON object")
    return body


def _error(status: int, code: int, text: str) -> web.Response:
    return web.json_response({"error": text, "message": text, "code": code}, status=status)
