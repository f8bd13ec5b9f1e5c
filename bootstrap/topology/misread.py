"""Find scalars that YAML reads differently from their text: 010 is 8, 12.10 is 12.1, no is false."""

from __future__ import annotations

import re
from math import isfinite

from bootstrap.topology.fields import plain
from bootstrap.topology.finding import FileFinding, Keys


def value(file: str, line: int, keys: Keys, text: str, read: object) -> FileFinding | None:
    """Return the finding for a value. `text` is in the file, `read` is what YAML makes of it.

    Another word for true or false is a warning, because it is right where a setting is true or false.
    """
    meaning = _meaning(read)
    if read is None or text == meaning:
        return None
    fix = f'put quotes around it: "{text}"'
    if isinstance(read, bool):
        return FileFinding(
            file, keys, None, f"YAML reads {text} as {meaning}", f"{fix}; or write {meaning}", "warning", line
        )
    if isinstance(read, int | float) and isfinite(read):
        number = re.sub(r"^([+-]?)0+(?=[0-9]+$)", r"\1", text)  # people read 010 as ten, and 1:30 not as 90
        fix += "" if ":" in text else f"; if it is a number, write {meaning if number == text else int(number)}"
    return FileFinding(file, keys, None, f"YAML reads {text} as {meaning}", fix, line=line)


def key(file: str, line: int, keys: Keys, text: str, read: object) -> FileFinding | None:
    """Return the finding for a key, which is always a name."""
    meaning = _meaning(read)
    if text == meaning and not isinstance(read, bool):
        return None
    message = (
        f"YAML reads {text or 'an empty key'} as {meaning}" if text != meaning else f"{text} is not a name in YAML"
    )
    return FileFinding(file, keys, None, message, f'put quotes around it: "{text}"', line=line)


def _meaning(read: object) -> str:
    """Return the usual form of a value, or its kind if it has none."""
    if read is None:
        return "nothing"
    if isinstance(read, bool | int) or (isinstance(read, float) and isfinite(read)):
        return plain(read)
    return "no finite number" if isinstance(read, float) else "a date"
