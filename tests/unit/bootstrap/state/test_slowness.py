"""What runs remember of slow nodes."""

import pytest

from bootstrap.base import paths
from bootstrap.state import slowness
from bootstrap.topology import config

CLUSTER = config.load("local")


@pytest.fixture
def file(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    return paths.state_dir(CLUSTER.env) / "slow-nodes.json"


def test_a_node_stays_slow_until_it_is_measured_again(file):
    slowness.remember(CLUSTER.env, {"agent-1": 1})
    assert not file.exists()
    for measured, factor in (({"agent-1": 12}, 12), ({"admin-1": 3}, 12), ({"agent-1": 1}, 3), ({"admin-1": 1}, 1)):
        slowness.remember(CLUSTER.env, measured)
        assert slowness.largest(CLUSTER) == factor


@pytest.mark.parametrize("content", [b"", b"\xff", b"[1]", b'{"agent-1": "x"}', b'{"agent-1": -1}'])
def test_a_damaged_file_gives_the_ordinary_limits(file, content):
    file.write_bytes(content)
    assert slowness.largest(CLUSTER) == 1


def test_a_deleted_state_folder_does_not_return(file):
    slowness.remember("destroyed", {"agent-1": 12})
    assert not file.parent.with_name("destroyed").exists()
