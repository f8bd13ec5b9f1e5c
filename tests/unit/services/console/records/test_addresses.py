"""The printed address of an application is one at which it answers."""

import pytest
from stand_ins.small_console import small_console

from services.console.records.addresses import address

LAB = "http://{name}.localhost:10080"


@pytest.mark.parametrize(
    ("url", "routes", "expected"),
    [
        (LAB, ["site.example.com", "site.localhost"], "http://site.localhost:10080"),
        (LAB, ["site.localhost/data"], "http://site.localhost:10080/data"),
        (LAB, ["other.localhost"], "http://other.localhost:10080"),
        (LAB, ["site.example.com"], "http://site.example.com"),
        (LAB, ["shop.example", "a.b.localhost/c"], "http://a.b.localhost:10080/c"),
        ("https://{name}.example.com", ["shop.example/api"], "https://shop.example/api"),
    ],
)
def test_address(url, routes, expected):
    settings = small_console(apps_url=url, app_domains=("example.com", "localhost")).settings
    assert address(settings, "shop/site", routes) == expected
