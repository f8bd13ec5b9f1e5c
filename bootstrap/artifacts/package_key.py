"""Sign package repositories and mirrors with the environment's OpenPGP key.

The secret key is a 0600 file of the state folder. GnuPG uses a copy in a temporary folder.
"""

from __future__ import annotations

import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from bootstrap.artifacts import signatures
from bootstrap.base import engine, file_lock, paths
from bootstrap.base.errors import ArtifactError
from bootstrap.base.process import Progress
from utopia_lib.base import atomic

PROGRAMS = {"gpg": "gpg", "gpg-agent": "gpg-agent", "gpgconf": "gpgconf"}
_WHY = "packages and mirrors are signed with it"
_LONGEST = 70  # bytes of a folder in which a socket can have its own folder


class PackageKey:
    """The key. It is created on first use."""

    def __init__(self, env: str, progress: Progress) -> None:
        engine.install(PROGRAMS, progress, why=_WHY)
        folder = paths.state_dir(env) / "packages"
        folder.mkdir(mode=0o700, exist_ok=True)
        self._secret = folder / "key.secret.asc"
        with file_lock.exclusive(folder / "lock"):
            if not self._secret.exists():
                self._make(env)

    def public(self) -> bytes:
        """Return the public key, ASCII-armoured, as apt expects it."""
        with self._ring() as home:
            return _gpg(home, ["--armor", "--export"])

    def fingerprint(self) -> str:
        """Return the fingerprint of the key in hexadecimal."""
        return fingerprint(self.public())

    def clear_sign(self, content: bytes) -> bytes:
        """Return the text with a signature around it (InRelease)."""
        with self._ring() as home:
            return _gpg(home, ["--armor", "--clear-sign", "--digest-algo", "SHA512"], content)

    def sign(self, content: bytes) -> bytes:
        """Return a detached signature."""
        with self._ring() as home:
            return _gpg(home, ["--armor", "--detach-sign", "--digest-algo", "SHA512"], content)

    def _make(self, env: str) -> None:
        with _home() as home:
            _gpg(
                home, ["--passphrase", "", "--quick-generate-key", f"Utopia packages of {env}", "rsa3072", "sign", "0"]
            )
            secret = _gpg(home, ["--armor", "--export-secret-keys"])
        atomic.write(self._secret, secret)

    @contextmanager
    def _ring(self) -> Iterator[Path]:
        with _home() as home:
            _gpg(home, ["--import"], self._secret.read_bytes())
            yield home


def fingerprint(public: bytes) -> str:
    """Return the fingerprint of an exported public key."""
    try:
        return signatures.fingerprint(public)
    except ValueError:
        raise ArtifactError("the file has no OpenPGP key", next_step="it is damaged: create a new mirror") from None


def verified(public: bytes, content: Path, signature: Path) -> bool:
    """Return whether `signature` is valid for `content` and this key."""
    exist = content.is_file() and signature.is_file()
    return exist and signatures.is_signed(public, content.read_bytes(), signature.read_bytes())


def clear_text(public: bytes, signed: Path) -> bytes | None:
    """Return the text of a clear-signed file, or None if this key did not sign it."""
    return signatures.clear_text(public, signed.read_bytes()) if signed.is_file() else None


@contextmanager
def _home() -> Iterator[Path]:
    """Yield a folder with a short path, because it contains the agent's socket."""
    base = tempfile.gettempdir()
    base = base if len(base) <= _LONGEST else "/tmp"  # noqa: S108 - the folder is ours alone
    with tempfile.TemporaryDirectory(prefix="gpg-", dir=base, ignore_cleanup_errors=True) as folder:
        try:
            yield Path(folder)
        finally:
            subprocess.run(["gpgconf", "--homedir", folder, "--kill", "all"], capture_output=True, check=False)


def _gpg(home: Path, words: Sequence[str], stdin: bytes = b"") -> bytes:
    command = ["gpg", "--homedir", str(home), "--batch", "--quiet", "--no-tty", "--yes", "--pinentry-mode", "loopback"]
    done = subprocess.run([*command, *words], input=stdin, capture_output=True, timeout=120, check=False)
    if done.returncode:
        raise ArtifactError(
            "GnuPG failed",
            where=f"gpg {' '.join(word for word in words if word.startswith('--'))}",
            lines=done.stderr.decode(errors="replace").splitlines()[-5:],
            next_step="put right what the lines say and run the same command again",
        )
    return done.stdout
