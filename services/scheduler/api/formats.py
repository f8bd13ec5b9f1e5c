"""Check whether a client accepts the format of our answer, and whether we accept the format of its body."""

from __future__ import annotations

from aiohttp import hdrs, web

from services.scheduler.api.answers import JSON, Refusal

TEXT = "text/plain"
_ANY_FORMAT = frozenset({"/", "/ping", "/v2/events"})  # events have their own check
_WITH_BODY = frozenset({hdrs.METH_POST, hdrs.METH_PUT, hdrs.METH_PATCH})


def check(request: web.Request) -> None:
    """Raise Refusal: 406 for the header `Accept`, 415 for `Content-Type`.

    Only applications need `application/json`. Groups accept a body of any type, as in Marathon.
    """
    if request.path not in _ANY_FORMAT:
        written = TEXT if request.path == "/metrics/prometheus" else JSON
        if not accepts(request.headers.get(hdrs.ACCEPT, ""), written):
            raise Refusal(406, f"Not acceptable: this address answers with {written}. Send 'Accept: {written}'.")
    sent = request.headers.get(hdrs.CONTENT_TYPE)
    if sent is None or not request.can_read_body or request.method not in _WITH_BODY:
        return
    # `curl -d` sends this type, and release 0.1.0 accepted it. Forms of other web sites also send it, with an origin.
    if request.content_type == "application/x-www-form-urlencoded" and hdrs.ORIGIN not in request.headers:
        return
    if request.path.startswith("/v2/apps") and request.content_type != JSON:
        raise Refusal(415, f"Unsupported media type {request.content_type}: send 'Content-Type: {JSON}'.")


def accepts(header: str, written: str) -> bool:
    """Return whether the header allows this type. Without a header, every type is allowed."""
    wanted = {item.partition(";")[0].strip().lower() for item in header.split(",")}
    return bool(wanted & {"", "*/*", written, written.partition("/")[0] + "/*"})
