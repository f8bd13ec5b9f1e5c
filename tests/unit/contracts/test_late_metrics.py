"""A busy service may miss the exporter's time limit for reading its certificate."""

from types import SimpleNamespace

from bootstrap.contracts import under_way
from bootstrap.health.net import Answer
from bootstrap.state.secrets import Secrets
from bootstrap.topology import config


def test_a_missing_certificate_is_requested_again_and_an_invalid_one_is_not(monkeypatch, tmp_path):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    Secrets("local").create([under_way.SCRAPE_SECRET])
    first = b'utopia_certificate_valid{port="1"} 1\n'
    bodies = [first, first + b'utopia_certificate_valid{port="2"} 0\n']
    monkeypatch.setattr(under_way, "get", lambda *_, **__: Answer(200, {}, bodies.pop(0)))
    own = {"monitoring": {"port": 1, "relays": [], "tls_ports": ["a:1", "a:2"]}}
    cluster = config.load("local")
    found = under_way._metrics(cluster, cluster.nodes[:1], SimpleNamespace(node_pillar={"admin-1": own}))
    assert b'port="2"' in found["admin-1"]["/metrics"].body
