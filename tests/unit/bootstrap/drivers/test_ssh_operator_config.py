"""Test that an ssh_config means to us what it means to OpenSSH."""

import getpass

from bootstrap.drivers.ssh_access import Found
from bootstrap.drivers.ssh_operator_config import reader


def test_values_count_also_if_they_equal_the_defaults(tmp_path):
    (tmp_path / "config").write_text(f"Host admin-1\n  User {getpass.getuser()}\n  Port 22")
    look_up = reader(tmp_path / "config", ["admin-1"])
    assert look_up("admin-1") == Found(user=getpass.getuser(), port=22)
    assert look_up("agent-1") == Found()


def test_every_key_that_exists_is_offered_with_its_tokens_replaced(tmp_path, monkeypatch):
    monkeypatch.setenv("KEYS", str(tmp_path))
    files = [f"{tmp_path}/missing", f"{tmp_path}/%r@%h", "${KEYS}/%n-100%%"]
    lines = ["Host admin-1", "HostName 192.0.2.7", "User ops", *(f"IdentityFile {file}" for file in files)]
    (tmp_path / "config").write_text("\n".join(lines))
    for name in ("ops@192.0.2.7", "admin-1-100%"):
        (tmp_path / name).touch()
    found = reader(tmp_path / "config", [])("admin-1")
    assert (found.key, found.more_keys) == (f"{tmp_path}/ops@192.0.2.7", (f"{tmp_path}/admin-1-100%",))
