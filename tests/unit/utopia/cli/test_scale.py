"""`utopia scale` with several processes."""

import pytest

from utopia import cli
from utopia.cli.deploy.deployment import Deployment
from utopia.cli.shared import context


@pytest.fixture
def sent(monkeypatch):
    """Return the requests. One for 9 instances does not fit."""
    requests = []

    def run(_self, request, _question):
        requests.append((request.get("process"), request["instances"]))
        return 20 if request["instances"] == 9 else 0

    monkeypatch.setattr(context, "console", lambda _args: None)
    monkeypatch.setattr(Deployment, "run", run)
    return requests


@pytest.mark.parametrize(
    ("words", "status", "expected"),
    [
        ("3 mail=file sums=0", 0, [(None, 3), ("mail", None), ("sums", 0)]),
        ("mail=9 sums=1", 20, [("mail", 9)]),
        ("mail=1 sums=many", 2, []),
        ("2 web=3", 2, []),
        ("=3", 0, [(None, 3)]),
    ],
)
def test_processes_are_scaled_in_order_until_one_fails(sent, words, status, expected):
    assert cli.main(["scale", "-a", "shop/cart", *words.split()]) == status
    assert sent == expected
