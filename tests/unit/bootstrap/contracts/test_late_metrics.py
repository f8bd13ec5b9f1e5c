"""A busy service may miss one of the exporter's time limits."""

from types import SimpleNamespace

import pytest

from bootstrap.contracts import under_way
from bootstrap.health.net import Answer
from bootstrap.state.secrets import Secrets
from bootstrap.topology import config

HEALTH, MEMBER = b'elasticsearch_cluster_health_status{color="green"} 1\n', b"elasticsearch_jvm_uptime_seconds 9\n"


@pytest.fixture
def metrics(monkeypatch, tmp_path):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    Secrets("local").create([under_way.SCRAPE_SECRET])

    def after(bodies, *relays):
        monkeypatch.setattr(under_way, "get", lambda *_, **__: Answer(200, {}, bodies.pop(0)))
        own = {"monitoring": {"port": 1, "relays": relays, "tls_ports": ["a:1", "a:2"]}}
        cluster = config.load("local")
        return under_way._metrics(cluster, cluster.nodes[:1], SimpleNamespace(node_pillar={"admin-1": own}))["admin-1"]

    return after


def test_a_missing_certificate_is_requested_again_and_an_invalid_one_is_not(metrics):
    first = b'utopia_certificate_valid{port="1"} 1\n'
    assert b'port="2"' in metrics([first, first + b'utopia_certificate_valid{port="2"} 0\n'])["/metrics"].body


def test_half_an_answer_about_the_log_index_is_requested_again(metrics):
    assert metrics([b"", HEALTH, MEMBER, HEALTH + MEMBER], "elasticsearch")["/elasticsearch"].body == HEALTH + MEMBER
