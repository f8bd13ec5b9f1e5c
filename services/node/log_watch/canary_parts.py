"""Cut records of Docker, which rsyslog has joined with commas, into parts that it can read one by one."""

import re
from collections.abc import Iterator

_LARGE = 128 << 10  # bytes of a message
_RECORD = b'{"log":"'
_BETWEEN = re.compile(rb',(?=\{"log":")')
_CONTINUES = (b" ", b"\\t", b"\\u0009", b"Caused by:")
_END = b'{"log":"0\\n","stream":"none"}'  # rsyslog ends a message here, and sends only stdout and stderr


def of(message: bytes) -> Iterator[bytes]:
    """Yield a message, cut between traces if it is large. rsyslog joins all traces that follow each other."""
    if len(message) <= _LARGE:
        yield message
        return
    part: list[bytes] = []
    size, may_end = 0, False
    for record in _BETWEEN.split(message):
        is_first = not record.startswith(_CONTINUES, len(_RECORD))
        if may_end and is_first and size > _LARGE:
            yield b",".join([*part, _END])
            part, size = [], 0
        part.append(record)
        size += len(record)
        may_end = is_first and b'\\n","stream":"' in record
    yield b",".join(part)
