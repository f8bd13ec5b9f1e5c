"""The probe tells the owner's files from ours."""

from bootstrap.preflight import owner_probe


def test_files_and_settings_of_the_owner(tmp_path):
    own, ours = tmp_path / "own.conf", tmp_path / "ours.conf"
    own.write_bytes(b"#a=1\n; b=\xff\n[Journal]\nStorage=\n -net/core/x = 1 2\n* hard nofile 9 # why\nann - nofile 7\n")
    ours.write_text("# managed by Salt\nc = 1\n")
    order = {"files": [str(own), str(ours), "/dev/null", "/missing"], "overrides": {"any": [f"{tmp_path}/*.conf"]}}
    found = owner_probe.owner({**order, "docker": str(own)}, [])
    assert found["files"] == [str(own)]
    assert [row[2:] for row in found["settings"]] == [["Storage", ""], ["net.core.x", "1 2"], ["nofile", "9"]]
    assert (found["daemon"], found["engine"]) == (None, {})
