"""When the edges order a certificate. Real orders are in tests/services/router/test_acme.py."""

from __future__ import annotations

import asyncio
import contextlib
import time
from dataclasses import replace
from types import SimpleNamespace

import pytest

from services.router.settings import Acme
from services.router.tls import account, lego, renewal
from services.router.tls.choice import Choice, Offer
from services.router.tls.renewal import Renewal, after_failure, can_order, obstacle

ACME = Acme("https://ca.example/directory", "ops@corp.example")


def test_pauses_double_up_to_two_hours_and_the_certificate_stays():
    document, pauses = {"pem": "old"}, []
    for _ in range(2000):
        document = after_failure(ACME, document, "no", 0)
        pauses.append(document["again"])
    assert (pauses[:4], pauses[300], document["pem"]) == ([120, 240, 480, 960], 7200, "old")
    assert len(pauses) - sum(pauses) / 86400 < 1152, "Let's Encrypt would block the name"
    assert after_failure(Acme("https://other.example", ACME.email), document, "no", 0)["again"] == 120


@pytest.mark.parametrize(
    "host", ["*.shop.example", "cart.localhost", "a.b.localhost", "cart", "a_b.example", "10.0.0.1"]
)
def test_names_that_no_challenge_proves(host):
    assert not can_order(host)
    assert can_order("cart-2.shop.example")


def test_private_names_and_other_domains_are_not_ordered():
    public = replace(ACME, server="https://acme-v02.api.letsencrypt.org/directory")
    hosts = ("cart.prod.internal", "example.com", "cart.example.com", "notexample.com")
    for acme, ordered in ((ACME, hosts), (public, hosts[1:]), (replace(ACME, domains=("example.com",)), hosts[1:3])):
        assert tuple(host for host in hosts if not obstacle(acme, host)) == ordered


LIMIT = (
    'rateLimited :: too many certificates (50) already issued for "example.com" in the last 168h0m0s, retry after {}'
)
PLATFORM = ["registry.example.com", "utopia.example.com"]
REFILL = 202 * 60


class Edge:
    """Store, clock and a CA that issues 50 certificates for example.com, and then one every 202 minutes."""

    def __init__(self, monkeypatch):
        self.now, self.documents, self.issued, self.refused = 0, {}, [], []
        self.documents["account"] = {"key": ""}
        self.teams = dict.fromkeys([*(f"app{n:02}.example.com" for n in range(80)), *PLATFORM], "")
        self.offers, self.choice = [], Choice()
        monkeypatch.setattr(renewal, "time", SimpleNamespace(time=lambda: self.now, monotonic=time.monotonic))
        monkeypatch.setattr(lego, "order", self._order)
        self.renewal = Renewal(ACME, self, self, PLATFORM)

    def alone(self, _name):
        return contextlib.nullcontext(True)

    async def refresh(self):
        """Read nothing: there is no other edge."""

    async def put(self, key, document):
        self.documents = {name: one for name, one in {**self.documents, key: document}.items() if one}

    async def put_anyway(self, key, document):
        self.documents[key] = document
        if "error" not in document:
            self.offers.append(Offer("acme", key.removeprefix("acme/"), self._new))

    async def _order(self, _acme, _key, host):
        if self.now < (free := (len(self.issued) - 49) * REFILL):
            self.refused.append(host)
            raise account.AcmeError(LIMIT.format(time.strftime("%F %T UTC: see the docs", time.gmtime(free))))
        self.issued.append(host)
        self._new = SimpleNamespace(start=self.now, end=self.now + 90 * 86400, pem="", sha256=str(len(self.issued)))
        return self._new

    async def work(self, hours):
        for hour in range(hours):
            self.now = hour * 3600
            while self.renewal._due(ACME):
                await self.renewal._order_next(ACME)


def test_the_platform_is_first_and_each_wait_costs_one_refusal(monkeypatch):
    edge = Edge(monkeypatch)
    asyncio.run(edge.work(110))
    assert (edge.issued[:2], len(edge.issued), len(edge.refused)) == (PLATFORM, 82, 32)


def test_a_limit_is_reported_for_all_that_wait_and_spares_renewals_and_other_domains(monkeypatch):
    edge = Edge(monkeypatch)
    asyncio.run(edge.work(1))
    failure = edge.renewal.failure("app79.example.com")
    assert (failure["failures"], failure["again"], edge.renewal.failure(PLATFORM[0])) == (0, REFILL, None)
    edge.teams["shop.example.org"], edge.offers[0].certificate.end = "", 0
    assert edge.renewal._due(ACME) == [PLATFORM[0], "shop.example.org"]


@pytest.mark.parametrize(
    ("error", "again"),
    [
        (LIMIT.format("2999-01-01T00:00:00Z"), 7 * 86400),
        (LIMIT.format("1970-13-01 00:00:00 UTC"), 120),
        ("unauthorized :: the host answered " + LIMIT.format("1970-01-03 00:00:00 UTC"), 120),
    ],
)
def test_odd_limits(error, again):
    assert after_failure(ACME, {}, error, 0)["again"] == again


def test_a_name_is_forgotten_only_after_its_route_and_its_order(monkeypatch):
    edge, host = Edge(monkeypatch), PLATFORM[0]
    edge.documents[f"acme/{PLATFORM[1]}"] = {"pem": "in use"}

    async def order(*_):
        del edge.teams[host]
        assert not await edge.renewal.forget([host])
        raise account.AcmeError("no")

    monkeypatch.setattr(lego, "order", order)
    asyncio.run(edge.renewal._order_next(ACME))
    assert f"acme/{host}" in edge.documents
    assert asyncio.run(edge.renewal.forget(PLATFORM))
    assert list(edge.documents) == ["account", f"acme/{PLATFORM[1]}"]


@pytest.fixture
def single(monkeypatch):
    """Return an edge with one name, which has a certificate since hour 0."""
    edge = Edge(monkeypatch)
    edge.teams = {PLATFORM[0]: ""}
    asyncio.run(edge.work(1))
    return edge


@pytest.mark.parametrize(("advised", "renewed"), [(10, 10), (59, 59), (80, 60), (float("inf"), 60)])
def test_advice_only_brings_a_renewal_forward(single, advised, renewed):
    single.renewal._advice.moment = lambda one: one.start + advised * 86400
    asyncio.run(single.work(61 * 24))
    assert single.offers[1].certificate.start == renewed * 86400


def test_a_ca_that_always_advises_to_renew_causes_no_loop(single):
    single.renewal._advice.moment = lambda _one: 0
    asyncio.run(single.work(24))
    assert [offer.certificate.start / 3600 for offer in single.offers] == [0, 6, 12, 18]


def test_a_request_renews_once_and_keeps_the_pause_after_a_failure(single):
    key = f"acme/{PLATFORM[0]}"
    assert [asyncio.run(single.renewal.request(host)) for host in PLATFORM] == [True, False]
    asyncio.run(single.renewal._forget())
    assert single.renewal._due(ACME) == PLATFORM[:1]
    single.documents[key] = after_failure(ACME, single.documents[key], "no", 0)
    asyncio.run(single.work(24))
    asyncio.run(single.renewal._forget())
    assert ([offer.certificate.start for offer in single.offers], list(single.documents)) == (
        [0, 3600],
        ["account", key],
    )
