"""Test secrets: generated once, readable only by their owner, and never shown."""

from __future__ import annotations

import stat
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from bootstrap.base.errors import ExitStatus
from bootstrap.state.secrets import MissingSecretError, NotGivenError, Secrets


@pytest.fixture(autouse=True)
def state(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    return tmp_path


def created(name: str) -> str:
    Secrets("e").create([name])
    return Secrets("e").value(name)


def test_reading_creates_nothing() -> None:
    with pytest.raises(MissingSecretError, match="'salt-api' is missing") as caught:
        Secrets("e").value("salt-api")
    assert (caught.value.status, Secrets("e").names()) == (ExitStatus.PREFLIGHT, ())


def test_only_passwords_are_created() -> None:
    Secrets("e").create(["given-a", "secrets-key", "agent-secrets-key", "login-ci"])
    assert Secrets("e").names() == ("login-ci",)


def test_made_once_and_different(state: Path) -> None:
    first, other = created("zookeeper-super"), created("salt-api")
    assert created("zookeeper-super") == first != other
    assert len(bytes.fromhex(first)) == 32


def test_file_is_ours_alone_and_nothing_is_left_beside(state: Path) -> None:
    created("a")
    folder = state / "e" / "secrets"
    assert stat.S_IMODE(folder.stat().st_mode) == 0o700
    assert stat.S_IMODE((folder / "a").stat().st_mode) == 0o600
    assert [path.name for path in folder.iterdir()] == ["a"]


def test_repr_and_names_show_no_value() -> None:
    secrets = Secrets("e")
    value = created("a")
    assert value not in repr(secrets)
    assert secrets.names() == ("a",)


def test_many_threads_get_one_value() -> None:
    with ThreadPoolExecutor(16) as pool:
        assert len(set(pool.map(lambda _: created("a"), range(64)))) == 1


def test_two_processes_get_one_value(state: Path) -> None:
    code = "from bootstrap.state.secrets import Secrets; s = Secrets('e'); s.create(['a']); print(s.value('a'))"
    runs = [subprocess.Popen([sys.executable, "-c", code], stdout=subprocess.PIPE, text=True) for _ in range(4)]
    values = {run.communicate(timeout=600)[0].strip() for run in runs}
    assert values == {Secrets("e").value("a")}


@pytest.mark.parametrize("name", ["", "../ca", "a/b", ".hidden", "A b", "-x"])
def test_names_that_are_no_file_names(name: str) -> None:
    with pytest.raises(ValueError, match="no name for a secret"):
        Secrets("e").value(name)


def test_an_empty_file_is_reported_and_not_replaced(state: Path) -> None:
    secrets = Secrets("e")
    (state / "e" / "secrets" / "a").touch()
    secrets.create(["a"])
    with pytest.raises(MissingSecretError, match="'a' is empty") as caught:
        secrets.value("a")
    assert str(state) in caught.value.where


def test_a_given_secret_is_never_made(state: Path) -> None:
    path = state / "e/secrets/given-newrelic-license"
    with pytest.raises(NotGivenError) as caught:
        Secrets("e").value("given-newrelic-license")
    assert caught.value.status == ExitStatus.PREFLIGHT
    (line,) = caught.value.lines
    assert line == (f"{path}: given-newrelic-license: is missing, and only you can supply it; (umask 077; cat >{path})")
    assert not path.exists()


def test_a_given_secret_is_for_its_owner_alone(state: Path) -> None:
    secrets = Secrets("e")
    path = state / "e/secrets/given-newrelic-license"
    path.write_text("licence\n")
    path.chmod(0o644)
    with pytest.raises(NotGivenError) as caught:
        secrets.value(path.name)
    assert "can be read by others (found mode 0644); chmod 600" in caught.value.lines[0]
    path.chmod(0o600)
    assert secrets.value(path.name) == "licence"


def test_all_given_secrets_are_reported_at_once(state: Path) -> None:
    secrets = Secrets("e")
    for name, text, mode in (("given-a", "x", 0o640), ("given-b", "\n", 0o600), ("given-d", "fine", 0o600)):
        (state / "e/secrets" / name).write_text(text)
        (state / "e/secrets" / name).chmod(mode)
    wanted = ["salt-api", "given-c", "given-a", "given-b", "given-d", "given-a"]
    with pytest.raises(NotGivenError, match="3 secrets") as caught:
        secrets.require(wanted)
    found = [(finding["path"], finding["message"].split(",")[0]) for finding in caught.value.as_json()["findings"]]  # type: ignore[attr-defined]
    assert found == [("given-a", "can be read by others"), ("given-b", "is empty"), ("given-c", "is missing")]
    assert all(str(state) in finding.file and finding.fix for finding in caught.value.findings)
    assert "salt-api" not in secrets.names(), "looking makes nothing"
    secrets.require(["salt-api", "given-d"])


def test_the_secrets_of_a_backup_must_have_their_shapes() -> None:
    store, names = Secrets("backed"), ("given-backup-password", "given-backup-s3", "given-backup-ssh-key")

    def refused(password, keys, passphrase):
        store.path(names[2]).unlink(missing_ok=True)
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", passphrase, "-f", store.path(names[2])], check=True)
        for name, text in zip(names, (password, keys), strict=False):
            store.path(name).write_text(text)
            store.path(name).chmod(0o600)
        return store.not_given(names)

    assert refused("sixteen characters\n", "ACCESS:SECRET\n", "") == ()
    found = refused("hunter2\n", "hunter2\n", "hunter2")
    assert [finding.path for finding in found] == list(names)
    assert "hunter2" not in str(found)
