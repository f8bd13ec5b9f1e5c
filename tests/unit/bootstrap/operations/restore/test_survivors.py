"""A host of the old environment is recognised by the CA of its certificate."""

import json
from types import SimpleNamespace

import pytest
from harness import listeners

from bootstrap.base import paths
from bootstrap.operations.restore import survivors
from bootstrap.state.certificates import Authority


@pytest.fixture
def port(tmp_path, monkeypatch):
    """Serve a certificate of the environment `old`."""
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    Authority("old").issue("admin-1", ["admin-1"], ["127.0.0.1"])
    with listeners.showing(*(paths.state_dir("old") / "ca" / f"admin-1.{kind}" for kind in ("crt", "key"))) as number:
        yield number


def answering(port, ca_of, host):
    nodes = {"admin-1": {"address": "127.0.0.1", "roles": ["admin"], "host": host}}
    files = {"shared/nodes.json": json.dumps(nodes).encode(), "ca/ca.crt": Authority(ca_of).ca_pem}
    return survivors.answering(SimpleNamespace(port=lambda *_: port), [files, {}])


def test_a_host_that_still_runs_is_named(port):
    assert answering(port, "old", host={}) == [f"admin-1 still answers at 127.0.0.1:{port}"]


def test_another_server_at_its_address_does_not_count(port):
    assert answering(port, "other", host={}) == []


def test_the_address_of_a_machine_that_a_driver_created_is_not_called(port):
    assert answering(port, "old", host=None) == []
