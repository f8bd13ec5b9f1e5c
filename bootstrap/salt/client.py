"""Send requests to salt-api with pepper, which is a requirement of the project. Only this module imports it."""

from __future__ import annotations

import http.client
import json
import ssl
import urllib.request
import warnings
from pathlib import Path
from typing import Any
from urllib.error import HTTPError, URLError

from bootstrap.base.errors import SaltError
from bootstrap.ssh.tunnel import web
from bootstrap.ssh.tunnel.errors import behind

_EXPIRED = 10  # OpenSSL's X509_V_ERR_CERT_HAS_EXPIRED

# Importing pepper disables certificate checks for the whole process (salt/pepper#219). Restore them at once.
_verified_context = ssl._create_default_https_context
with warnings.catch_warnings():
    warnings.simplefilter("ignore")  # it uses pkg_resources, which prints a deprecation warning
    import pepper

ssl._create_default_https_context = _verified_context

HTTP_SECONDS = 180.0  # per request; more than 60 s were seen on a slow host while many roles started


class Client(pepper.Pepper):  # type: ignore[misc]
    """pepper's calls with our own transport: only the environment's CA, a time limit, no proxy."""

    def __init__(self, url: str, ca: Path) -> None:
        super().__init__(url)
        self._opener = urllib.request.OpenerDirector()
        context = ssl.create_default_context(cafile=str(ca))
        for handler in (
            web.Handler(context),
            urllib.request.HTTPDefaultErrorHandler(),
            urllib.request.HTTPErrorProcessor(),
            urllib.request.UnknownHandler(),
        ):
            self._opener.add_handler(handler)

    def req(self, path: str, data: Any = None) -> Any:
        """Replace pepper's method, which has no timeout and knows only the system's authorities."""
        with self.open(path, data, HTTP_SECONDS) as answer:
            return json.loads(answer.read())

    def open(self, path: str, data: Any, seconds: float) -> http.client.HTTPResponse:
        """Send a request; `seconds` is the longest silence of the socket."""
        headers = {"Accept": "application/json", "Content-Type": "application/json"}
        if self.auth.get("token"):
            headers["X-Auth-Token"] = self.auth["token"]
        body = None if data is None else json.dumps(data).encode()
        request = urllib.request.Request(self._construct_url(path), body, headers)  # noqa: S310 - https only
        answer: http.client.HTTPResponse = self._opener.open(request, timeout=seconds)
        return answer


def failure(error: Exception, url: str) -> SaltError:
    """Return the error for an API that does not answer, with its likely cause."""
    if ssh := behind(error):
        what = f"the state of Salt's API is unknown: {ssh.what}"
        return SaltError(what, where=ssh.where, lines=ssh.lines, cause=ssh.cause, next_step=ssh.next_step)
    reason = error.reason if isinstance(error, URLError) and not isinstance(error, HTTPError) else error
    text, cause = str(reason) or type(reason).__name__, "salt-api is not running, or the network between is down"
    next_step = "bootstrap ssh <admin node> -- journalctl -u salt-api -u salt-master -n 30"
    if isinstance(error, HTTPError):
        text, cause = _http_error(error)
    elif isinstance(reason, ssl.SSLCertVerificationError):
        cause = "the certificate is not of this environment's CA: another server, or there is a new CA"
        if getattr(reason, "verify_code", 0) == _EXPIRED:
            cause = "the certificate has expired, or the clock of this computer is wrong"
        next_step = "run `bootstrap cluster --only salt`, which renews the certificate over SSH"
    elif isinstance(reason, TimeoutError):
        cause = "it did not answer in time: the master is overloaded or hangs, or the network between drops packets"
    elif isinstance(error, (ValueError, KeyError, IndexError)):
        cause = "the answer is not what salt-api answers: another service listens there"
    return SaltError(
        "the Salt master's API does not answer as it should",
        where=url,
        lines=[text],
        cause=cause,
        next_step=next_step,
    )


def _http_error(error: HTTPError) -> tuple[str, str]:
    text = f"HTTP {error.code} {error.reason}"
    with error:
        body = error.read(2000).decode(errors="replace")
    try:
        detail = json.loads(body).get("return", "")
    except (ValueError, AttributeError):
        detail = ""
    if error.code == 401:
        return text, "the password of user 'bootstrap' on the master is not the one in the state folder"
    return f"{text}: {detail}" if detail else text, "the request reached salt-api, which could not carry it out"
