"""The released functions still take a text."""

from services.console.records import failures


def test_a_closed_port():
    closed = "nothing listens on port 80 for connections from outside the container"
    assert (failures.is_closed(closed), failures.is_closed("")) == (True, False)
    assert failures.unhealthy(f"{closed}\nmore")[0] == f"the health check failed: {closed}"
