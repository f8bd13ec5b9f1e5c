"""What a task uses: measured on real files, compared with its limits."""

from __future__ import annotations

import base64
import json
import os
import threading
from pathlib import Path

import pytest

from services.agent.executor import watch
from services.agent.executor.sent_limits import Limits, disk_limit, sent
from services.agent.executor.task import Traces
from services.agent.executor.task_group import Excess, TaskGroup
from services.agent.values import Json

MEGABYTE = 1 << 20


def task(disk: int = 0, default: int = 0) -> Json:
    resources = [{"name": "disk", "type": "SCALAR", "scalar": {"value": disk}}] if disk else []
    data = base64.b64encode(json.dumps({"disk": default, "processes": 10}).encode()).decode()
    return {"resources": resources, "data": data}


def write(file: Path, megabytes: int) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(os.urandom(megabytes * MEGABYTE))


@pytest.mark.parametrize(("disk", "default", "limit"), [(0, 0, 0), (5, 0, 5), (0, 100, 100), (5, 100, 5)])
def test_the_tasks_own_limit_wins(disk: int, default: int, limit: int) -> None:
    assert disk_limit(task(disk, default)) == limit


@pytest.mark.parametrize("data", [b"", b"\xff\x00", b"[1]", b"7", b'{"disk": 5}', b'{"disk": null, "processes": 1}'])
def test_data_of_other_schedulers_means_nothing(data: bytes) -> None:
    assert sent(data) == Limits(disk=0, processes=4096)


def test_disk_usage(tmp_path: Path) -> None:
    """The output has a limit of its own, and volumes are not the task's own files."""
    sandbox, layer = tmp_path / "sandbox", tmp_path / "layer"
    for file in ("cache/a", "stdout", ".log/lines-json.log", "my data [1]/b"):
        write(sandbox / file, 2)
    write(layer / "stdout", 3)
    (layer / "sparse").touch()
    os.truncate(layer / "sparse", 100 * MEGABYTE)
    mounts = tmp_path / "mounts"
    place = str(sandbox / "my data [1]").replace(" ", "\\040")
    mounts.write_text(f"1 0 0:1 / / rw - ext4 x rw\n2 1 0:1 /x {place} rw - ext4 x rw\n")
    assert watch.disk_usage((sandbox, layer), mounts) in (5, 6), "and the folders themselves"


def test_long_output_starts_again(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(watch, "LARGEST_OUTPUT", 10)
    for text, kept in (("short", "short"), ("much longer", "")):
        with (tmp_path / text).open("w") as file:
            file.write(text)
            file.flush()
            watch.shorten_output([file.fileno()])
            file.write(" more")
        assert (tmp_path / text).read_text() == f"{kept} more"
    reading, writing = os.pipe()
    watch.shorten_output([reading, writing])
    os.close(reading)
    os.close(writing)


@pytest.mark.parametrize(("megabytes", "events", "reason"), [(3, 0, "Disk limit"), (1, 4, "Process limit")])
def test_a_task_that_wants_too_much(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, megabytes: int, events: int, reason: str
) -> None:
    monkeypatch.setattr(watch, "PAUSE_SECONDS", 0.01)
    write(tmp_path / "sandbox/file", megabytes)
    group = tmp_path / "group"
    group.mkdir()
    (group / "pids.max").write_text("10\n")
    (group / "pids.events").write_text(f"max {events}\n")
    found: list[Excess] = []
    over = threading.Event()

    def exceeded(excess: Excess) -> None:
        found.append(excess)
        over.set()

    watching = watch.Watch(task(2), Traces((tmp_path / "sandbox",), TaskGroup(group)), exceeded)
    watching.start()
    assert over.wait(120)
    assert [excess.message.startswith(f"{reason} exceeded: the task may") for excess in found] == [True]
