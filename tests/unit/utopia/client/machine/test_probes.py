"""What a check of a container on this machine learns from a redirect."""

import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from utopia.client.machine import probes


@pytest.mark.parametrize(
    ("location", "is_named"),
    [
        *((f"http://{rest}", True) for rest in ("a.example", "A.example:443/login", "a.example:8080?b")),
        *((each, False) for each in ("/login", "https://a.example/login", "http://a.example.org/", "http://b/")),
    ],
)
def test_a_redirect_to_http_of_the_same_host_names_the_setting(location, is_named):
    class Redirect(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(302)
            self.send_header("Location", location)
            self.end_headers()

    with HTTPServer(("127.0.0.1", 0), Redirect) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        answer = probes.request(server.server_port, "/", "a.example")
    assert (answer.status, "`edge: {https_redirects: true}`" in answer.hint) == (302, is_named)
