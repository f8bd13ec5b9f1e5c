"""/v2/events: stream events as server-sent events."""

from __future__ import annotations

import asyncio
import contextlib
import logging

import orjson
from aiohttp import hdrs, web

from services.scheduler.api.answers import HEADERS, Refusal
from services.scheduler.api.context import Context
from services.scheduler.events import Event, Subscription
from services.scheduler.policy import access

log = logging.getLogger(__name__)

WRITE_SECONDS = 30.0  # time limit for a client to receive data
KEEP_ALIVE = 5.0  # s without an event until an empty line shows that the connection works


async def get(context: Context, request: web.Request) -> web.StreamResponse:
    """Stream all events, or those of the given `event_type`s, until the leadership ends or the client is too slow."""
    accepted = request.headers.get(hdrs.ACCEPT, "*/*")
    if not any(kind in accepted for kind in ("text/event-stream", "text/*", "*/*")):
        raise Refusal(405, "Events are a stream: send 'Accept: text/event-stream'.")  # Marathon's status for this
    bus = context.core.bus
    remote = request.remote or ""
    types = frozenset(request.query.getall("event_type", []))
    response = web.StreamResponse(headers={hdrs.CONTENT_TYPE: "text/event-stream", hdrs.CACHE_CONTROL: "no-cache"})
    response.headers.update(request[HEADERS])
    subscription = bus.subscribe(types)  # before the headers: after them, clients read the state and rely on events
    bus.publish("event_stream_attached", remoteAddress=remote)
    context.metrics.counter("marathon.http.event-streams.attached.counter").add()
    sent = context.metrics.counter("marathon.http.event-streams.responses.size.counter.bytes")
    try:
        await response.prepare(request)
        if request.method == hdrs.METH_HEAD:  # only headers
            return response
        while (text := await _next(subscription)) is not None:
            async with asyncio.timeout(WRITE_SECONDS):
                await response.write(text)
            sent.add(len(text))
    except TimeoutError:
        subscription.dropped = True
    except ConnectionError:
        log.debug("event stream of %s: the client is gone", remote)
    except Exception:
        if request.transport is not None:  # otherwise the client would wait for events
            request.transport.abort()
        raise
    finally:
        subscription.close()
        bus.publish("event_stream_detached", remoteAddress=remote)
        if subscription.dropped:
            log.warning("event stream of %s: dropped, the client is too slow", remote)
            context.metrics.counter("marathon.http.event-streams.dropped.counter").add()
            if request.transport is not None:
                request.transport.abort()
    return response


async def _next(subscription: Subscription) -> bytes | None:
    """Return the next event as text, an empty line after a pause, or None at the end."""
    with contextlib.suppress(StopAsyncIteration):
        event = await subscription.next(KEEP_ALIVE)
        return b"\r\n" if event is None else encode(event)
    return None


def encode(event: Event) -> bytes:
    """Return the lines `event:` and `data:` and an empty line, as the login may see them."""
    document = access.shown_event(event.document)
    data = event.data if document is event.document else orjson.dumps(document)
    return b"event: %s\r\ndata: %s\r\n\r\n" % (event.type.encode(), data)
