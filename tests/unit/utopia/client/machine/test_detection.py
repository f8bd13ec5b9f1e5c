"""What `init` concludes from the answers of a server, and from the sockets of a container."""

import socketserver
import threading

import pytest

from utopia.client.machine import container, detection

HOST = "cart.example.com"


def detected(answer, port=8000, host=HOST):
    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            self.request.sendall(answer(self.request.recv(4096).decode()).encode())

    with socketserver.TCPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            return detection.protocol(port, server.server_address[1], host)
        finally:
            server.shutdown()


def strict(request):
    """Answer like Django with ALLOWED_HOSTS, SECURE_SSL_REDIRECT and APPEND_SLASH."""
    path = request.split()[1]
    if f"Host: {HOST}\r" not in request:
        return "HTTP/1.0 400 -\r\n\r\n"
    if "X-Forwarded-Proto: https" not in request:
        return f"HTTP/1.0 301 -\r\nLocation: https://{HOST}{path}\r\n\r\n"
    status = {"/health": 301, "/health/": 200}.get(path, 404)
    return f"HTTP/1.0 {status} -\r\n\r\n"


def test_a_server_with_production_settings_gets_a_path_that_exists():
    found = detected(strict)
    assert (found.path, found.status, found.tcp, found.notes) == ("/health/", 200, None, ())


def test_a_rejected_host_name_is_named():
    found = detected(strict, host="cart.localhost")
    assert (found.path, found.tcp) == ("/", None)
    assert "host name cart.localhost" in found.notes[0]


@pytest.mark.parametrize(
    ("statuses", "others", "path"),
    [
        ({}, 400, "/"),
        ({}, 421, "/"),
        ({}, 500, "/"),
        ({"/": 502}, 404, "/"),
        ({"/health": 503, "/": 200}, 404, "/health"),
        ({"/": 200}, 500, "/"),  # a route such as /:id
        ({"/ping": 200, "/": 500}, 404, "/ping"),
        *(({}, status, "") for status in (401, 403, 404, 426, 501)),  # these may be normal
        ({"/": 400}, 404, ""),
    ],
)
def test_a_failing_check_is_not_replaced_by_a_weaker_one(statuses, others, path):
    found = detected(lambda request: f"HTTP/1.0 {statuses.get(request.split()[1], others)} -\r\n\r\n")
    assert found.path == path


@pytest.mark.parametrize(
    ("kind", "others", "path"), [("html", 200, "/"), ("html", 404, "/health"), ("json", 200, "/health")]
)
def test_the_page_for_every_path_is_no_health_path(kind, others, path):
    def answer(request):
        status = 200 if request.split()[1] in ("/", "/health") else others
        return f"HTTP/1.0 {status} -\r\nContent-Type: text/{kind}\r\n\r\n"

    assert detected(answer).path == path


def test_an_endless_redirect_is_named():
    found = detected(lambda request: strict(request.replace("X-Forwarded", "Ignored")))
    assert (found.path, "X-Forwarded-Proto" in found.notes[0]) == ("/", True)


@pytest.mark.parametrize(("answer", "port", "tcp"), [("", 5432, 15432), ("-ERR unknown\r\n", 6379, 15379)])
def test_a_database_gets_a_port_of_the_edges(answer, port, tcp):
    found = detected(lambda _request: answer, port)
    assert (found.path, found.tcp) == ("", tcp)


def test_an_error_of_the_engine_is_no_empty_list_of_ports():
    assert container.ports_in('OCI runtime exec failed: exec: "cat": executable file not found in $PATH') is None


def test_every_loopback_address_is_hidden():
    addresses = ["00000000", "0" * 32, "0100007F", "0101007F", "0" * 16 + "FFFF00000100007F", "0" * 24 + "01000000"]
    rows = [f" {port}: {address}:000{port} 0:0 0A" for port, address in enumerate(addresses, 1)]
    assert container.ports_in("\n".join(["sl local_address", *rows])) == ([1, 2], [3, 4, 5, 6])
