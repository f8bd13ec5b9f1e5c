"""When an edge may hold the common address. tests/e2e/network/test_edge_address.py runs the program with keepalived."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from harness.salt_module import load

ADDRESS, OWN = "10.20.0.30", "10.20.0.31"


@pytest.fixture
def edge(tmp_path):
    """Return the program on an edge whose surroundings are attributes."""
    module = load("edge-address/files/edge_address")
    world = SimpleNamespace(now=100.0, serves=True, routes=True, in_use=False, route="dev eth0", reports=[])
    vars(module).update(
        WATCH=tmp_path,
        KEEPALIVED=tmp_path,
        ADMITTED=tmp_path / "admitted",
        time=SimpleNamespace(monotonic=lambda: world.now),
        serves=lambda _config: world.serves,
        has_routes=lambda _config: world.routes,
        reports=lambda _config: world.reports,
        _is_in_use=lambda _config: world.in_use,
        _ip=lambda *words: world.route if words[0] == "route" else "",
    )
    config, watch = module.Config(ADDRESS, OWN, ["10.20.0.32"], 840, 80, 8404, 8000), module.Watch()

    def problem(seconds=0.0):
        world.now += seconds
        watch.step(config)
        assert (tmp_path / "unfit").read_text() == ("1\n" if watch.problem else "0\n")
        return watch.problem

    world.problem, world.report = problem, lambda: watch.report(config)
    return world


def test_it_needs_routes_once_and_then_outlasts_its_router(edge, tmp_path):
    edge.routes = False
    assert edge.problem() == "it has no routes yet"
    assert edge.report()["problem"] == "keepalived does not run"
    (tmp_path / "peers").write_text("10.20.0.32")
    assert edge.report()["waits"]
    edge.routes = True
    assert edge.problem() == ""
    edge.routes = False
    assert edge.problem() == ""


def test_a_short_silence_of_haproxy_moves_nothing(edge):
    edge.serves = False
    assert "HAProxy does not answer" in edge.problem(), "at the start, it has never answered"
    edge.serves = True
    assert edge.problem() == ""
    edge.serves = False
    assert [edge.problem(60), edge.problem(1.5)] == ["", ""]
    assert "HAProxy does not answer" in edge.problem(0.5)
    assert not edge.report()["waits"]


def test_it_takes_no_address_that_is_in_use_by_a_stranger(edge):
    edge.in_use = True
    assert "is in use" in edge.problem()
    edge.reports = [{"holds": True, "peers": ["10.20.0.33"]}]
    assert "is in use" in edge.problem()
    edge.reports = [{"holds": True, "peers": [OWN]}]
    assert edge.problem() == ""


def test_it_takes_no_address_of_another_network(edge):
    edge.route = f"{ADDRESS} via 10.20.1.1 dev eth0"
    assert "through a gateway" in edge.problem()
