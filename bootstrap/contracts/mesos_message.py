"""Forge a message between Mesos processes: the sender only claims to be one of them."""

from __future__ import annotations

import http.client

from bootstrap.ssh.tunnel import web

STRANGER = "master@192.0.2.1:5050"  # an address of documentation: no machine has it
SECONDS = 5.0


def field(number: int, content: bytes | str) -> bytes:
    """Encode a field of a protobuf message: text or a message, at most 127 bytes."""
    data = content.encode() if isinstance(content, str) else content
    assert len(data) < 128
    return bytes([number << 3 | 2, len(data)]) + data


# The end of a task that no framework has: the receiver ignores it.
KILL = "KillTaskMessage"
KILL_NOTHING = field(1, field(1, "no-such-framework")) + field(2, field(1, "no-such-task"))


def send(
    address: str,
    port: int,
    process: str,
    message: str = KILL,
    body: bytes = KILL_NOTHING,
    *,
    sender: str = STRANGER,
    source: str = "",
) -> tuple[int, str]:
    """Send `message` to `process` (master or slave(1)) in the name of `sender`. Return status and text of the answer.

    202 says that it was taken. `source`: an address of this computer, to send it from there without SSH.
    """
    connection: http.client.HTTPConnection = web.Connection(address, port, timeout=SECONDS)
    if source:
        connection = http.client.HTTPConnection(address, port, timeout=SECONDS, source_address=(source, 0))
    headers = {"Libprocess-From": sender, "Connection": "close"}
    try:
        connection.request("POST", f"/{process}/mesos.internal.{message}", body, headers)
        answer = connection.getresponse()
        return answer.status, answer.read().decode(errors="replace")
    finally:
        connection.close()
