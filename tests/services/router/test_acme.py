"""ACME with real programs: pebble, lego, HAProxy and ZooKeeper."""

from __future__ import annotations

import asyncio
import json
import ssl
import time

import pytest
from acme_lab import Pebble
from harness.free_ports import free_port
from router_lab import task, until, vhost
from samples.company_ca import CA, issue, shown
from tls_lab import OWN, browsers, port, shows, verified, with_tls

from services.console.explain import certificates
from services.router.settings import Acme
from services.router.tls import account, lego

pytestmark = [pytest.mark.services, pytest.mark.nightly]
CART = "cart.corp.example"
LIFE = 150  # seconds of a certificate. The last 50 are for its renewal, also on a busy machine


@pytest.fixture
def pebble(tmp_path):
    made = []

    def start(*words, **more):
        made.append(Pebble(tmp_path, *words, **more))
        made[-1].start()
        return made[-1]

    yield start
    for each in made:
        each.stop()


@pytest.fixture
def edges(make_edge, zookeeper, tmp_path):
    def start(name, acme, http=0):
        store = {"zookeeper_hosts": [zookeeper.address], "zookeeper_path": f"/{tmp_path.name}/state"}
        edge = make_edge(**with_tls(tmp_path / name), **store, acme=acme)
        edge.http = http or edge.http
        return edge.start()

    return start


def another(edge, sha256):
    """Wait until the edge shows another certificate for CART, and return its SHA-256."""
    until(lambda: shown(port(edge), CART) != sha256, lambda: edge.log[-3000:], 2 * LIFE)
    return shown(port(edge), CART)


def why(edge):
    verdicts = edge.ask("/api/tls?app=/shop/cart").json()
    return certificates.in_explanation({"problems": [], "risks": []}, verdicts, time.time())


def test_two_edges_get_and_renew_under_load(pebble, edges, marathon, tasks, tmp_path):
    http = free_port()
    server = pebble(http, LIFE)
    one, two = both = [edges("1", server.setting, http), edges("2", server.setting)]
    for name in "12":
        (tmp_path / name / "topology" / "company.pem").write_text(issue(CA, "*.given.example").pem)
    until(lambda: all(edge.ask("/api/certificates").json()["certificates"] for edge in both), "no wildcard")
    hosts = f"{CART},a.given.example,cart.localhost,cart.shop"  # only the first needs ACME
    marathon.put(vhost("/shop/cart", hosts, [task("t", tasks.start("t"))], HAPROXY_0_REDIRECT_TO_HTTPS="true"))
    first = another(one, OWN.sha256)
    shows(both, CART, first)
    reloads = [edge.settled()["reloads"] for edge in both]

    with browsers(both, CART, server.root()) as load:
        second = another(one, first)
        shows(both, CART, second)
        assert [edge.settled()["reloads"] for edge in both] == reloads
        assert (load.failures, server.log.count("Issued certificate")) == ([], 2)

        server.stop()
        risk = until(lambda: why(one)["risks"], lambda: one.log[-3000:], 2 * LIFE)[0]
        assert f"ACME cannot renew the certificate of {CART}" in risk["text"]
        assert "connection refused" in risk["facts"][0]["text"]
        shows(both, CART, second)
    assert (load.failures, load.requests > 100) == ([], True)
    assert "PRIVATE KEY" not in one.log + two.log


def test_a_revoked_certificate_is_replaced_once(pebble, edges, marathon, tasks):
    http = free_port()
    server = pebble(http, 90 * 86400, advises=True)
    one, two = both = [edges("1", server.setting, http), edges("2", server.setting)]
    marathon.put(vhost("/shop/cart", CART, [task("t", tasks.start("t"))]))
    first = another(one, OWN.sha256)
    until(lambda: all("the CA advises" in edge.log for edge in both), lambda: one.log[-3000:])
    for edge in both:
        edge.stop_router()  # the next query would be in some hours, or at a start
    assert server.log.count("Issued certificate") == 1
    server.revoke(json.loads((one.folder / "certificates.json").read_text())[f"acme/{CART}"][1]["pem"])
    with browsers(both, CART, server.root()) as load:
        for edge in both:
            edge.start_router()
        shows([two], CART, another(one, first))
    assert (load.failures, server.log.count("Issued certificate")) == ([], 2)


def test_a_failed_challenge_backs_off_and_is_explained(pebble, edges, marathon, tasks):
    http = free_port()  # no edge is there yet
    server = pebble(http, 3600)
    one = edges("1", server.setting)
    marathon.put(vhost("/shop/cart", CART, [task("t", tasks.start("t"))]))

    def failure(number):
        found = one.ask("/api/tls?app=/shop/cart").json().get(CART, {}).get("failure")
        return found if found and found["failures"] >= number else None

    first, second = (until(lambda n=n: failure(n), lambda: one.log[-3000:]) for n in (1, 2))
    assert second["again"] - first["again"] >= 4
    (problem,) = why(one)["problems"]
    assert problem["text"] == f"{CART} has no trusted certificate: ACME fails."
    assert f"{CART}:{http}/.well-known/acme-challenge/" in problem["facts"][0]["text"]
    assert f'utopia_router_acme_failures{{name="{CART}"}}' in one.ask("/metrics").text

    two = edges("2", server.setting, http)
    until(lambda: len(two.get(CART, "/.well-known/acme-challenge/t").text) == len("t.") + 43, "no thumbprint")
    two.stop_router()  # one edge orders, and the other one answers the challenge
    another(one, OWN.sha256)
    assert (why(one), one.problems()) == ({"problems": [], "risks": []}, [])


def test_all_edges_forget_the_names_of_a_removed_application(pebble, edges, marathon, tasks):
    http = free_port()
    server = pebble(http, 3600)
    one, two = edges("1", server.setting, http), edges("2", server.setting)
    marathon.put(vhost("/shop/cart", CART, [task("t", tasks.start("t"))]))
    another(two, OWN.sha256)

    def forget(app):
        return one.ask(f"/api/tls?app={app}&host={CART}", method="DELETE").json()["forgotten"]

    assert (forget("/shop/cart"), forget("/shop/other")) == (False, True)
    assert CART in one.ask("/api/certificates").text
    marathon.remove("/shop/cart")
    until(lambda: not two.ask("/api/tls?app=/shop/cart").json() and forget("/shop/cart"), "it is not forgotten")
    until(lambda: all(CART not in edge.ask("/api/certificates").text for edge in (one, two)), "an edge keeps it")


def test_a_server_that_binds_accounts(pebble, edges, marathon, tasks, tmp_path):
    http, hmac = free_port(), tmp_path / "hmac"
    server = pebble(http, 3600, binds=True)
    hmac.write_text(server.hmac[::-1])
    edge = edges("1", {**server.setting, "key_id": "customer", "hmac_file": str(hmac)}, http)
    marathon.put(vhost("/shop/cart", CART, [task("t", tasks.start("t"))]))
    assert "refuses the key id customer" in str(until(edge.problems, lambda: edge.log[-3000:]))
    hmac.write_text(server.hmac)
    another(edge, OWN.sha256)
    assert verified(edge, CART, ssl.create_default_context(cadata=server.root())) == b"HTTP/1.1 200 OK"
    assert server.hmac not in edge.log


def bound(server, folder):
    (folder / "hmac").write_text(server.hmac)
    return Acme(**server.setting, key_id="customer", hmac_file=str(folder / "hmac"))


def test_a_binding_is_repeated_after_a_refused_nonce(pebble, tmp_path):
    server = pebble(free_port(), 3600, binds=True, bad_nonces=40)
    acme, key = bound(server, tmp_path), account.new_key()
    assert len({asyncio.run(account.bind(acme, key)) for _ in range(30)}) == 1
    assert server.log.count("POST /sign-me-up") > 30


def test_an_account_is_bound_once_and_again_if_the_server_has_lost_it(pebble, tmp_path):
    server = pebble(free_port(), 3600, binds=True)  # no edge answers the challenge
    acme, key = bound(server, tmp_path), account.new_key()

    def bindings(reason):
        with pytest.raises(account.AcmeError, match=f"^{reason}"):
            asyncio.run(lego.order(acme, key, CART))
        return server.log.count("POST /sign-me-up")

    assert [bindings("connection"), bindings("connection")] == [1, 1]
    server.stop()
    server.start()
    assert [bindings("accountDoesNotExist"), bindings("connection")] == [1, 2]
