"""The cache of states that a minion starts with."""

import subprocess

from bootstrap.salt import first_cache
from bootstrap.salt.files import STATES


def test_our_states_arrive_where_salt_looks_for_them(tmp_path):
    states = {f"{STATES}/base/init.sls": (b"ours", 0o644), f"{STATES}/site/motd/init.sls": (b"theirs", 0o600)}
    (tmp_path / "states.tar.gz").write_bytes(first_cache.archive(states)[first_cache.ARCHIVE][0])
    subprocess.run(["sh", "-ec", first_cache.UNPACK.replace("/var/cache/salt/minion", str(tmp_path))], check=True)
    found = {path: path.read_bytes() for path in tmp_path.rglob("*") if path.is_file()}
    assert found == {tmp_path / "files/base/base/init.sls": b"ours"}
