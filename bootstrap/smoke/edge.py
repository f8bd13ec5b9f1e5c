"""Call an edge node by host name, as browsers do, and change the router's rules."""

from __future__ import annotations

import threading
import time
import urllib.parse
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from typing import Any

from bootstrap.base import pace
from bootstrap.base.errors import NotReadyError
from bootstrap.health.net import Answer, Login, UnansweredError, send

POLL_SECONDS = 0.1
_HTTP_SECONDS = 5.0
_PAUSE_SECONDS = 0.02  # between two requests of one caller
# Callers pause longer after slow answers. Else they take the processor that the new instances need for their start.
_PAUSE_FACTOR, _LONGEST_PAUSE_SECONDS = 10, 1.0
_PAGE_SECONDS = 15.0  # more than the edge needs for its four attempts to connect


@dataclass(frozen=True, slots=True)
class Edge:
    """One edge node. `login` is None if the provider's API needs none, and `api_ca` if it does not speak TLS."""

    node: str
    address: str
    port: int
    api_port: int
    login: Login | None
    api_ca: Path | None = None

    def call(self, host: str) -> Answer:
        """Send GET / with a host name. Raise UnansweredError."""
        headers = {"Host": host, "X-Forwarded-Proto": "https"}  # or a certificate would make the edge redirect
        return send("GET", self.address, self.port, "/", headers=headers, seconds=_PAGE_SECONDS)

    def await_status(self, host: str, wanted: int, seconds: float, *, text: str = "") -> None:
        """Wait until the answer has this status, and `text` in its body."""
        deadline = pace.now() + seconds
        while True:
            try:
                answer = self.call(host)
                reason = f"status {answer.status}: {answer.text[:200]}"
                if answer.status == wanted and text in answer.text:
                    return
            except UnansweredError as error:
                reason = str(error)
            if pace.now() > deadline:
                raise NotReadyError(
                    f"{host} does not answer with status {wanted} at the edge within {seconds:g} s",
                    where=self.node,
                    lines=[reason],
                    cause="the router does not see Marathon, or HAProxy rejects what it writes",
                    next_step=f"bootstrap status; bootstrap ssh {self.node} -- journalctl -n 50 -u haproxy",
                )
            time.sleep(POLL_SECONDS)

    def rules(self) -> Mapping[str, Any]:
        """Return application -> rule of its route."""
        return dict(self._api("GET", "/api/services"))

    def save(self, rule: Mapping[str, Any]) -> None:
        """Create or replace a rule."""
        self._api("POST", "/api/services", rule)

    def forget(self, app: str) -> None:
        """Delete a rule, if it exists."""
        if app in self.rules():
            self._api("DELETE", f"/api/services/{urllib.parse.quote(app.strip('/'))}")

    def _api(self, method: str, path: str, body: Any = None) -> Any:
        try:
            answer = send(
                method,
                self.address,
                self.api_port,
                path,
                body=body,
                login=self.login,
                ca=self.api_ca,
                seconds=_HTTP_SECONDS,
            )
            if answer.status == HTTPStatus.OK:
                return answer.json()
            problem = f"status {answer.status}: {answer.text[:500]}"
        except UnansweredError as error:
            problem = str(error)
        raise NotReadyError(
            f"the router rejects {method} {path}",
            where=f"{self.node}, port {self.api_port}",
            lines=[problem],
            next_step="bootstrap status",
        )


class SteadyCallers:
    """Several callers that request a page during a change, and count every failure."""

    def __init__(self, edge: Edge, host: str, callers: int = 3) -> None:
        self._edge, self._host = edge, host
        self._over = threading.Event()
        self._threads = [threading.Thread(target=self._call, daemon=True) for _ in range(callers)]
        self.answers = 0
        self.failures: Counter[str] = Counter()

    def __enter__(self) -> SteadyCallers:
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._over.set()
        for thread in self._threads:
            thread.join(2 * pace.for_answer(_PAGE_SECONDS))

    def await_more(self, answers: int, seconds: float) -> None:
        """Wait for that many more answers, so that requests also reach the changed version. Return at the limit."""
        deadline, wanted = pace.now() + seconds, self.answers + answers
        while self.answers < wanted and pace.now() < deadline:
            time.sleep(_PAUSE_SECONDS)

    def _call(self) -> None:
        pause = _PAUSE_SECONDS
        while not self._over.wait(pause):
            started = time.monotonic()
            try:
                status = self._edge.call(self._host).status
                failure = "" if status == HTTPStatus.OK else f"status {status}"
            except UnansweredError as error:
                failure = str(error)
            if failure:
                self.failures[failure] += 1
            self.answers += 1
            pause = min(max(_PAUSE_SECONDS, _PAUSE_FACTOR * (time.monotonic() - started)), _LONGEST_PAUSE_SECONDS)
