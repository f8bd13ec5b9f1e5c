"""Open a verified TLS connection within a time limit."""

from __future__ import annotations

import http.client
import socket
import ssl
import threading
import time
from typing import Any

_LOOPBACK = ("127.0.0.1", "::1")


class Connection(http.client.HTTPSConnection):
    """A connection to an `https://` URL. `seconds`: for name, connection and TLS together.

    Names below `localhost` are this machine. Many resolvers do not know them.
    """

    def __init__(self, url: str, ca: str, seconds: float) -> None:
        host, _, port = url.removeprefix("https://").partition("/")[0].partition(":")
        context = ssl.create_default_context(cadata=ca or None)
        super().__init__(host, int(port or 443), timeout=seconds, context=context)
        self._tls, self._seconds = context, seconds
        self.began = time.monotonic()

    def connect(self) -> None:
        """Connect to the first address that answers. Raise OSError."""
        deadline = time.monotonic() + self._seconds
        addresses = self._addresses()
        for index, address in enumerate(addresses):
            share = (deadline - time.monotonic()) / (len(addresses) - index)
            try:
                plain = socket.create_connection((address, self.port), timeout=max(share, 0.05))
            except OSError:
                if address == addresses[-1]:
                    raise
            else:
                plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                plain.settimeout(max(deadline - time.monotonic(), 0.05))
                self.sock = self._tls.wrap_socket(plain, server_hostname=self.host)
                return

    def _addresses(self) -> list[str]:
        if self.host == "localhost" or self.host.endswith(".localhost"):
            return list(_LOOPBACK)
        found: list[Any] = []

        def resolve() -> None:
            try:
                found.extend(socket.getaddrinfo(self.host, self.port, type=socket.SOCK_STREAM))
            except OSError as error:
                found.append(error)

        thread = threading.Thread(target=resolve, daemon=True)  # the resolver has no time limit of its own
        thread.start()
        thread.join(self._seconds)
        if not found:
            raise TimeoutError(f"no address for {self.host} within {self._seconds:g} s")
        if isinstance(found[0], OSError):
            raise found[0]
        return list(dict.fromkeys(str(each[4][0]) for each in found))


def opened(url: str, ca: str, seconds: float) -> Connection:
    """Return a connection that `ca` or the system's CAs have verified. Raise OSError."""
    connection = Connection(url, ca, seconds)
    try:
        connection.connect()
    except ssl.SSLCertVerificationError:
        if not ca:
            raise
        # Operators may have installed a public certificate since the login. Loading all CAs is slow.
        return opened(url, "", seconds)
    return connection
