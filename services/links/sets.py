"""Query the kernel whether a set of our table is empty. That costs far less than a start of nft."""

from __future__ import annotations

import os
import socket
import struct

from services.links import table

# From linux/netlink.h, netfilter/nfnetlink.h and netfilter/nf_tables.h.
_NETFILTER, _INET, _GET_ELEMENTS, _DUMP_REQUEST = 12, 1, 10 << 8 | 13, 0x301
_ERROR, _DONE = 2, 3
_TABLE, _SET, _ELEMENTS, _TYPE_MASK = 1, 2, 3, 0x3FFF
_HEAD, _FAMILY, _ATTRIBUTE = struct.Struct("IHH8x"), struct.Struct("B3x"), struct.Struct("HH")


def is_empty(name: str) -> bool:
    """Return whether a set has no elements. Raise OSError, also if it is missing."""
    body = _FAMILY.pack(_INET) + _text(_TABLE, table.NAME.split()[1]) + _text(_SET, name)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_NONBLOCK, _NETFILTER) as kernel:
        kernel.send(_HEAD.pack(_HEAD.size + len(body), _GET_ELEMENTS, _DUMP_REQUEST) + body)
        answer = kernel.recv(65536)  # the kernel writes its first part during `send`
    end, kind, _ = _HEAD.unpack_from(answer)
    if kind in (_ERROR, _DONE):
        if number := -struct.unpack_from("i", answer, _HEAD.size)[0]:
            raise OSError(f"cannot read the set {name} of the table {table.NAME}: {os.strerror(number)}")
        return True
    at = _HEAD.size + _FAMILY.size
    while at < end:
        size, kind = _ATTRIBUTE.unpack_from(answer, at)
        if kind & _TYPE_MASK == _ELEMENTS and size > _ATTRIBUTE.size:
            return False
        at += size + -size % 4
    return True


def _text(kind: int, text: str) -> bytes:
    value = text.encode() + b"\0"
    return _ATTRIBUTE.pack(_ATTRIBUTE.size + len(value), kind) + value + bytes(-len(value) % 4)
