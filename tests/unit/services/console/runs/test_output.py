"""The output of a run: exact, complete, and the same from each position."""

from __future__ import annotations

import asyncio
import base64
import random
from collections.abc import Callable
from typing import Any

import pytest
from stand_ins.simulated_runs import Platform

from services.console.errors import ConsoleError
from services.console.runs import output, sandbox

EXECUTOR = b"12:00:00.123 executor: subscribed\n"


@pytest.fixture
def platform(monkeypatch: pytest.MonkeyPatch) -> Platform:
    monkeypatch.setattr(output, "SECONDS", 0)
    made = Platform()
    made.scheduler.add("r")
    return made


def documents(
    platform: Platform, after: str = "", *, follow: bool = True, each: Callable[[Any], object] = id
) -> list[dict[str, Any]]:
    """Return the stream, and call `each` with every document as it comes."""

    async def read() -> list[dict[str, Any]]:
        found = []
        stream = output.Output(platform.console, "shop/cart", "r", output.position(after), follow=follow)
        async for document in stream.documents():
            found.append(document)
            each(document)
        return found

    return asyncio.run(read())


def written(found: list[dict[str, Any]], stream: str = "stdout") -> bytes:
    return b"".join(base64.b64decode(each["data"]) for each in found if each.get("stream") == stream)


def notes(found: list[dict[str, Any]]) -> str:
    return " ".join(each["note"] for each in found if "note" in each)


@pytest.mark.parametrize("seed", range(40))
def test_any_bytes_arrive_once_across_lost_connections(
    platform: Platform, monkeypatch: pytest.MonkeyPatch, seed: int
) -> None:
    chance = random.Random(seed)
    monkeypatch.setattr(sandbox, "CHUNK", chance.randint(60, 200))
    task, after, found = platform.scheduler.launch("r"), "", []
    expected = {"stdout": b"", "stderr": b""}
    for step in range(12):
        for stream in expected:
            data = chance.choice([chance.randbytes(chance.randint(0, 300)), "é€\n".encode() * 9, b"x" * 500, b"12:0"])
            expected[stream] += data
            platform.sandboxes.write(task, **{stream: data})
        platform.sandboxes.write(task, stderr=EXECUTOR * chance.randint(0, 3))
        if step == 11:
            platform.scheduler.end("r")
        received = documents(platform, after, follow=False)
        found += received if step == 11 else received[: chance.randint(0, len(received) - 1)]
        after = next((each["after"] for each in reversed(found) if "after" in each), "")
    assert {stream: written(found, stream) for stream in expected} == expected
    assert found[-1]["exact"]


def test_the_last_output_before_the_end_is_not_missed(platform: Platform) -> None:
    task = platform.scheduler.launch("r")
    platform.sandboxes.write(task, b"one\n")

    def finish(document: dict[str, Any]) -> None:
        if "data" in document and not platform.scheduler.runs["r"]["ended"]:
            platform.sandboxes.write(task, b"two")
            platform.scheduler.end("r", "failed", 3)

    found = documents(platform, each=finish)
    assert (written(found), found[-1]["end"]["summary"]) == (b"one\ntwo", "exited with status 3 after 3 s")


def test_attempts_follow_each_other(platform: Platform) -> None:
    for text, state, status in ((b"first\n", "failed", 1), (b"second\n", "succeeded", 0)):
        platform.sandboxes.write(platform.scheduler.launch("r"), text)
        platform.scheduler.end("r", state, status)
    found = documents(platform)
    assert written(found) == b"first\nsecond\n"
    assert "Attempt 1 ended: Container exited with status 1" in notes(found)


def test_the_log_index_replaces_a_sandbox_that_is_gone(platform: Platform) -> None:
    task = platform.scheduler.launch("r")
    platform.scheduler.end("r")
    for number in range(1100):  # more than one page, whose border has lines of the same time
        platform.index.add(1000 + number // 3, str(number), task=task, stream="stderr" if number == 7 else "stdout")
    platform.index.add(1000, "of an instance", task="other")
    found = documents(platform)
    assert written(found).split() == [b"%d" % number for number in range(1100) if number != 7]
    assert (written(found, "stderr"), found[-1]["exact"]) == (b"7\n", False)
    assert written(documents(platform, found[-3]["after"])) == b"1099\n"


def test_a_host_that_returns_loses_nothing(platform: Platform) -> None:
    platform.sandboxes.write(platform.scheduler.launch("r"), b"all\n")
    platform.scheduler.end("r")
    platform.sandboxes.away = True
    found = documents(platform, each=lambda _: setattr(platform.sandboxes, "away", False))
    assert (written(found), found[-1]["exact"]) == (b"all\n", True)
    assert "agent-01 does not answer" in notes(found)


def test_a_lost_host_ends_the_stream_with_the_result(platform: Platform) -> None:
    platform.sandboxes.write(platform.scheduler.launch("r"), b"begun\n")

    def lose(document: dict[str, Any]) -> None:
        if "data" in document:
            platform.sandboxes.away = True
            platform.scheduler.end("r", "lost", None)

    found = documents(platform, each=lose)
    assert (found[-1]["end"]["state"], found[-1]["exact"]) == ("lost", False)
    assert "the rest is missing" in notes(found)


def test_a_file_that_the_host_has_emptied_is_reported(platform: Platform) -> None:
    platform.sandboxes.write(platform.scheduler.launch("r"), b"later\n")
    platform.scheduler.end("r")
    found = documents(platform, "0.999.0.0.0")
    assert (written(found), found[-1]["exact"]) == (b"later\n", False)
    assert "100 MB" in notes(found)


@pytest.mark.parametrize("text", ["1", "0.0.0.0.-1", "0.0.0.0.٣", "0.0.0.0." + "9" * 5000])
def test_a_wrong_position(text: str) -> None:
    with pytest.raises(ConsoleError, match="after: expected a position"):
        output.position(text)
