"""What counts as written by a container."""

from utopia.init.trial import writes

DIFF = """\
C /app
C /app/state
A /app/state/users.json
C /app/work
C /app/old
D /app/old/a.txt
C /app/uploads
A /app/new
C /app/settings
A /srv
A /srv/volume
"""


def test_no_parent_mount_point_or_touched_folder_counts(monkeypatch):
    monkeypatch.setattr(writes.docker, "run", lambda *_, **__: DIFF)
    monkeypatch.setattr(writes, "_is_folder", lambda _, path: path != "/app/settings")
    monkeypatch.setattr(writes, "listing", lambda *_: {})
    found = writes.since("container", ["/srv/volume"], {}, ())
    assert [each.path for each in found] == ["/app/new", "/app/settings", "/app/state/users.json", "/app/uploads"]
