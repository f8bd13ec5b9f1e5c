"""When the edges order a certificate. Real orders are in tests/services/router/test_acme.py."""

from __future__ import annotations

import pytest

from services.router.settings import Acme
from services.router.tls.renewal import after_failure, can_order

ACME = Acme("https://ca.example/directory", "ops@corp.example")


def test_pauses_double_up_to_two_hours_and_the_certificate_stays():
    document, pauses = {"pem": "old"}, []
    for _ in range(2000):
        document = after_failure(ACME, document, "no", 0)
        pauses.append(document["again"])
    assert (pauses[:4], pauses[-1], document["pem"]) == ([120, 240, 480, 960], 7200, "old")
    assert after_failure(Acme("https://other.example", ACME.email), document, "no", 0)["again"] == 120


@pytest.mark.parametrize(
    "host", ["*.shop.example", "cart.localhost", "a.b.localhost", "cart", "a_b.example", "10.0.0.1"]
)
def test_names_that_no_challenge_proves(host):
    assert not can_order(host)
    assert can_order("cart-2.shop.example")
