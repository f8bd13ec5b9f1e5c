"""The application of e2e/applications/test_links.py. It answers with $WHO, and calls others.

    serve           HTTP on 8080 and 9000, and UDP on 5353
    call PLACE...   print the answer of each HOST:PORT, HOST:PORT/udp or NAME@HOST:PORT (with the header Host)

GET /new/PLACE starts steady calls with a new connection each, and GET /same/PLACE with only one. GET /stop counts them.
"""

import json
import os
import socket
import socketserver
import sys
import threading
from collections import Counter

SECONDS = 10
WATCHES = {}
STOP = threading.Event()


def exchange(stream, host, path=""):
    stream.write(f"GET /{path} HTTP/1.1\r\nHost: {host}\r\n\r\n".encode())
    stream.flush()
    if not (status := head(stream)):
        return "closed"
    return stream.readline().decode().strip() if status[1] == "200" else status[1]


def head(stream):
    """Return the words of the first line, and skip the headers."""
    words = stream.readline().decode().split()
    while words and stream.readline().strip():
        pass
    return words


def answers(place):
    """Yield answers over one connection. The first failure is the last answer."""
    address, _, path = place.partition("/")
    name, _, address = address.rpartition("@")
    host, port = address.split(":")
    try:
        with socket.socket(type=socket.SOCK_DGRAM if path == "udp" else socket.SOCK_STREAM) as connection:
            connection.settimeout(SECONDS)
            connection.connect((host, int(port)))
            while path == "udp":
                connection.send(b"?")
                yield connection.recv(100).decode()
            with connection.makefile("rwb") as stream:
                while True:
                    yield exchange(stream, name or host, path)
    except socket.gaierror:
        yield "unknown name"
    except ConnectionRefusedError:
        yield "refused"
    except OSError as error:
        yield repr(error)


def watch(kind, place):
    same, counts = answers(place), Counter()

    def once():
        counts[next(same if kind == "same" else answers(place), "closed")] += 1

    def repeat():
        while not STOP.wait(0.05):
            once()
        once()

    once()
    thread = threading.Thread(target=repeat)
    WATCHES[f"{kind}/{place}"] = thread, counts
    thread.start()


def stop():
    STOP.set()
    for thread, _ in WATCHES.values():
        thread.join()
    STOP.clear()
    return json.dumps({name: WATCHES.pop(name)[1] for name in list(WATCHES)})


class Http(socketserver.StreamRequestHandler):
    def handle(self):
        while request := head(self.rfile):
            kind, _, place = request[1][1:].partition("/")
            if place:
                watch(kind, place)
            text = stop() if kind == "stop" else f"{os.environ['WHO']} {self.server.server_address[1]}"
            self.wfile.write(f"HTTP/1.1 200 OK\r\nContent-Length: {len(text) + 1}\r\n\r\n{text}\n".encode())


class Udp(socketserver.DatagramRequestHandler):
    def handle(self):
        self.wfile.write(f"{os.environ['WHO']} udp".encode())


if __name__ == "__main__":
    if sys.argv[1] == "serve":
        servers = [socketserver.ThreadingTCPServer(("", port), Http) for port in (9000, 8080)]
        for server in servers:
            threading.Thread(target=server.serve_forever).start()
        socketserver.UDPServer(("", 5353), Udp).serve_forever()
    sys.stdout.write(json.dumps({place: next(answers(place)) for place in sys.argv[2:]}) + "\n")
