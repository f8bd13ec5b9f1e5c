# managed by Salt - edit services/node/store_check/paged_log.py
"""Read the logs of LevelDB and Prometheus: pages with fragments of records. Only the fragments' heads differ."""

from collections.abc import Callable, Iterator
from pathlib import Path

from store_reading import SHORT, require

PAGE, HEAD = 32768, 7
WHOLE, FIRST, MIDDLE, LAST = 1, 2, 3, 4
_KIND = 7  # the other bits name a compression

# A page and an offset -> the fragment's type, its content, and whether its checksum is right.
Fragment = Callable[[bytes, int], tuple[int, bytes, bool]]
Record = tuple[int, bytes]  # flags and content


def records(file: Path, fragment: Fragment) -> Iterator[Record | None]:
    """Yield the intact records, and None for each fault between them."""
    begun: list[bytes] = []
    with file.open("rb") as stream:
        while page := stream.read(PAGE):
            offset, end = 0, len(page.rstrip(b"\0"))
            while offset < end:
                flags, content, is_intact = fragment(page, offset) if offset + HEAD <= len(page) else (0, b"", False)
                offset += HEAD + len(content)
                kind = flags & _KIND
                if not is_intact or kind not in ((MIDDLE, LAST) if begun else (WHOLE, FIRST)):
                    begun = []
                    yield None
                    continue
                begun.append(content)
                if kind in (WHOLE, LAST):
                    yield flags & ~_KIND, b"".join(begun)
                    begun = []
            if len(page) < PAGE:  # what is appended now does not start a page
                break
    if begun:
        yield None


def intact(file: Path, fragment: Fragment, at_least: int, *, is_last: bool = True) -> Iterator[bytes]:
    """Yield all records, or raise DamageError. A crash may tear the end of the last log, which is no damage."""
    count, is_torn = 0, False
    for record in records(file, fragment):
        if record:
            require(not is_torn)
            count += 1
            yield record[1]
        is_torn = not record
    require(count >= at_least and (is_last or not is_torn), SHORT)
