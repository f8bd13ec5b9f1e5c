"""One attempt to log in. The browser keeps it in a cookie, so any console can finish what another one began."""

from __future__ import annotations

import base64
import hashlib
import re
import secrets
from dataclasses import dataclass
from urllib.parse import quote, unquote

RANDOM = re.compile(r"[A-Za-z0-9_-]{43}")  # 32 bytes
_COOKIE = re.compile(rf"({RANDOM.pattern})\.({RANDOM.pattern}|)\.([!-~]*)")
_LONGEST_TARGET = 2000  # browsers drop a cookie of more than 4 KiB


def challenge(verifier: str) -> str:
    """Return the hash that stands for a secret, as method S256 of PKCE (RFC 7636) defines it."""
    return base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest()).decode().rstrip("=")


@dataclass(frozen=True, slots=True)
class Attempt:
    """`terminal`: the challenge of the `utopia login` that waits for a code. Without one, `target` is the next page."""

    secret: str
    terminal: str
    target: str

    @classmethod
    def new(cls, terminal: str, target: str) -> Attempt:
        """Return an attempt with a random secret."""
        return cls(
            secrets.token_urlsafe(32), terminal, target if len(quote(target, safe="")) <= _LONGEST_TARGET else "/"
        )

    @classmethod
    def of_cookie(cls, text: str) -> Attempt | None:
        """Return the attempt in a cookie, or None if it has none."""
        found = _COOKIE.fullmatch(text)
        return cls(found[1], found[2], unquote(found[3])) if found else None

    @property
    def cookie(self) -> str:
        """Return the value of the cookie."""
        return f"{self.secret}.{self.terminal}.{quote(self.target, safe='')}"

    @property
    def state(self) -> str:
        """Return what ties the provider's answer to this browser."""
        return challenge(f"state {self.secret}")

    @property
    def nonce(self) -> str:
        """Return what ties the ID token to this attempt."""
        return challenge(f"nonce {self.secret}")

    @property
    def verifier(self) -> str:
        """Return the secret without which the provider's code is worthless."""
        return challenge(f"verifier {self.secret}")
