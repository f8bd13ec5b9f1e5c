# managed by Salt - edit services/node/access_log/access_sender.py
"""Send the segments of the access log, and delete each when it has arrived. Standard input has the configuration."""

import json
import os
import select
import sys
import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

import access_segments as segments
from access_documents import Document, of_segment
from access_outputs import Fluentd, Index

_REQUEST_BYTES = 1 << 19  # small segments share a request until it has so much
_RETRY_SECONDS = 2


class Segment(NamedTuple):
    """`readable`: its lines that are not damaged."""

    path: Path
    readable: int
    documents: list[Document]


def requests(folder: Path, config: Mapping[str, Any]) -> Iterator[list[Segment]]:
    """Yield one segment of each application: the newest, because the console judges a release by recent requests."""
    found, size = [], 0
    for name in sorted((names[-1] for names in segments.sealed(folder).values()), key=segments.lines_in):
        try:
            lines = [line for _, batch in segments.batches((folder / name).read_bytes()) for line in batch]
        except FileNotFoundError:  # the receiver has dropped and counted it
            continue
        found.append(Segment(folder / name, len(lines), of_segment(name, lines, config)))
        size += sum(map(len, lines))
        if size >= _REQUEST_BYTES:
            yield found
            found, size = [], 0
    if found:
        yield found


def deliver(request: list[Segment], output: Index | Fluentd, counters: segments.Counters) -> str:
    """Return why some segments must be sent again, or "". Raise OSError if the output fails as a whole."""
    documents = [document for segment in request for document in segment.documents]
    failures = output.send(documents) if documents else {}
    problem = ""
    for path, readable, own in request:
        failed = [failures[each.id] for each in own if each.id in failures]
        if postponed := [each for each in failed if not each.final]:
            problem = postponed[0].reason
            continue
        if failed:
            print(f"The log index has rejected {len(failed)} lines: {failed[0].reason}")
        path.unlink(missing_ok=True)
        counters.values["sent"] += readable - len(failed)
        counters.values["dropped"] += max(0, segments.lines_in(path.name) - readable) + len(failed)
    counters.save()
    return problem


def main() -> None:
    """Run until the process is killed, which is safe at any time."""
    config = json.load(sys.stdin)
    folder, runtime = Path(os.environ["STATE_DIRECTORY"]), Path(os.environ["RUNTIME_DIRECTORY"])
    counters, bell = segments.Counters(runtime / "sender.json"), segments.bell(runtime)
    output = Index(config["index"]) if config["index"] else Fluentd(runtime / "fluentd.sock")
    logged: set[str] = set()
    while True:
        try:
            results = {deliver(request, output, counters) for request in requests(folder, config)}
        except OSError as error:
            results = {str(error)}
        if problems := results - {""}:
            for problem in problems - logged:
                print(f"Cannot send the access log ({problem}). Its lines wait in {folder}.")
            logged |= problems
            time.sleep(_RETRY_SECONDS)
        elif not results:
            logged.clear()
            select.select([bell], [], [])
            os.read(bell, 1 << 16)


if __name__ == "__main__":
    main()
