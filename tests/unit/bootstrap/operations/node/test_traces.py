"""A node that has left has no key in the state folder."""

from bootstrap.base import paths
from bootstrap.operations.node import traces
from bootstrap.state import shared_files


def test_a_former_admin_node_loses_both_certificates(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    shared_files.put(paths.state_dir("lab"), "salt/minions/b-roles.pub", b"")
    keys = [path.stem for name in "ab" for path in traces._files("lab", name) if path.suffix == ".key"]
    assert keys == ["a", "a-roles", "b"]
