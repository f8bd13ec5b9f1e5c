"""`routes` with paths and wildcards, and `edge`."""

from __future__ import annotations

import json
import random

import pytest

from services.router.marathon.view import App
from services.router.rules import labels as router_labels
from utopia import definition
from utopia.definition import DefinitionError, Edge, processes, storing
from utopia.definition.marathon import edge_labels, health_host

HEAD = "name: cart\nteam: shop\nport: 80\n"
ALL = """routes: ['*.Shop.example', shop.example/API/, www.shop.example/]
edge: {https_only: True, timeout: 5m, allow: [10.0.0.0/8, 192.0.2.7], http2: true}
processes: {mail: ./send}
environments: {test: {edge: {allow: , timeout: 2s}}}
"""


def read(text, environment=""):
    return definition.read(HEAD + text, "utopia.yaml", environment)


def test_all_settings():
    app = read(ALL)
    assert app.routes == ("*.shop.example", "shop.example/api", "www.shop.example")
    assert app.edge == Edge(https_only=True, timeout=300, allow=("10.0.0.0/8", "192.0.2.7/32"), http2=True)
    assert read(ALL, "test").edge == Edge(https_only=True, timeout=2, http2=True)
    assert definition.read(definition.file_text(definition.settings_of(app)), "", "") == app
    assert storing.load(storing.plain(app)) == app
    assert edge_labels(processes.worker(app, "mail")) == {}


def test_host_names_alone_need_no_label():
    assert edge_labels(read("routes: [a.example, b.example]\nedge: {https_only: false}")) == {}


@pytest.mark.parametrize(("routes", "host"), [(ALL, "shop.example"), ("routes: '*.a.example/x'", "www.a.example")])
def test_health_checks_use_a_real_host_name(routes, host):
    assert health_host(read(routes)) == host


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("routes: [*.shop.example]", "needs quotes"),
        ("routes: '*.example'", "at least two parts"),
        ("routes: a.*.example", "a host name without protocol"),
        ("routes: shop.example/api/*", "routes: shop.example/api"),
        ("routes: shop.example/a/../b", "a path has letters"),
        ("edge: {allow: []}", "to allow all, remove"),
        ("edge:\n  allow:\n  # - 10.0.0.0/8", "to allow all, remove"),
        ("edge: {allow: 10.1.2.3/8}", "the network, 10.0.0.0/8, or one address"),
        ("edge: {allow: ['::1', office]}", "`::1`, `office`"),
        ("edge: {timeout: 70}", "timeout: 70s"),
        ("edge: {grpc: true}", "http2: true"),
        ("tcp: 15000\nedge: {http2: true}", "only `allow` works"),
    ],
)
def test_wrong_settings(text, said):
    with pytest.raises(DefinitionError) as raised:
        read(text)
    (finding,) = raised.value.findings
    assert said in f"{finding.needs} {finding.why} {finding.fix}"


def test_the_router_accepts_whatever_a_file_may_have():
    rng, accepted = random.Random(31), 0
    parts = [
        "*.x.y",
        "x.y/",
        "*",
        "a",
        "B",
        ".",
        "x.y",
        "x.y",
        "/",
        "/p",
        "..",
        " ",
        "\n",
        "'",
        "%",
        ":1",
        "-",
        "_",
        "ä",
        "~",
        ",",
    ]
    for _ in range(2000):
        try:
            app = read(f"edge: {{timeout: 1s}}\nroutes: {json.dumps(''.join(rng.choices(parts, k=rng.randint(1, 4))))}")
        except DefinitionError:
            continue
        found = router_labels.read(App("/shop/cart", labels=edge_labels(app)), ["*"])
        special = [route for route in app.routes if not definition.routes.is_plain(route)]
        assert (found.problems, [site.removesuffix("/") for site in found.ports[0].sites]) == ([], special)
        accepted += bool(special)
    assert accepted > 20
