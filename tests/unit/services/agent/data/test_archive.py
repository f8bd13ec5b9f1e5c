"""A visit of the spool must not change a folder that a move has begun to copy."""

from services.agent.data import archive
from services.agent.data.folders import Folder

SAVED, NEXT = "a" * 16, "b" * 16


def test_nothing_is_deleted_after_the_wait_for_the_server(tmp_path, monkeypatch):
    folder = Folder(tmp_path, "shop/db")
    (spool := folder.path / "wal").mkdir(parents=True)
    names = [f"{1:012}-{'0' * 16}-{SAVED}-{1:024}", f"{2:012}-{SAVED}-{NEXT}-{2:024}"]
    for name in names:
        (spool / name).write_text("rows")
    at_the_stop = []
    monkeypatch.setattr(archive, "_ask", lambda *_, **__: bool(at_the_stop.extend(spool.iterdir())))
    answer = b"".join(archive.visit(folder, SAVED, is_used=True, flush=True))
    assert at_the_stop == list(spool.iterdir()) == [spool / names[1]]
    assert f'"id": "{NEXT}"'.encode() in answer and f'"id": "{SAVED}"'.encode() not in answer
