"""The directory of an ACME server on loopback, with scripted renewal information (RFC 9773)."""

from __future__ import annotations

import json
import ssl
import threading
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def window(start, end):
    """Return the renewal information for two Unix times."""
    first, last = (datetime.fromtimestamp(each, UTC).strftime("%FT%T.%f000Z") for each in (start, end))
    return {"suggestedWindow": {"start": first, "end": last}}


class Directory(ThreadingHTTPServer):
    """`advise`: from a certificate's id to status, headers and body; None for a CA without renewal information.

    `tls`: a PEM file. `entries`: the other URLs of the directory.
    """

    def __init__(self, tls, advise, entries=(), port=0):
        super().__init__(("127.0.0.1", port), _Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(tls)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.advise, self.entries, self.requests = advise, dict(entries), []
        self.url = f"https://127.0.0.1:{self.server_port}/dir"
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def stop(self):
        self.shutdown()
        self.server_close()


class _Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        own = self.server
        own.requests.append(self.path)
        if self.path == "/dir":
            status, headers, body = 200, {}, own.entries | ({"renewalInfo": f"{own.url}/ari/"} if own.advise else {})
        else:
            status, headers, body = own.advise(self.path.removeprefix("/dir/ari/"))
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(data)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, *args):
        """Log nothing."""
