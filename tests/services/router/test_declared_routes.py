"""`routes` and `edge` of utopia.yaml, from the file to a request through HAProxy."""

from __future__ import annotations

import asyncio
import contextlib
import http.client
import json
import socket
import ssl
import subprocess
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Thread

import pytest
from clients.balancer import ORIGINS, PROXY, SECURE, Balancer, addresses
from router_lab import HOST, START_SECONDS, app, call, free_port, listens, task, until, vhost
from samples.self_signed import certificate

from bootstrap.base import engine
from services.console.platform import edge as probing
from utopia_lib.model import definition
from utopia_lib.model.definition.marathon import rule_routes

pytestmark = pytest.mark.services

INSIDE = "127.0.0.2"  # a client of the allowed network
DEBIAN_PYTHON = "/usr/bin/python3"
GRPC = str(Path(__file__).with_name("grpc_echo.py"))


@pytest.fixture(scope="module")
def settings(tmp_path_factory, zookeeper):
    folder = tmp_path_factory.mktemp("certificates")
    (folder / "edge.pem").write_bytes(certificate("echo.example"))
    return {
        "certificates_dir": str(folder),
        "https_port": free_port(),
        "redirect_ports": {"10080": 10443},
        "service_ports": True,
        "trusted_proxies": [PROXY],
        "zookeeper_hosts": [zookeeper.address],
        "zookeeper_path": "/declared/state",
    }


@pytest.fixture
def deploy(edge, marathon):
    """Yield a function that does with a file what the console does, for a task at `port`."""
    ruled = set()
    until(lambda: edge.health()["zookeeper"]["connected"], edge.health)

    def run(identity, port, second=None, **more):
        team, name = identity.split("/")
        read = definition.read(json.dumps({"name": name, "team": team, "port": 80, **more}), "utopia.yaml", "")
        made = definition.marathon(read, "image")
        if in_rule := rule_routes(read, read.routes):
            hosts = dict.fromkeys([*filter(definition.routes.is_plain, in_rule), f"{name}.{team}"])
            rule = {"id": made["id"], "acl": f"hdr(host) -i {' '.join(hosts)}"}
            assert edge.ask("/api/services", "POST", body=rule).status == 200
            ruled.add(made["id"])
        service_ports = [free_port(), free_port()]
        tasks = [task(f"{name}.{port}", port, second or port)]
        made["env"] |= {"BAMBOO_TCP_PORT": str(service_ports[0])} if read.tcp else {}
        marathon.put(app(made["id"], tasks, labels=made["labels"], env=made["env"], ports=service_ports))
        until(lambda: f"{name}.{port}" in edge.ask("/api/routes").text, edge.problems)
        edge.settled()
        return read, service_ports

    yield run
    for identity in ruled:
        edge.ask(f"/api/services{identity}", "DELETE")


def status(port, host, path="/", source=HOST, *, tls=False):
    connection = http.client.HTTPConnection(HOST, port, timeout=START_SECONDS, source_address=(source, 0))
    connection.connect()
    if tls:
        connection.sock = ssl._create_unverified_context().wrap_socket(connection.sock)
    try:
        connection.request("GET", path, headers={"Host": host})
        return connection.getresponse().status
    finally:
        connection.close()


def test_paths_and_wildcards(edge, deploy, tasks):
    deploy("shop/web", tasks.start("web"), routes=["shop.example", "eu.shop.example"])
    deploy("shop/api", tasks.start("api"), routes=["shop.example/api", "*.shop.example/api"])
    deploy("shop/any", tasks.start("any"), routes=["*.shop.example"])
    expected = {
        ("shop.example", "/"): "web",
        ("shop.example", "/api"): "api",
        ("SHOP.example:80", "/API/x?y=1"): "api",
        ("shop.example", "/apiary"): "web",
        ("eu.shop.example", "/api"): "web",
        ("us.shop.example", "/"): "any",
        ("us.shop.example", "/api/"): "api",
        ("a.us.shop.example", "/"): None,
        ("usshop.example", "/"): None,
    }
    assert {request: edge.name(*request) for request in expected} == expected
    assert edge.get("shop.example", "/api/x").json()["path"] == "/api/x"
    assert edge.problems() == []


def test_allowed_networks_hold_on_every_way(edge, deploy, tasks, settings):
    routes = ["in.example", "shared.example/in", "*.in.example", {"route": "db.example", "port": "db"}]
    _, service_ports = deploy("shop/in", tasks.start("in"), routes=routes, edge={"allow": [INSIDE]}, ports={"db": 81})
    for host in ("in.example", "shared.example", "a.in.example", "in.shop", "db.example"):
        for port, tls in ((edge.http, False), (settings["https_port"], True)):
            assert [status(port, host, "/in", source, tls=tls) for source in (HOST, INSIDE)] == [403, 200]
    assert edge.get("in.example", headers={"X-Forwarded-For": INSIDE}).status == 403
    assert edge.get("other.example", "/shop/in/").status == 404
    assert not any(map(listens, service_ports))


def test_allowed_networks_hold_for_a_tcp_port(edge, marathon, tasks):
    read = definition.read(f"{{name: db, team: shop, port: 80, tcp: 15432, edge: {{allow: {INSIDE}}}}}", "", "")
    labels, port = definition.marathon(read, "image")["labels"], free_port()
    marathon.put(app("/shop/db", [task("db", tasks.start("db"))], labels=labels, env={"BAMBOO_TCP_PORT": str(port)}))
    until(lambda: listens(port), edge.problems)
    assert status(port, "db", source=INSIDE) == 200
    with pytest.raises(ConnectionError):
        status(port, "db")
    assert edge.problems() == []


def test_https_only_spares_other_applications(edge, deploy, tasks, settings):
    read, _ = deploy("shop/safe", tasks.start("safe"), routes=["safe.example/a"], edge={"https_only": True})
    answer, port = edge.get("safe.example", "/a?b=1"), settings["https_port"]
    assert (answer.status, answer.headers["location"]) == (301, f"https://safe.example:{port}/a?b=1")
    for method, code in {"HEAD": 301, "POST": 308, "PUT": 308, "PATCH": 308, "DELETE": 308, "OPTIONS": 308}.items():
        other = edge.get("safe.example", "/a?b=1", method=method)
        assert (other.status, other.headers["location"]) == (code, answer.headers["location"])
    assert edge.get("safe.example:10080", "/a?b=1").headers["location"] == "https://safe.example:10443/a?b=1"
    assert status(port, "safe.example", "/a", tls=True) == 200
    assert edge.name("safe.shop") == "safe"
    served = tasks.served["safe"]
    found = asyncio.run(probing.probe_application([f"{HOST}:{edge.http}"], "safe.example", read))
    assert (len(found.serving), found.failing, tasks.served["safe"]) == (1, {}, served + 1)


def test_tcp_beside_routes_to_a_second_port(edge, deploy, tasks):
    routes = [{"route": "mq.example", "port": "ui"}, {"route": "all.example/m.q", "port": "ui", "strip": True}]
    read, (tcp, _) = deploy(
        "shop/mq", tasks.start("amqp"), tasks.start("ui"), tcp=15000, ports={"ui": 81}, routes=routes
    )
    assert call(tcp, "/").json()["name"] == "amqp"
    assert [edge.name("mq.example"), edge.name("mq.shop"), edge.name("x.example", "/shop/mq/")] == ["ui", None, None]
    for path, left in {"/m.q": "/", "/M.q/?a=/m.q": "/?a=/m.q", "/m.q/m.q/A%20b": "/m.q/A%20b"}.items():
        seen = edge.get("all.example", path, headers={"X-Forwarded-Prefix": "/other"}).json()
        assert (seen["name"], seen["path"], seen["headers"]["x-forwarded-prefix"]) == ("ui", left, "/m.q")
    assert edge.get("mq.example", "/m.q/a").json()["path"] == "/m.q/a"
    found = asyncio.run(probing.probe_application([f"{HOST}:{edge.http}"], "mq.example", read))
    assert (len(found.serving), found.failing, edge.problems()) == (1, {}, [])


def test_redirects_behind_a_proxy(edge, deploy, tasks):
    deploy("shop/new", tasks.start("new"), routes=["new.example", {"route": "old.example", "redirect": "new.example"}])
    with Balancer(edge.http) as proxy, Balancer(edge.http, HOST) as client:
        for end, forwarded, scheme, port in ORIGINS:
            suffix = "" if port in ("80", "443") else f":{port}"
            assert proxy.send(f"old.example{end}", forwarded) == (301, f"{scheme}://new.example{suffix}/")
        for address in addresses():
            assert client.send("old.example", SECURE, address) == (301, f"http://new.example{address}")


def test_redirects(edge, deploy, tasks, marathon, settings):
    routes = ["new.example", "old.example/stays"]
    routes += [{"route": each, "redirect": "new.example"} for each in ("old.example", "*.old.example")]
    routes += [{"route": "new.example/blog", "redirect": "blog.example", "strip": True}]
    deploy("shop/new", tasks.start("new"), routes=routes)
    long = f"/A%20b?c={'d' * 3000}"
    for (method, host, path), expected in {
        ("GET", "old.example", long): (301, f"http://new.example{long}"),
        ("POST", "eu.old.example:10080", "//a"): (308, "http://new.example:10080//a"),
        ("HEAD", "new.example", "/blog/a?b"): (301, "http://blog.example/a?b"),
    }.items():
        answer = edge.get(host, path, method=method)
        assert (answer.status, answer.headers["location"]) == expected
    secure = http.client.HTTPSConnection(HOST, settings["https_port"], context=ssl._create_unverified_context())
    secure.request("GET", "/a", headers={"Host": "old.example"})
    assert secure.getresponse().headers["location"] == "https://new.example/a"
    secure.close()
    assert edge.name("old.example", "/stays") == edge.name("new.example") == "new"
    assert "old.example" in edge.ask("/api/routes").json()["/shop/new"]["routes"], "so it gets a certificate"
    marathon.put(vhost("/pay/late", "old.example", []))
    assert "old.example belongs to /shop/new" in str(until(edge.problems, "another team gets the name"))


def test_a_route_that_gets_options_always_answers(edge, deploy, tasks, marathon):
    port = tasks.start("www")
    deploy("shop/www", port, routes=["www.example"])
    read = definition.read("{name: www, team: shop, port: 80, routes: [{route: www.example, redirect: a.b}]}", "", "")
    marathon.put(app("/shop/www", [task(f"www.{port}", port)], labels=definition.marathon(read, "image")["labels"]))
    seen = set()
    until(lambda: seen.add(edge.get("www.example").status) or 301 in seen, lambda: seen)
    assert seen <= {200, 301}


def test_an_instance_is_reached_only_with_each_routed_port(edge, marathon, tasks):
    read = definition.read(
        "{name: a, team: b, port: 80, ports: {ui: 81}, routes: [c.d/e, {route: c.d, port: ui}]}", "", ""
    )
    labels, second = definition.marathon(read, "image")["labels"], free_port()
    marathon.put(app("/b/a", [task("both", tasks.start("main"), second)], labels=labels, deployments=[{"id": "one"}]))
    until(lambda: f":{second}" in marathon.reported.get("unreached", {}).get("both", ""), lambda: marathon.reported)
    assert "both" not in marathon.reported["reached"]
    tasks.start("ui", second)
    until(lambda: "both" in marathon.reported["reached"], lambda: marathon.reported)


def test_the_timeout_is_that_of_the_application(edge, deploy):
    with socket.create_server((HOST, 0), backlog=500) as silent:
        deploy("shop/slow", silent.getsockname()[1], routes=["slow.example"], edge={"timeout": "1s"})
        connection = http.client.HTTPConnection(HOST, edge.http, timeout=45)  # less than the default of the edge
        connection.request("GET", "/", headers={"Host": "slow.example"})
        assert connection.getresponse().status == 504
        connection.close()


def test_the_limits_of_headers_in_the_guide(edge, deploy, tasks):
    deploy("shop/big", tasks.start("big"), routes=["big.example"])
    requests = (
        {"Cookie": "x" * 15_000},
        {"Cookie": "x" * 16_000},
        *({f"H{n}": "x" for n in range(most)} for most in (95, 105)),
    )
    assert [edge.get("big.example", headers=each).status for each in requests] == [200, 400, 200, 400]


@pytest.fixture
def grpc_server():
    with serving_grpc() as port:
        yield port


@contextlib.contextmanager
def serving_grpc():
    """Yield the port of a real gRPC server."""
    if subprocess.run([DEBIAN_PYTHON, "-c", "import grpc"], capture_output=True, check=False).returncode:
        engine.install({"python3-grpcio": "python3-grpcio"}, lambda _node, _text: None, why="gRPC is tested for real")
    port = free_port()
    with subprocess.Popen([DEBIAN_PYTHON, GRPC, "serve", str(port)]) as server:
        try:
            until(lambda: listens(port), "the gRPC server does not listen")
            yield port
        finally:
            server.kill()


def test_grpc_by_host_name_over_tls(edge, deploy, grpc_server, settings, tasks):
    read, _ = deploy("shop/echo", grpc_server, routes=["echo.example"], edge={"http2": True, "https_only": True})
    assert not asyncio.run(probing.probe_application([f"{HOST}:{edge.http}"], "echo.example", read)).failing
    command = [DEBIAN_PYTHON, GRPC, "call", str(settings["https_port"]), f"{settings['certificates_dir']}/edge.pem"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:

        def echo(text):
            client.stdin.write(f"{text}\n")
            client.stdin.flush()
            return client.stdout.readline().strip()

        assert [client.stdout.readline().strip() for _ in range(2)] == ["ONE", "NOT_FOUND nothing"]
        assert echo("before") == "BEFORE"
        reloads = edge.health()["reloads"]
        deploy("pay/other", tasks.start("other"), routes=["other.example"], edge={"timeout": "5m"})
        assert edge.health()["reloads"] > reloads
        assert echo("after") == "AFTER"
        assert echo("") == "AGAIN"
        until(lambda: len(edge.workers()) == 1, "the open channel stays with the old process and its old routes")
    assert client.returncode == 0


def test_a_call_that_crashes_its_grpc_server_reaches_no_other(edge, marathon, settings):
    with serving_grpc() as first, serving_grpc() as second:
        tasks = [task("first", first), task("second", second)]
        marathon.put(vhost("/shop/echo", "echo.example", tasks, HAPROXY_0_UTOPIA_HTTP2="true"))
        until(lambda: "second" in edge.ask("/api/routes").text, edge.problems)
        edge.settled()
        ca = f"{settings['certificates_dir']}/edge.pem"
        said = subprocess.check_output([DEBIAN_PYTHON, GRPC, "crash", str(settings["https_port"]), ca], text=True)
        assert "502" in said
        until(lambda: not (listens(first) and listens(second)), "no server has ended")
        assert listens(first) or listens(second)


def test_a_server_without_http2_is_reported(edge, deploy):

    with HTTPServer((HOST, 0), BaseHTTPRequestHandler) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        deploy("shop/old", server.server_port, routes=["old.example"], edge={"http2": True})

        def reasons():  # a check that the server answers late has another one
            return [each["reason"] for each in edge.ask("/api/unreached").json().get("/shop/old", ())]

        until(lambda: reasons() == ["it does not speak http/2 without tls"], reasons)
        server.shutdown()
    assert edge.get("old.example").status == 503
