"""Record what a release offers and stores, in records/VERSION. The tests of this folder compare today's code with it.

    RELEASE/.venv/bin/python tests/releases/record.py RELEASE VERSION

RELEASE is a checkout of the release; for a new release, this one. The probes run with its code, not with today's.
Record a release again only after you have extended a probe. Never edit a record.
`--only NAME` adds that file to the record of a release that lacks it.
"""

from __future__ import annotations

import argparse
import sys
from pathlib import Path


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("release", type=Path)
    parser.add_argument("version")
    parser.add_argument("--only", choices=["project", "sequences"])
    options = parser.parse_args()
    if not (options.release / "bootstrap" / "cli").is_dir():
        parser.error(f"{options.release} is not a checkout of a release")
    sys.dont_write_bytecode = True
    sys.path[:1] = [str(options.release.resolve()), str(Path(__file__).resolve().parents[1])]
    from releases import abbreviations, files
    from releases.probes import (
        command_lines,
        commands,
        declared,
        developers,
        marathon,
        ongoing,
        project,
        python,
        settings,
        state_folder,
    )

    number = tuple(map(int, options.version.split(".")))
    if options.only == "sequences":
        _record_sequences(options.version)
        return
    if number >= (0, 4):
        stored, seen = project.story()
        own = {group: sorted(found) for group, found in sorted(seen.items())}
        files.write(options.version, "project", {"stored": stored, "answers": project.answers(stored), "names": own})
    if options.only:
        return
    accepted = settings.accepted()
    stories = {"marathon": marathon, **({"developers": developers} if declared.has("utopia") else {})}
    if number >= (0, 4):
        stories["ongoing"] = ongoing
    names = declared.names() | commands.names(accepted["topologies"])
    for name, probe in stories.items():
        stored, seen = probe.story()
        names |= seen
        files.write(options.version, name, {"stored": stored, "answers": probe.answers(stored)})
    stored = state_folder.story(accepted["topologies"]["small"])
    files.write(options.version, "state-folder", {"stored": stored, "answers": state_folder.answers(stored)})
    files.write(options.version, "settings", accepted)
    if number[:2] <= (0, 5):  # later releases offer no further Python names: docs/reference/interfaces.md
        files.write(options.version, "python", python.offered())
        files.write(options.version, "packaging", python.packaged())
    files.write(options.version, "command-lines", command_lines.accepted())
    files.write(options.version, "names", {group: sorted(found) for group, found in sorted(names.items())})
    abbreviations.TABLE.write_text(abbreviations.table())
    if number >= (0, 4):
        _record_sequences(options.version)


def _record_sequences(version: str) -> None:
    from releases import files
    from releases.replay import recording

    files.write(version, "sequences", recording.record(version))


if __name__ == "__main__":
    main()
