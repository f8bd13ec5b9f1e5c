"""Redis answers a write only when it is on the disk, unless it is a cache or the disk is full."""

import pytest

from services.database import redis
from services.database.health import probe
from services.database.health import redis as health


class Server(health.RedisProbe):
    """Starts with the real configuration, and obeys CONFIG SET."""

    def start(self, folder, *, evicts):
        _, file = redis.Redis("7", 64, "x", evicts=evicts).server(folder, folder)
        self.settings = dict(line.split(" ", 1) for line in file.read_text().splitlines())

    def _ask(self, *commands):
        self.settings.update(each.split()[2:] for each in commands if each.startswith("CONFIG SET"))
        memory = "used_memory:1\nmem_not_counted_for_evict:0\nmaxmemory:9"
        return [f"maxmemory_policy:{self.settings['maxmemory-policy']}\n{memory}"] * len(commands)


@pytest.fixture
def server(monkeypatch, tmp_path):
    for module in (redis, probe, health):
        monkeypatch.setattr(module, "PROTECTED", tmp_path / "full")
    return Server("x")


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize(("evicts", "usual"), [(False, "always"), (True, "everysec")])
def test_only_a_full_disk_suspends_the_sync_of_each_write(server, tmp_path, evicts, usual, restarts):
    server.start(tmp_path, evicts=evicts)
    assert server.settings["appendfsync"] == usual
    server.protect(full=True)
    if restarts:
        server.start(tmp_path, evicts=evicts)
    else:
        server.connect()
    assert server.settings["appendfsync"] == "everysec"
    server.commit()
    assert server.settings["appendfsync"] == usual
    server.start(tmp_path, evicts=evicts)
    assert server.settings["appendfsync"] == usual
