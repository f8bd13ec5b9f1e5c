"""HTTP connections of the standard library that use the tunnel. TLS still verifies the node's own address."""

from __future__ import annotations

import http.client
import ssl
import urllib.request

from bootstrap.ssh import tunnel


class Connection(http.client.HTTPConnection):
    """HTTP, or HTTPS with a `context`."""

    def __init__(
        self, host: str, port: int | None = None, *, timeout: float, context: ssl.SSLContext | None = None
    ) -> None:
        self.default_port = http.client.HTTPS_PORT if context else http.client.HTTP_PORT
        super().__init__(host, port, timeout=timeout)
        self._seconds, self._tls = timeout, context

    def connect(self) -> None:
        """Open the socket."""
        self.sock = tunnel.connect((self.host, self.port), self._seconds)
        if self._tls:
            self.sock = self._tls.wrap_socket(self.sock, server_hostname=self.host)


class Handler(urllib.request.HTTPSHandler):
    """HTTPS for urllib."""

    def __init__(self, context: ssl.SSLContext) -> None:
        super().__init__(context=context)
        self._tls = context

    def https_open(self, req: urllib.request.Request) -> http.client.HTTPResponse:
        """Send a request."""
        return self.do_open(Connection, req, context=self._tls)  # type: ignore[arg-type]  # it passes only `timeout`
