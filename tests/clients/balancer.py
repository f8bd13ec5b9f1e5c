"""Call an edge as a load balancer does, with the cases that both providers must answer alike."""

from __future__ import annotations

import contextlib
import http.client
import json
import random
import ssl

HOST, PROXY, OUTER, CLIENT, FORGED = "127.0.0.1", "127.0.0.9", "198.51.100.3", "203.0.113.7", "10.1.0.1"
TRUSTED = [PROXY, "198.51.100.0/28", "2001:db8:1::/48", *(f"192.0.2.{number}" for number in range(80))]
# The lines of X-Forwarded-For from PROXY, and the client that they name.
CHAINS = [
    ([CLIENT], CLIENT),
    ([], PROXY),
    ([f"{FORGED}, {CLIENT}"], CLIENT),
    ([f"{FORGED},\t{CLIENT}"], CLIENT),
    ([*[FORGED] * 20, CLIENT], CLIENT),
    ([f"{FORGED}, " * 1000 + CLIENT], CLIENT),
    ([f'{FORGED}, ", {CLIENT}'], CLIENT),
    ([f"{FORGED}, {OUTER}, {CLIENT}"], CLIENT),
    ([f"{FORGED},{CLIENT},{OUTER}"], CLIENT),
    ([f"{FORGED}, {CLIENT}", "2001:db8:1::1", OUTER, OUTER], CLIENT),
    ([OUTER], OUTER),
    ([f"{CLIENT}:4711"], CLIENT),
    *(([form], "2001:db8::7") for form in ("2001:db8::7", "[2001:db8::7]", "[2001:db8::7]:4711")),
    *(([f"{FORGED}, {wrong}"], PROXY) for wrong in ("unknown", "10.1", "7", f"{FORGED}.example", "10.1.0.256")),
    ([f"{FORGED}, unknown, {OUTER}"], OUTER),
]
# The end of Host and the headers from PROXY, and the scheme and port that they name.
ORIGINS = [
    ("", {}, "http", "80"),
    *(("", {"proto": [each]}, "https", "443") for each in ("https", "HTTPS", "wss", "http, https")),
    *(("", {"proto": each}, "http", "80") for each in (["https", "http"], ["https,http"], ["ftp"], [""])),
    (":8443", {"proto": ["https"], "port": ["81"]}, "https", "8443"),
    ("", {"proto": ["https"], "port": ["1", "8443"]}, "https", "8443"),
    *(("", {"proto": ["https"], "port": [each]}, "https", "443") for each in ("443", "80", "0", "65536", "1@a")),
]
SECURE = {"proto": ["https"], "port": ["8443"], "for": [FORGED]}


def addresses():
    """Return paths with queries, also longer ones than the 1,024 bytes of HAProxy's log."""
    draw, parts = random.Random(1), [*"aZ9/&=+,;:@~'?", "%2F", "%25", "%C3%A4"]
    long = ("".join(draw.choices(parts, k=size)) for size in (700, 1100, 4000, 9000))
    return ["/", "//a?", *(start + text for text in long for start in ("/", "/a?b=")), "/" + "a" * 8000]


class Balancer(contextlib.AbstractContextManager):
    """One connection from `source`, which stays open between requests."""

    def __init__(self, port, source=PROXY, *, tls=False):
        kind = http.client.HTTPSConnection if tls else http.client.HTTPConnection
        more = {"context": ssl._create_unverified_context()} if tls else {}
        self._connection = kind(HOST, port, timeout=60, source_address=(source, 0), **more)

    def __exit__(self, *error):
        self._connection.close()

    def send(self, host, forwarded, path="/", method="GET"):
        """Return the status and Location. `forwarded`: the lines of each header, by its name after X-Forwarded-."""
        answer, _ = self._exchange(host, forwarded, path, method)
        return answer.status, answer.headers["Location"]

    def redirected(self, host, forwarded, location):
        """Return what arrives of the Location with which the application answers."""
        return self.send(host, forwarded, f"/location={location.replace('#', '%23')}")[1]

    def seen(self, host, forwarded):
        """Return the last client, scheme and port in the headers that the application received."""
        headers = json.loads(self._exchange(host, forwarded, "/", "GET")[1])["headers"]
        return tuple(headers.get(f"x-forwarded-{name}") for name in ("for", "proto", "port"))

    def _exchange(self, host, forwarded, path, method):
        self._connection.putrequest(method, path, skip_host=True)
        self._connection.putheader("Host", host)
        for name, lines in forwarded.items():
            for line in lines:
                self._connection.putheader(f"X-Forwarded-{name}", line)
        self._connection.endheaders()
        answer = self._connection.getresponse()
        return answer, answer.read()


def redirects(host, origin):
    """Return each Location of an application, and what a visitor of `origin` gets with `edge.https_redirects`."""
    own = (host, host.upper(), f"{host}.", *(f"{host}:{port}" for port in (80, 443, 8080, 8443)))
    rests = ("", "/", "?a=http://b/", "#a/b", "/a;jsessionid=1?b=c,d&e=%2F\\1#f", "/@a", "/" + "a" * 5000)
    others = (f"{host}.example", f"a.{host}", f"a{host}", f"{host}@a.example", f"{host}:80@a.example", "[::1]:80")
    kept = ("/a", "a", f"//{host}/a", f"https://{host}:81/", f"ftp://{host}/", f"/?next=http://{host}/")
    return {
        **{f"{scheme}://{each}{rest}": origin + rest for scheme in ("http", "HTTP") for each in own for rest in rests},
        **{each: each for each in (*kept, *(f"http://{other}/?to=http://{host}/" for other in others))},
    }
