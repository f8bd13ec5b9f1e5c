"""Turn a prepared application into a stream of a backup, or into the reason why it has none."""

from __future__ import annotations

import json
from collections.abc import Iterator
from urllib.parse import urlencode

from services.backup.data.agents import AgentError, Agents, Json
from services.backup.data.preparing import Outcome
from services.backup.parts import Contents, Source
from utopia_lib.backups.manifest import Missing
from utopia_lib.base import harmless

PART = "data"
OUTPUT_LINES = 20
_TAIL = 1 << 14  # bytes, more than the last line of a stream has
_TORN = (
    "a database wrote to {files} during the backup, so the copy may not open. Add a `backup` command that writes a "
    "consistent copy to utopia.yaml, deploy, and run `utopia data backup -a {app}`"
)


def source(agents: Agents, outcome: Outcome) -> Source | Missing:
    """Return the stream, whose facts are complete after its last block."""
    app = outcome.app
    if outcome.error is not None:
        output = outcome.error.output if isinstance(outcome.error, AgentError) else ""
        lines = [harmless.plain(each) for each in output.splitlines()[-OUTPUT_LINES:]]
        return Missing(PART, app.id, str(outcome.error), {"host": app.home, "output": lines})
    facts = {"host": app.home, "command": outcome.prepared, "folder": outcome.folder}
    facts |= {"paths": list(app.paths)} if app.paths else {}
    facts |= {"database": app.database} if app.database else {}
    return Source(app.id, _blocks(agents, outcome, facts), facts, Contents(folders={app.id}))


def _blocks(agents: Agents, outcome: Outcome, facts: Json) -> Iterator[bytes]:
    app, tail = outcome.app, b""
    path = f"prepared?{urlencode({'folder': outcome.folder})}" if outcome.prepared else "files"
    for block in agents.read("GET", app.host, f"/v1/backups/{app.folder}/{path}"):
        yield block
        tail = (tail + block[-_TAIL:])[-_TAIL:]
    end = last_line(app.host, tail)
    if end["changed"] and outcome.folder:
        raise AgentError(app.host, "files in `backup.folder` changed after the backup command had ended")
    if end["changed"] and app.has_command and not outcome.prepared:
        raise AgentError(app.host, "the application was started while its files were read without the backup command")
    if end.get("torn") and not outcome.prepared:  # a command has written a copy that restores
        raise AgentError(app.host, _TORN.format(files=harmless.plain(", ".join(end["torn"])), app=app.id))
    facts.update({key: end[key] for key in ("entries", "changed", "torn", "checksum") if key in end})
    if app.database and "archive" in end:
        facts["archive"] = end["archive"]


def last_line(host: str, tail: bytes) -> Json:
    """Return the summary of a complete stream. The content of a file before it need not end with a newline."""
    try:
        end: Json = json.loads(tail[max(tail.rfind(b'{"end": '), tail.rfind(b'{"error": ')) :])
    except ValueError as error:
        raise AgentError(host, "its stream is incomplete") from error
    if "error" in end:
        raise AgentError(host, f"the folder cannot be read: {end['error']}")
    return end
