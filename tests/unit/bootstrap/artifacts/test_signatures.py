"""Signatures that GnuPG has made, checked without it."""

from __future__ import annotations

import random
import time
from types import SimpleNamespace

import pytest

from bootstrap.artifacts import mirror, package_key, signatures
from bootstrap.artifacts.package_key import PackageKey
from bootstrap.base.errors import ArtifactError

TEXT = b"Origin: ours\n- a dash\n\n last\n"


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> tuple[bytes, bytes, bytes]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("UTOPIA_STATE_DIR", str(tmp_path_factory.mktemp("state")))
        key = PackageKey("small", print)
        return key.public(), key.sign(TEXT), key.clear_sign(TEXT)


def test_only_the_signed_content_passes(made) -> None:
    public, detached, clear = made
    assert signatures.is_signed(public, TEXT, detached)
    assert not signatures.is_signed(public, TEXT + b"\n", detached)
    assert not signatures.is_signed(public + public, TEXT, detached)
    assert signatures.clear_text(public, clear) == TEXT
    for changed in (clear.replace(b"ours", b"mine"), b"more\n" + clear, clear + b"more\n"):
        assert signatures.clear_text(public, changed) is None


def test_the_fingerprint_is_that_of_gnupg(made) -> None:
    with package_key._home() as home:
        listed = package_key._gpg(home, ["--with-colons", "--show-keys"], made[0]).decode()
    assert f":{signatures.fingerprint(made[0])}:" in listed


def test_damaged_files_are_rejected_without_a_crash(made) -> None:
    chance = random.Random(1)
    for _ in range(500):
        files = [bytearray(each) for each in made[:2]]
        file, place = chance.choice(files), chance.randrange(500)
        file[place : place + chance.choice([1, 5, 65])] = chance.choice([b"A", b"/", b"\xff"])
        assert not signatures.is_signed(bytes(files[0]), b"other", bytes(files[1]))


def test_other_expired_and_revoked_keys_and_signatures_are_rejected(made, monkeypatch) -> None:
    def accepted(public: bytes, signature: bytes, days: int = 0) -> bool:
        monkeypatch.setattr(signatures, "time", SimpleNamespace(time=lambda: time.time() + days * 86400))
        return signatures.is_signed(public, TEXT, signature)

    with package_key._home() as home:

        def sign(*options: str) -> bytes:
            return package_key._gpg(home, ["--armor", "--detach-sign", "--digest-algo", "SHA512", *options], TEXT)

        package_key._gpg(home, ["--passphrase", "", "--quick-generate-key", "other", "rsa2048", "sign", "5d"])
        public, lasting = package_key._gpg(home, ["--armor", "--export"]), sign()
        brief = sign("--default-sig-expire", "1d")
        assert [accepted(public, lasting, days) for days in (0, 2, 6)] == [True, True, False]
        assert [accepted(public, brief, days) for days in (0, 2)] == [True, False]
        for wrong in (b"", public, made[1], sign("--digest-algo", "SHA1"), sign("--sig-notation", "!a@example.com=b")):
            assert not accepted(public, wrong)
        [revocation] = home.glob("openpgp-revocs.d/*")
        package_key._gpg(home, ["--import"], revocation.read_bytes().replace(b":-----BEGIN", b"-----BEGIN"))
        assert not accepted(package_key._gpg(home, ["--armor", "--export"]), lasting)


@pytest.mark.parametrize("text", ["1", '{"format": 1}', '{"format": 1, "files": {"key.asc": {}}}'])
def test_a_damaged_manifest_is_reported(made, tmp_path, text) -> None:
    (tmp_path / mirror.KEY).write_bytes(made[0])
    (tmp_path / mirror.MANIFEST).write_text(text)
    with pytest.raises(ArtifactError, match="the mirror is damaged"):
        mirror.verify(tmp_path)
