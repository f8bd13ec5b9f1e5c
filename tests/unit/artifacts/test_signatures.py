"""Signatures that GnuPG has made, checked without it."""

from __future__ import annotations

import random

import pytest

from bootstrap.artifacts import package_key, signatures
from bootstrap.artifacts.package_key import PackageKey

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
