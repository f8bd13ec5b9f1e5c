"""rsyslog keeps up with an agent that removes many containers."""

import shutil
from contextlib import suppress
from pathlib import Path

import pytest
from harness.waiting import eventually
from shipper_lab import drained, numbers

pytestmark = pytest.mark.services


def test_their_files_are_closed(shipper, index, tmp_path):
    def held():
        for descriptor in Path(f"/proc/{(tmp_path / 'pid').read_text().strip()}/fd").iterdir():
            with suppress(FileNotFoundError):  # closed meanwhile
                if "/containers/" in (target := str(descriptor.readlink())) and target.endswith(" (deleted)"):
                    yield target

    def closed():
        # rsyslog closes files only at an event, such as the next container.
        (tmp_path / "containers/next").mkdir()
        (tmp_path / "containers/next").rmdir()
        return not any(held())

    index.start()
    shipper.start()
    folders = [tmp_path / "containers" / (f"{number % 16:x}{number // 16}" * 32) for number in range(32)]
    for number, folder in enumerate(folders):
        folder.mkdir()
        shipper.log = folder / f"{folder.name}-json.log"
        shipper.write(1 + number % 4)
    drained(shipper, index)
    eventually(lambda: numbers(index) == list(range(shipper.written)), 60, shipper.log_text)

    for folder in folders:
        shutil.rmtree(folder)
    eventually(closed, 90, lambda: f"{list(held())}")  # with one pattern for all, it needs over three minutes
    eventually(lambda: len(list(shipper.buffer.glob("imfile-state*"))) <= 1, 30, "their positions stay")
