"""Fetch the next entries of a spool from its agent. services/agent/data/archive.py is the other side."""

from __future__ import annotations

import contextlib
import json
import time
from typing import IO

from services.backup.archive.blocks import as_file, line
from services.backup.data.agents import BLOCK, AgentError, Agents, Json
from services.backup.data.applications import Application
from utopia_lib.backups.batches import HEADER, MARK, Batch


def visit(agents: Agents, app: Application, after: str, file: IO[bytes], *, flush: bool) -> Json:
    """Confirm the entries up to the id `after`, and write the next ones as a batch. Return the state of the spool."""
    blocks = agents.read("POST", app.host, f"/v1/backups/{app.folder}/wal?after={after}&flush={flush:d}")
    with contextlib.closing(as_file(blocks)) as answer:
        try:
            state: Json = json.loads(answer.readline(BLOCK))
        except ValueError as error:
            raise AgentError(app.host, "its answer is incomplete") from error
        if "error" in state:
            raise AgentError(app.host, state["error"])
        for each in (*state["entries"], state.setdefault("flushed", {"id": "", "time": 0})):
            each["time"] = max(0, min(each["time"], time.time()))  # a wrong clock must not hide a lag
        file.write(HEADER)
        for entry in state["entries"]:
            file.write(line(entry))
            left = entry["bytes"]
            while left and (block := answer.read(min(left, BLOCK))):
                left -= file.write(block)
            if left:
                raise AgentError(app.host, "its answer is incomplete")
    return state


def batch_of(app: str, state: Json, before: Batch | None) -> Batch | None:
    """Return what a visit adds to the last batch. Entries that do not continue it start a new line."""
    entries, flushed = state["entries"], state["flushed"]
    if not entries:
        if before is None or flushed["id"] != before.tail or flushed["time"] <= before.until:
            return None
        return Batch(app, before.line, before.last + 1, before.last, flushed["time"], before.tail)
    first, last = entries[0], entries[-1]
    if before and (first["previous"], first["number"]) == (before.tail, before.last + 1):
        name, times = before.line, [before.until]
    else:
        name, times = max(int(time.time() * 1000), before.line + 1 if before else 0), [0.0]
    times += [each["time"] for each in entries if each["name"] != MARK]
    times += [flushed["time"] for each in entries if each["id"] == flushed["id"]]
    marks = tuple(each["id"] for each in entries if each["name"] == MARK)
    return Batch(app, name, first["number"], first["number"] + len(entries) - 1, max(times), last["id"], marks)
