"""A server for tests of canaries. It answers with VERSION after MILLISECONDS, and fails one request in FAILS."""

import contextlib
import itertools
import os
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def server(address, config, is_alive=lambda: True):
    """Return the server. Unless it `is_alive`, it drops requests as a killed program would."""
    numbers, fails = itertools.count(1), int(config.get("FAILS", 0))

    class Handler(BaseHTTPRequestHandler):
        def handle(self):
            with contextlib.suppress(ConnectionError):  # health checks do not wait for the whole answer
                super().handle()

        def do_GET(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            time.sleep(int(config.get("MILLISECONDS", 30)) / 1000)
            if is_alive():
                body = config["VERSION"].encode()
                self.send_response(500 if fails and self.path != "/health" and next(numbers) % fails == 0 else 200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

        def do_POST(self):
            self.do_GET()

        def log_message(self, *_):
            """Log no requests."""

    return ThreadingHTTPServer(address, Handler)


if __name__ == "__main__":
    os.write(1, f"version {os.environ['VERSION']} starts\n".encode())
    server(("", 8080), os.environ).serve_forever()
