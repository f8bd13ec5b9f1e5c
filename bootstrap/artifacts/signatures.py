"""Check the OpenPGP signatures of a mirror without GnuPG, which the computer in a closed network may lack.

Only what `PackageKey` writes is accepted: one RSA key, and one signature of version 4 with SHA-512 (RFC 4880).
The key's own signatures are not verified: they can only cause a rejection, and the manifest has the key's checksum.
"""

from __future__ import annotations

import functools
import re
import runpy
import time
from typing import Any

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from cryptography.hazmat.primitives.hashes import SHA512

from bootstrap.base import paths

_SIGNATURE, _PUBLIC_KEY = 2, 6  # tags of packets
_OF_BYTES, _OF_TEXT, _REVOCATION = 0, 1, 0x20  # kinds of signatures
_CREATED, _LIFETIME, _KEY_LIFETIME, _CRITICAL = 2, 3, 9, 0x80  # fields of a signature (section 5.2.3.1)
_VERSION, _RSA, _SHA512 = 4, 1, 10
_ARMOUR = re.compile(rb"-----BEGIN PGP ([A-Z ]+)-----\r?\n([^-]*)-----END PGP \1-----\s*")
_CLEAR = re.compile(rb"-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA512\n\n(.*?)\n(-----BEGIN PGP SIGNATURE.*)", re.S)


def fingerprint(public: bytes) -> str:
    """Return the fingerprint of an armoured key. Raise ValueError."""
    return str(_openpgp()["_of"](_packet(public, _PUBLIC_KEY)))


def is_signed(public: bytes, content: bytes, signature: bytes, kind: int = _OF_BYTES) -> bool:
    """Return whether the key has made this armoured signature of `content`, and both are still valid."""
    try:
        key, packet = _packet(public, _PUBLIC_KEY), _packet(signature, _SIGNATURE)
        if (key[0], key[5]) != (_VERSION, _RSA) or tuple(packet[:4]) != (_VERSION, kind, _RSA, _SHA512):
            return False
        if not all(_is_in_force(each, key) for each in (packet, *_packets(public, _SIGNATURE))):
            return False
        modulus, exponent = _numbers(key[6:])
        hashed = 6 + int.from_bytes(packet[4:6])  # section 5.2.3: unhashed fields and two bytes of the digest follow
        [value] = _numbers(packet[hashed + 2 + int.from_bytes(packet[hashed : hashed + 2]) + 2 :])
        signed = content + packet[:hashed] + b"\x04\xff" + hashed.to_bytes(4)  # section 5.2.4
        checker = rsa.RSAPublicNumbers(exponent, modulus).public_key()
        checker.verify(value.to_bytes((checker.key_size + 7) // 8), signed, padding.PKCS1v15(), SHA512())
    except (ValueError, LookupError, OverflowError, InvalidSignature):
        return False
    return True


def clear_text(public: bytes, signed: bytes) -> bytes | None:
    """Return the text inside a signature (section 7), or None if this key did not sign it."""
    found = _CLEAR.fullmatch(signed)
    if not found:
        return None
    lines = [line.removeprefix(b"- ").rstrip(b" \t\r") for line in found[1].split(b"\n")]
    return b"\n".join([*lines, b""]) if is_signed(public, b"\r\n".join(lines), found[2], _OF_TEXT) else None


def _is_in_force(signature: bytes, key: bytes) -> bool:
    """Return False if the signature has expired, revokes or ends the key, or has a condition that we cannot check."""
    fields, rest = {}, signature[6 : 6 + int.from_bytes(signature[4:6])]
    while rest:
        start, length = _openpgp()["_new_length"](rest, 0)
        field, rest = rest[start : start + length], rest[start + length :]
        name = field[0] & ~_CRITICAL
        if field[0] & _CRITICAL and name not in (_CREATED, _LIFETIME, _KEY_LIFETIME):
            return False
        fields[name] = int.from_bytes(field[1:])
    starts = {_LIFETIME: fields[_CREATED], _KEY_LIFETIME: int.from_bytes(key[1:5])}
    has_expired = any(fields.get(name) and since + fields[name] <= time.time() for name, since in starts.items())
    return signature[0] == _VERSION and signature[1] != _REVOCATION and not has_expired


def _packet(armoured: bytes, tag: int) -> bytes:
    """Return the only packet with this tag. Raise ValueError."""
    [body] = _packets(armoured, tag)
    return body


def _packets(armoured: bytes, tag: int) -> list[bytes]:
    block, reader = _ARMOUR.fullmatch(armoured), _openpgp()
    if not block:
        raise ValueError("expected one armoured block")
    try:
        return [body for found, body in reader["_packets"](reader["_bare"](block[2])) if found == tag]
    except IndexError:
        raise ValueError("a packet is cut off") from None


def _numbers(data: bytes) -> list[int]:
    """Read integers that each start with their length in bits."""
    numbers = []
    while data:
        end = 2 + (int.from_bytes(data[:2]) + 7) // 8
        numbers.append(int.from_bytes(data[2:end]))
        data = data[end:]
    return numbers


@functools.cache
def _openpgp() -> dict[str, Any]:
    """Return the nodes' reader of packets."""
    return runpy.run_path(str(paths.SALT / "_modules" / "openpgp.py"))
