"""Test the sessions of `verify` with a real server."""

import ssl
from types import SimpleNamespace

import pytest
from harness.free_ports import free_port
from real_servers.small_zookeeper import HOST, ZooKeeper

from bootstrap.contracts import zookeeper_session
from bootstrap.state.certificates import Authority

pytestmark = pytest.mark.services


def test_a_session_trusts_only_the_environments_ca(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    ours, other, port = Authority("ours"), Authority("other"), free_port()
    (tmp_path / "server.pem").write_bytes(b"".join(ours.issue("a", ["a"], [HOST])))
    other.issue("a", ["a"], [HOST])
    settings = [
        "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
        f"secureClientPort={port}",
        f"secureClientPortAddress={HOST}",
        f"ssl.keyStore.location={tmp_path}/server.pem",
        "ssl.clientAuth=none",
    ]
    server = ZooKeeper(tmp_path, settings)
    cluster = SimpleNamespace(env="ours", port=lambda *_: port, with_role=lambda _: [SimpleNamespace(address=HOST)])
    try:
        server.start()
        with zookeeper_session.session(cluster, "a:b") as client:
            assert zookeeper_session.may_write(client, "/")
        monkeypatch.setenv("SSL_CERT_FILE", str(ours.ca_path))
        for name, ca in ((HOST, other.ca_path), ("b", ours.ca_path)):
            with pytest.raises(ssl.SSLCertVerificationError):
                client.handler.create_connection(address=(HOST, port), hostname=name, timeout=60, ca=str(ca))
    finally:
        server.stop()
