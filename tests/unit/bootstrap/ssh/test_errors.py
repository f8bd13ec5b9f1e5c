"""Test the advice for a failed login."""

from bootstrap.ssh import errors
from bootstrap.topology.model import Machine


def test_the_login_that_an_image_asks_for_is_named():
    said = ['Please login as the user "admin" rather than the user "root".']
    assert "`user: admin`" in errors.no_root(Machine("admin-1", "192.0.2.1", 22, "root", ()), 142, said).next_step
