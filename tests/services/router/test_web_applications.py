"""What web applications expect of the edge, from utopia.yaml to a request through HAProxy."""

from __future__ import annotations

import asyncio
import contextlib
import gzip
import http.client
import json
import random
import re
import threading
import zlib
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from router_lab import HOST, START_SECONDS, app, call, task, until

from services.console.platform import edge as probing
from services.console.releases.comparison import evidence, verdict
from utopia_lib.messages import canary_counts
from utopia_lib.model import definition
from utopia_lib.model.definition import canaries, files

pytestmark = pytest.mark.services

SITE, INTERNAL = "cart.example", "cart.shop"
PAGE = {"Accept": "text/html,application/xhtml+xml,*/*;q=0.8"}  # of a browser that opens one
TEXT = b"<p>The same words again.</p>" * 200


def document(members, page=b"", **settings):
    """Return the application of a file, and what Marathon has for it."""
    text = json.dumps({"name": "cart", "team": "shop", "port": 80, "routes": [SITE], **settings})
    read = files.attached(definition.read(text, "utopia.yaml", ""), "utopia.yaml", lambda _: page)
    labels = definition.marathon(read, "image")["labels"] | {"HAPROXY_0_VHOST": f"{SITE},{INTERNAL}"}
    return read, app("/shop/cart", members, labels=labels)


def publish(made, *edges):
    """Wait until the edges serve exactly the tasks of this document, with its labels."""
    marathon = edges[0].marathon
    marathon.put(made)
    for edge in edges:

        def is_known(edge=edge):
            apps = edge.ask("/api/state").json()["Apps"] or []  # null until the scheduler has answered
            found = [({task["Id"] for task in one["Tasks"]}, one["Labels"]) for one in apps if one["Id"] == made["id"]]
            return found == [({each["id"] for each in made["tasks"]}, made["labels"])]

        until(is_known, edge.problems)
        edge.settled()
        assert edge.problems() == []


def started(tasks, *names):
    return [task(name, tasks.start(name)) for name in names]


def request(edge, path="/", headers=(), source=HOST, host=SITE):
    """Return the response and its body. `headers` are pairs, so a name can come twice."""
    connection = http.client.HTTPConnection(HOST, edge.http, timeout=START_SECONDS, source_address=(source, 0))
    connection.putrequest("GET", path, skip_host=True, skip_accept_encoding=True)
    for name, value in (("Host", host), *headers):
        connection.putheader(name, value)
    connection.endheaders()
    response = connection.getresponse()
    body = response.read()
    connection.close()
    return response, body


class Visitor:
    """A browser, or with `source` a client that keeps no cookies."""

    def __init__(self, source=None):
        self.source, self.cookie = source, ""

    def served_by(self, edge, path="/"):
        headers = {} if self.source else {"Cookie": self.cookie} if self.cookie else PAGE
        response, body = request(edge, path, headers.items(), self.source or HOST)
        self.cookie = response.getheader("Set-Cookie", self.cookie).partition(";")[0]
        return json.loads(body)["name"]


def visitors(count):
    return [Visitor() for _ in range(count)], [Visitor(f"127.0.1.{number + 1}") for number in range(count)]


@pytest.mark.nightly
def test_visitors_keep_their_instance_at_edges_whose_slots_differ(make_edge, marathon, tasks):
    a, b, c, d = started(tasks, *"abcd")
    first = make_edge().start()
    publish(document([c], edge={"sticky": True})[1], first)
    reloads = first.health()["reloads"]
    publish(document([a, b, c], edge={"sticky": True})[1], first)
    second = make_edge().start()
    publish(marathon.apps["/shop/cart"], first, second)
    browsers, others = visitors(40)

    def places(group):
        found = [{each.served_by(edge) for edge in (first, second, first)} for each in group]
        assert {len(each) for each in found} == {1}
        return [each.pop() for each in found]

    of_browsers, of_others = places(browsers), places(others)
    assert set(of_browsers) == set(of_others) == {"a", "b", "c"}

    publish(document([a, b, c, d], edge={"sticky": True})[1], first, second)
    assert first.health()["reloads"] == reloads
    assert places(browsers) == of_browsers
    assert {now for was, now in zip(of_others, places(others), strict=True) if was != now} == {"d"}

    publish(document([b, c, d], edge={"sticky": True, "timeout": "9s"})[1], first, second)
    assert first.health()["reloads"] > reloads
    assert {was for was, now in zip(of_browsers, places(browsers), strict=True) if was != now} == {"a"}


def test_the_cookie_is_the_edges_own(edge, tasks):
    members = started(tasks, "a", "b")
    publish(document(members, edge={"sticky": True})[1], edge)
    first, _ = request(edge, headers=PAGE.items())
    cookie, _, rest = first.getheader("Set-Cookie").partition("; ")
    assert re.fullmatch(r"UTOPIA_SERVER_[0-9a-f]{8}=s[0-9a-f]{16}\.[0-9]+", cookie)
    assert (rest, first.getheader("Cache-Control")) == ("path=/; HttpOnly", "private")
    for sent, seen in (("{}", None), ("a=1; {}", "a=1"), ("{}; b=2", "b=2"), ("a=1; {}; b=2", "a=1; b=2")):
        again, body = request(edge, headers=[("Cookie", sent.format(cookie))])
        assert (again.getheader("Set-Cookie"), again.getheader("Cache-Control")) == (None, None)
        assert json.loads(body)["headers"].get("cookie") == seen
    name = cookie.partition("=")[0]
    for wrong in ("", "s1", "s1.", "x.%[src]", "a" * 3000 + ".1", "s0.1.2"):
        again, _ = request(edge, headers=[("Cookie", f"{name}={wrong}")])
        assert re.match(rf"{name}=s[0-9a-f]{{16}}\.[0-9]+;", again.getheader("Set-Cookie"))


@pytest.mark.nightly
def test_a_visitor_leaves_a_dead_instance_at_once(edge, tasks):
    members = started(tasks, "a", "b")
    publish(document(members, edge={"sticky": True})[1], edge)
    group = [Visitor(), Visitor("127.0.1.1")]
    dead = group[0].served_by(edge)
    tasks.stop(next(each["ports"][0] for each in members if each["id"] == dead))
    assert {each.served_by(edge) for each in group * 3} == {"a", "b"} - {dead}


@pytest.mark.nightly
def test_the_label_of_marathon_lb_holds_at_all_edges_and_reads_its_old_cookies(make_edge, marathon, tasks):
    a, b = started(tasks, "a", "b")
    labels = {"HAPROXY_0_VHOST": SITE, "HAPROXY_0_STICKY": "true"}
    first = make_edge().start()
    for members in ([b], [a, b]):
        publish(app("/s", members, labels=labels), first)
    second = make_edge().start()
    publish(marathon.apps["/s"], second)
    visitor = Visitor()
    assert len({visitor.served_by(edge) for edge in (first, second) * 3}) == 1
    old = {"Cookie": "UTOPIA_SERVER=s1"}
    assert [edge.get(SITE, headers=old).json()["name"] for edge in (first, second) * 2] == ["b", "a"] * 2


def begin_canary(edge, tasks, share):
    read, parent = document(started(tasks, "old"), edge={"sticky": True}, update={"canary": share})
    own = canaries.definition(read, definition.marathon(read, "image"), ["example"])
    publish(parent, edge)
    return app(own["id"], started(tasks, "new"), labels=own["labels"] | {"UTOPIA_RELEASE": "2"})


def counted(edge):
    return canary_counts.read(edge.ask("/api/canary?app=/shop/cart&release=2").json())


def test_a_page_and_its_scripts_come_from_one_side_of_a_canary(edge, tasks):
    canary = begin_canary(edge, tasks, "50%")
    browsers, others = visitors(40)
    earlier = browsers[:25]
    assert {each.served_by(edge) for each in earlier} == {"old"}
    publish(canary, edge)
    sides = {each: {each.served_by(edge, path) for path in ("/", "/app.js", "/app.js")} for each in browsers + others}
    for group in (earlier, browsers, others):
        assert {"+".join(sorted(sides[each])) for each in group} == {"old", "new"}
    found = counted(edge)
    for side in (found.old, found.new):
        assert sum(each.requests for each in side.groups) == sum(each.timed for each in side.groups) == side.requests
        mean = 10 ** (sum(each.logs for each in side.groups) / side.requests / 100) / 1000
        bucket = sum(side.times.elements()) / side.requests  # not the median: a busy machine moves it far from the mean
        assert mean == pytest.approx(canary_counts.milliseconds(bucket), rel=0.2)
    publish(canary | {"instances": 0}, edge)
    until(lambda: {each.served_by(edge) for each in others} == {"old"}, "the canary keeps its visitors")
    assert {each.served_by(edge) for each in browsers + others} == {"old"}


@pytest.mark.nightly
def test_one_visitor_cannot_stop_a_canary_but_many_can(edge, tasks):
    publish(begin_canary(edge, tasks, "25%"), edge)
    group = [Visitor() for _ in range(300)]
    sides = [each.served_by(edge) for each in group]
    assert 40 < Counter(sides)["new"] < 115
    heavy = group[sides.index("new")]
    for _ in range(100):
        heavy.served_by(edge, "/fail=new")
    known = evidence.add({}, {"edge": counted(edge)}, 0)
    assert counted(edge).new.failed == sum(each.failed for each in counted(edge).new.groups) == 100
    assert verdict.judge(known).result == verdict.TOO_FEW
    for each in group:
        each.served_by(edge, "/fail=new")
    assert verdict.judge(evidence.add(known, {"edge": counted(edge)}, 1)).result == verdict.WORSE


@pytest.fixture
def site():
    """Yield the port of a server that answers /TYPE with TEXT, and /TYPE?stream with only a first part."""
    over = threading.Event()

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def handle(self):
            with contextlib.suppress(ConnectionError):  # of health checks
                super().handle()

        def do_GET(self):
            kind, _, way = self.path[1:].partition("?")
            body = gzip.compress(TEXT) if way == "packed" else TEXT
            self.protocol_version = "HTTP/1.0" if way == "old" else "HTTP/1.1"
            self.send_response(200)
            self.send_header("Content-Type", kind)
            self.send_header("Cache-Control", "no-transform" if kind.endswith("as-it-is") else "no-cache")
            if way == "packed":
                self.send_header("Content-Encoding", "gzip")
            self.send_header(*(("Transfer-Encoding", "chunked") if way == "stream" else ("Content-Length", len(body))))
            self.end_headers()
            self.wfile.write(b"%x\r\n%s\r\n" % (len(body), body) if way == "stream" else body)
            if way == "stream":
                over.wait()
                self.close_connection = True

        def log_message(self, *args):
            """Log nothing."""

    server = ThreadingHTTPServer((HOST, 0), Handler)
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    yield server.server_port
    over.set()
    server.shutdown()
    server.server_close()


def test_compression(edge, site):
    accepts = [("Accept-Encoding", "gzip, deflate, br")]
    publish(document([task("a", site)], edge={"timeout": "9s"})[1], edge)
    assert request(edge, "/text/html", accepts)[1] == TEXT
    publish(document([task("a", site)], edge={"compress": True})[1], edge)
    for path in ("/text/html;charset=utf-8", "/text/javascript", "/application/json", "/text/css?packed"):
        response, body = request(edge, path, accepts)
        assert (response.getheader("Content-Encoding"), gzip.decompress(body)) == ("gzip", TEXT)
        assert len(body) < len(TEXT) / 10
    assert request(edge, "/text/html", accepts)[0].getheader("Vary") == "Accept-Encoding"
    assert request(edge, "/text/html")[1] == request(edge, "/image/png", accepts)[1] == TEXT
    assert request(edge, "/text/html?old", accepts)[1] == TEXT


@pytest.mark.parametrize(
    ("kind", "held"),
    [
        ("text/event-stream", 0),
        ("text/plain", 0),
        ("application/x-ndjson", 0),
        ("text/html;as-it-is", 0),
        ("text/html", 600),
    ],
)
def test_streams_pass_compression(edge, site, kind, held):
    """HAProxy 2.6 keeps the last bits of a compressed part until the next one."""
    publish(document([task("a", site)], edge={"compress": True})[1], edge)
    connection = http.client.HTTPConnection(HOST, edge.http, timeout=30)  # less than the edge waits for more
    connection.request("GET", f"/{kind}?stream", headers={"Host": SITE, "Accept-Encoding": "gzip"})
    response, received = connection.getresponse(), b""
    unpack = zlib.decompressobj(31).decompress if response.getheader("Content-Encoding") else bytes
    while len(received) < len(TEXT) - held:
        received += unpack(response.read1())
    connection.close()
    assert TEXT.startswith(received)


FORGED = (
    *(f"X-Forwarded-{name}" for name in ("For", "Proto", "Host", "Port", "Ssl", "Protocol", "Prefix", "Scheme")),
    *("Forwarded", "X-Real-IP", "X-Client-IP", "True-Client-IP", "CF-Connecting-IP", "X-Original-Forwarded-For"),
    *("Script-Name", "X-Script-Name", "Path-Info", "Remote-User", "X-Original-URL", "X-Url-Scheme"),
)


def test_no_forwarding_header_of_a_client_arrives(edge, tasks):
    routes = [SITE, {"route": f"{SITE}/api", "strip": True}]
    publish(document(started(tasks, "a"), routes=routes)[1], edge)
    rng = random.Random(64)
    own = {"x-forwarded-for": HOST, "x-real-ip": HOST, "x-forwarded-proto": "http", "x-forwarded-host": SITE}
    for path, prefix in [("/", {}), ("/api/x", {"x-forwarded-prefix": "/api"})] * 15:
        names = ["".join(rng.choice("-_" if c == "-" else c + c.swapcase()) for c in name) for name in FORGED * 2]
        sent = [(name, "forged") for name in (*FORGED, *names)] + [("api_key", "mine")]
        seen = json.loads(request(edge, path, sent)[1])["headers"]
        del seen["x-request-id"], seen[""]
        assert seen == {"host": SITE, "api_key": "mine", **own, **prefix}


def errors(edge):
    """Return the numbers of answers with a status from 500, by frontend or backend."""
    text = call(edge.stats, "/metrics").text
    found = re.findall(r'_(?:front|back)end_http_responses_total\{proxy="([^"]+)",code="5xx"\} ([1-9]\d*)', text)
    return {name: int(count) for name, count in found}


def test_the_maintenance_page_is_no_error_of_the_application(edge, tasks):
    members = started(tasks, "a")
    settings = {"maintenance": True, "maintenance_page": "Back at 5 <b>& $HOME %[src] ü", "allow": HOST}
    read, made = document(members, edge=settings, health="/health")
    publish(made, edge)
    for method in ("GET", "POST"):
        answer = edge.get(SITE, "/cart", method=method)
        assert (answer.status, answer.headers["retry-after"], answer.headers["cache-control"]) == (
            503,
            "300",
            "no-store",
        )
        assert "Back at 5 &lt;b&gt;&amp; $HOME %[src] ü" in answer.text
    until(lambda: errors(edge) == {"web": 2, "maintenance": 2}, lambda: str(errors(edge)))
    assert request(edge, source="127.0.0.2")[0].status == 403
    assert edge.name(INTERNAL) == "a"
    address = f"{HOST}:{edge.http}"
    assert asyncio.run(probing.probe_application([address], SITE, read)) == ([address], {})
    assert asyncio.run(probing.probe([address], SITE, "/health")) == ([address], {})
    publish(document([], edge=settings)[1], edge)
    assert "Back at 5" in edge.get(SITE).text
    publish(document(members, edge=settings | {"maintenance": False})[1], edge)
    assert edge.name(SITE) == "a"


@pytest.mark.nightly
def test_a_file_of_the_largest_size_is_served_as_it_is(edge):
    rng = random.Random(6)
    page = "".join(rng.choices([*map(chr, range(1, 128)), "ü", "\U0001f527", "%[src]", "${HOME}"], k=7000)).encode()
    page = page.ljust(8192, b"'")
    publish(document([], page, edge={"maintenance": True, "maintenance_page": {"file": "down.html"}})[1], edge)
    response, body = request(edge)
    assert (response.status, body) == (503, page)


@pytest.mark.nightly
def test_error_pages_name_nothing_internal(edge, tasks):
    members, answers = started(tasks, "a"), []
    tasks.hold()
    publish(document(members, edge={"timeout": "1s", "allow": HOST})[1], edge)
    answers += [request(edge, host="other.example"), request(edge, source="127.0.0.2"), request(edge, host="a" * 300)]
    answers += [request(edge, "/drop=a"), request(edge, "/slow")]
    tasks.stop(members[0]["ports"][0])
    answers.append(request(edge))
    publish(document([], edge={"timeout": "1s"})[1], edge)
    answers.append(request(edge))
    assert [response.status for response, _ in answers] == [404, 403, 400, 502, 504, 503, 503]
    for response, body in answers:
        shown = f"{response.getheaders()} {body.decode()}".lower()
        assert not re.search(r"shop|cart|task|instance|backend|cluster|haproxy|utopia|marathon|127\.0", shown), shown
