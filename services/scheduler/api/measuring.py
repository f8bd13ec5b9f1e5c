"""Count requests and answers in Marathon's metrics, when each answer is complete."""

from __future__ import annotations

from aiohttp import hdrs, web
from aiohttp.abc import AbstractAccessLogger
from aiohttp.web_request import BaseRequest

from services.scheduler.api import links
from services.scheduler.api.answers import HEADERS
from services.scheduler.metrics import Metrics

METRICS = web.AppKey("metrics", Metrics)
METHODS = ("connect", "delete", "get", "head", "move", "options", "other", "post", "put", "trace")
EVENTS = "/v2/events"
_REQUESTS, _ANSWERS = "marathon.http.requests", "marathon.http.responses"


class RequestLog(AbstractAccessLogger):
    """aiohttp calls `log` after each answer. Nothing is written to a log."""

    def log(self, request: BaseRequest, response: web.StreamResponse, time: float) -> None:
        """Count one request. Do not count how long streams of events last, because clients decide that."""
        if not isinstance(request, web.Request) or HEADERS not in request:  # it was no HTTP
            return
        metrics = request.app[METRICS]
        metrics.meter(f"{_ANSWERS}.{response.status // 100}xx.rate.meter").add()
        metrics.counter(f"{_ANSWERS}.{response.status // 100}xx.counter").add()  # the name in 0.1.0
        if request.path == EVENTS:
            metrics.counter(f"{_ANSWERS}.event-stream.size.counter.bytes").add(response.body_length)
            return
        metrics.counter(f"{_REQUESTS}.size.counter.bytes").add(request.content_length or 0)
        metrics.counter(f"{_ANSWERS}.size.counter.bytes").add(response.body_length)
        if hdrs.CONTENT_ENCODING in response.headers:
            metrics.counter(f"{_ANSWERS}.size.gzipped.counter.bytes").add(response.body_length)
        if links.is_from_agent(request):
            return
        method = request.method.lower()
        for name in ("", f".{method if method in METHODS else 'other'}"):
            metrics.timer(f"{_REQUESTS}{name}.duration.timer.seconds").add(time)
        if request.method in hdrs.METH_ALL:
            metrics.timer(f"{_REQUESTS}.{method}.timer.seconds").add(time)  # the name in 0.1.0


def prepare(metrics: Metrics) -> None:
    """Create all metrics of requests, so that dashboards find them before the first request."""
    for name in ("event-stream.size", "size", "size.gzipped"):
        metrics.counter(f"{_ANSWERS}.{name}.counter.bytes")
    metrics.counter(f"{_REQUESTS}.size.counter.bytes")
    for status in range(1, 6):
        metrics.meter(f"{_ANSWERS}.{status}xx.rate.meter")
    for name in ("", *(f".{method}" for method in METHODS)):
        metrics.timer(f"{_REQUESTS}{name}.duration.timer.seconds")
