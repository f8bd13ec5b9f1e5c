"""Give a recovering server a segment. This is `restore_command`: fetching.py SEGMENTS PLACE NAME TARGET.

PostgreSQL takes a missing or damaged segment for the end of the WAL. Here, only a request beyond the last one is.
"""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

PLAN, END = "plan.json", "end"
_ABSENT, _FATAL = 1, 200  # above 125, the server stops
_MOST_REQUESTS = 10  # a standby asks again and again for a segment in which it cannot go on


def _fetch(segments: Path, place: Path, name: str, target: str) -> int:
    if "." in name:  # the history of a timeline, which the base has
        return _ABSENT
    with (place / name).open("ab") as requests:
        count = requests.tell() + requests.write(b".")
    if name > json.loads((segments / PLAN).read_bytes())["last"]:
        if count > 1:  # it waits for more, so it has replayed all that there is
            (place / END).touch()
        return _ABSENT
    if count > _MOST_REQUESTS and not (place / END).exists():
        print(f"The segment {name} is missing or damaged.", file=sys.stderr)
        return _FATAL
    if not (segments / name).exists():  # the base may have it
        return _ABSENT
    words = ["zstd", "--decompress", "--quiet", "--force", "--no-sparse", str(segments / name), "-o", target]
    return _FATAL if subprocess.run(words, check=False).returncode else 0


if __name__ == "__main__":
    try:
        sys.exit(_fetch(Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3], sys.argv[4]))
    except OSError as _error:
        print(_error, file=sys.stderr)
        sys.exit(_FATAL)
