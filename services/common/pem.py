"""Check certificates that settings give as text."""

from __future__ import annotations

import ssl


def is_certificate(text: object) -> bool:
    """Return whether this is the PEM text of certificates, without a key."""
    if not isinstance(text, str):
        return False
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata=text)
    except (ssl.SSLError, ValueError, TypeError):
        return False
    return "PRIVATE KEY" not in text
