"""Test that no new check refuses a command line that the latest release accepted."""

from __future__ import annotations

from releases import files
from releases.probes import command_lines


def test_every_line_still_reaches_its_command() -> None:
    record = files.read(files.latest(), "command-lines")
    lines = [f"{start} {end}" for start, ends in record.items() for end in ends]
    with command_lines.without_work() as accepts:
        assert [line for line in lines if not accepts(line)] == []
