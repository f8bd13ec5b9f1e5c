"""Record what this checkout offers and stores, as a release: `.venv/bin/python tests/releases/record.py`.

The record replaces the interfaces of the release before. Its stored data stays. Never edit a record.
"""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from releases import abbreviations, files
from releases.probes import (
    command_lines,
    commands,
    declared,
    developers,
    marathon,
    ongoing,
    project,
    settings,
    state_folder,
)
from releases.replay import recording, replaying

from bootstrap import __version__


def record() -> dict:
    """Return each document of the record, by name."""
    stored, seen = project.story()
    found = {"project": {"stored": stored, "answers": project.answers(stored), "names": _sorted(seen)}}
    found["settings"] = accepted = settings.accepted()
    names = declared.names() | commands.names(accepted["topologies"])
    for name, probe in {"marathon": marathon, "developers": developers, "ongoing": ongoing}.items():
        stored, seen = probe.story()
        names |= seen
        found[name] = {"stored": stored, "answers": probe.answers(stored)}
    stored = state_folder.story(accepted["topologies"]["small"])
    found["state-folder"] = {"stored": stored, "answers": state_folder.answers(stored)}
    found["command-lines"], found["names"] = command_lines.accepted(), _sorted(names)
    return found | {"sequences": recording.record(found["names"])}


def _sorted(names: dict) -> dict:
    return {group: sorted(found) for group, found in sorted(names.items())}


def main() -> None:
    documents = record()
    for name in files.INTERFACES:
        (files.FOLDER / files.latest() / f"{name}.json").unlink()
    for name, document in documents.items():
        files.write(__version__, name, document)
    abbreviations.TABLE.write_text(abbreviations.table())
    replaying.ACCEPTED.write_text(replaying.ACCEPTED.read_text().partition("\n\n")[0] + "\n\n[]\n")


if __name__ == "__main__":
    main()
