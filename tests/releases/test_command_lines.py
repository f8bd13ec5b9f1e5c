"""Test that no new check refuses a command line that a release accepted."""

from __future__ import annotations

from releases import files
from releases.probes import command_lines

# 0.4.0 refuses these, and the changelog calls that a break. Nothing newer belongs here.
CONTRADICTED = {
    "bootstrap backup --verify ''",
    "bootstrap destroy --node ''",
    "utopia data remove --app ''",
    "utopia data remove --former ''",
    "utopia data restore --app ''",
    "utopia remove --app ''",
}


def test_every_line_still_reaches_its_command() -> None:
    records = [files.read(version, "command-lines") for version in files.versions()]
    lines = {f"{start} {end}" for record in records for start, ends in record.items() for end in ends}
    with command_lines.without_work() as accepts:
        assert {line for line in sorted(lines) if not accepts(line)} == CONTRADICTED
