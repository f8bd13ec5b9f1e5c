"""Notice when another program changes our table. The kernel reports each transaction, so nothing has to be listed."""

from __future__ import annotations

import errno
import socket
import struct
from collections.abc import Iterator

from services.links import table

# From linux/netlink.h, netfilter/nfnetlink.h and netfilter/nf_tables.h.
_NETFILTER, _GROUP_NFTABLES, _NEW_GENERATION = 12, 1 << 6, 10 << 8 | 15
_SO_RCVBUFFORCE, _BUFFER = 33, 32 << 20
_TABLE = table.NAME.split()[1].encode() + b"\0"


class Monitor:
    """`is_changed` stays true until its reader resets it."""

    def __init__(self) -> None:
        self.is_changed = False
        self._socket = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_NONBLOCK, _NETFILTER)
        self._socket.bind((0, _GROUP_NFTABLES))
        try:
            self._socket.setsockopt(socket.SOL_SOCKET, _SO_RCVBUFFORCE, _BUFFER)
        except PermissionError:  # in a user namespace
            self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _BUFFER)

    def read(self, own: int = 0) -> None:
        """Read the transactions since the last call, of which we made `own`. Lost reports count as a change."""
        count, is_ours = 0, False
        for kind, message in self._messages():
            if kind is None:
                self.is_changed |= not own  # or a table that fills the buffer would be written forever
            elif kind == _NEW_GENERATION:
                count, is_ours = count + is_ours, False
            else:
                is_ours |= _TABLE in message
        self.is_changed |= count + is_ours > own

    def _messages(self) -> Iterator[tuple[int | None, bytes]]:
        while True:
            try:
                received = self._socket.recv(65536)
            except BlockingIOError:
                return
            except OSError as error:
                if error.errno != errno.ENOBUFS:
                    raise
                yield None, b""
                continue
            while received:
                length, kind = struct.unpack_from("IH", received)
                yield kind, received[:length]
                received = received[(length + 3) & ~3 :]
