"""Use a channel through a jump host as the socket of one connection, without harm to the others."""

from __future__ import annotations

import threading
from contextlib import suppress

import paramiko


class JumpChannel:
    """What paramiko needs of a socket. It closes only after the data that is being sent.

    With a plain channel, one thread's close can overtake another thread's data. For data on a closed channel,
    OpenSSH ends the whole connection, and so cuts off every machine behind the jump host.
    """

    def __init__(self, channel: paramiko.Channel) -> None:
        self._channel = channel
        self._sending = threading.Lock()
        self.recv, self.settimeout = channel.recv, channel.settimeout

    @property
    def _closed(self) -> bool:  # paramiko reads this attribute of sockets
        return bool(self._channel.closed)

    def send(self, data: bytes) -> int:
        """Send some of the data, and return how many bytes."""
        with self._sending:
            return int(self._channel.send(data))

    def close(self) -> None:
        """Close the channel."""
        with self._sending, suppress(EOFError):  # the jump host is gone, and the channel with it
            self._channel.close()
