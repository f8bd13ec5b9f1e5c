"""A base of the archive does not make a developer's backup fail."""

from concurrent.futures import ThreadPoolExecutor
from queue import Queue

from services.backup.data import history
from services.backup.repository.manifest import Missing
from services.backup.settings import Settings


def test_two_backups_of_one_database_take_turns(tmp_path, monkeypatch):
    settings, said, ends = Settings("prod", "a", "", "", folder=str(tmp_path)), Queue(), Queue()

    def prepare(_settings, app, say):
        say("preparing")
        return Missing("data", app, ends.get(timeout=30), {"output": []})

    monkeypatch.setattr(history.data, "of_application", prepare)
    with ThreadPoolExecutor() as pool:
        base = pool.submit(history.add, settings, "shop/db", "the archive", said.put)
        assert said.get(timeout=30) == "preparing"
        own = pool.submit(history.add, settings, "shop/db", "ann", said.put)
        assert said.get(timeout=30) == "waiting for another backup of shop/db"
        ends.put("first")
        ends.put("second")
    assert [base.result()["error"], own.result()["error"]] == ["first", "second"]
