"""A line of any length keeps its start and its neighbours, and a mark shows what is missing. Both shippers agree."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterable
from itertools import chain
from pathlib import Path

import pytest
from harness import salt_module
from harness.waiting import eventually
from shipper_lab import Index, Shipper

from bootstrap.base import engine, paths
from bootstrap.topology import component_settings
from services.agent.executor.output import LARGEST, PIECE

pytestmark = pytest.mark.services

MOST = 4 << 20
CONTINUES = " [line continues in another message]"
ATTRS = {"MARATHON_APP_ID": "/shop/cart", "MARATHON_APP_VERSION": "1", "MESOS_TASK_ID": "cart.1"}
READER = """
last, *paths = ARGV
puts JSON.generate(paths.flat_map { |path|
  messages = Utopia::Messages.new(path, Regexp.new(last))
  File.binread(path).lines(chomp: true).flat_map { |line| messages.add(line) } + messages.flush
})
"""


@pytest.fixture(scope="module", autouse=True)
def ruby() -> None:
    engine.install({"ruby": "ruby"}, lambda _node, _text: None, why="our plugins of Fluentd are tested with it")


def pieces(text: str) -> list[str]:
    """Split a text as Docker does, also within a character."""
    data = text.encode()
    return [data[start : start + PIECE].decode(errors="replace") for start in range(0, len(data), PIECE)]


def records(number: int, text: str, stream: str = "stdout") -> list[str]:
    """Return Docker's records of a line. All have the same time."""
    rest = {"stream": stream, "attrs": ATTRS, "time": f"2026-01-01T00:00:00.{number:09}Z"}
    return [json.dumps({"log": each} | rest, separators=(",", ":"), ensure_ascii=False) + "\n" for each in pieces(text)]


def write(shipper: Shipper, *lines: Iterable[str]) -> None:
    with shipper.log.open("a", encoding="utf-8") as log:
        log.writelines(chain(*lines))


def shipped(shipper: Shipper, index: Index) -> list[tuple[str, str]]:
    """Wait until rsyslog has sent what our plugin of Fluentd makes of the files. Return the streams and messages."""
    last = salt_module.load("_modules/log_lines").end_pattern(component_settings.defaults("rsyslog")["trace_heads"])
    plugin, files = paths.SALT / "fluentd/files/plugin/utopia_messages.rb", sorted(shipper.log.parent.iterdir())
    command: list[str | Path] = ["ruby", "-r", plugin, "-e", READER, last, *reversed(files)]
    ours = json.loads(subprocess.check_output(command, timeout=120))
    names = {each["id"] for each in ours}
    eventually(lambda: names <= set(index.lines), 300, lambda: f"{set(index.lines) ^ names}\n{shipper.log_text()}")
    assert len(ours) == len(index.lines)
    for each in ours:
        found = index.lines[each["id"]]
        is_same = found["message"] == each["message"]  # pytest would need minutes to show the difference
        assert (is_same, found["app"], found["task"]) == (True, "/shop/cart", "cart.1"), found["message"][-80:]
    return [(each["stream"], each["message"]) for each in ours]


def brief(text: str) -> tuple[int, str, str]:
    return len(text), text[:80], text[-80:]


@pytest.fixture(autouse=True)
def running(shipper: Shipper, index: Index) -> None:
    shipper.limit(64)
    index.start()
    shipper.start()


@pytest.mark.parametrize(
    ("stream", "filler", "size"),
    [
        ("stdout", "x", PIECE),
        ("stdout", "x", 1_100_000),
        ("stdout", "x", MOST - 2 * PIECE - 5000),  # with Docker's JSON, its last piece crosses 4 MiB
        ("stdout", "x", MOST),
        ("stdout", "x", MOST + 1),
        ("stdout", "x", 5_000_000),
        ("stderr", "x", 5_000_000),
        ("stderr", "ä✓😀", 5_000_000),
        ("stdout", '"', 4_000_000),
        ("stdout", "x", LARGEST - 200_000),
    ],
)
def test_a_line_is_whole_or_cut_with_a_mark(
    shipper: Shipper, index: Index, stream: str, filler: str, size: int
) -> None:
    text = "START" + filler * ((size - 8) // len(filler.encode())) + "END"
    lines = ["Before", text, "After"]
    write(shipper, *(records(number, f"{line}\n", stream) for number, line in enumerate(lines)))
    before, (own, long), after = shipped(shipper, index)
    assert (before, own, after) == ((stream, "Before"), stream, (stream, "After"))
    whole, (kept, _, mark) = "".join(pieces(text)), long.partition(" [")
    missing = len(whole.encode()) - len(kept.encode())
    assert brief(kept) == brief(whole[: len(kept)])
    assert min(size, MOST) <= len(kept.encode()) < MOST + 2 * PIECE
    assert mark == (f"line cut: {missing} more bytes]" if missing else "")


def test_a_cut_line_takes_no_indented_neighbour_along(shipper: Shipper, index: Index) -> None:
    write(shipper, records(0, "x" * 5_000_000 + " end\n"), records(1, " next\n"), records(2, "After\n"))
    (_, long), *rest = shipped(shipper, index)
    assert (long[MOST:], rest) == (" [line cut: 805700 more bytes]", [("stdout", " next"), ("stdout", "After")])


@pytest.mark.parametrize(("count", "size"), [(1500, 5000), (55_000, 10)])
def test_a_file_full_of_indented_lines_loses_none(shipper: Shipper, index: Index, count: int, size: int) -> None:
    lines = [f" {number} {'x' * size}" for number in range(count)]
    write(shipper, *(records(number, f"{line}\n") for number, line in enumerate(lines)))
    assert brief("\n".join(text for _, text in shipped(shipper, index))) == brief("\n".join(lines))
    assert shipper.most_memory() < int(component_settings.defaults("rsyslog")["memory"].removesuffix("M")) << 20


def test_a_line_that_the_other_stream_interrupts_arrives_in_marked_parts(shipper: Shipper, index: Index) -> None:
    for number, piece in enumerate(records(0, "x" * 3 * PIECE + "END\n"), 1):
        write(shipper, [piece], records(number, "Other\n", "stderr"))
    found = shipped(shipper, index)
    assert [text for stream, text in found if stream == "stdout"] == ["x" * PIECE + CONTINUES] * 3 + ["END"]
    assert found.count(("stderr", "Other")) == 4


@pytest.mark.parametrize(("count", "mark"), [(73, ""), (300, f" [line cut: {44 * PIECE} more bytes]")])
def test_a_line_across_a_rotation_keeps_its_start(shipper: Shipper, index: Index, count: int, mark: str) -> None:
    long = records(1, f"START{'x' * 5_000_000}END\n")
    write(shipper, records(0, "Before\n"), long[:count])
    eventually(lambda: index.lines, 60, "the first line")
    shipper.rotate()
    write(shipper, long[count:], records(2, "After\n"))
    start = "START".ljust(min(count * PIECE, MOST), "x") + mark + CONTINUES
    expected = ["Before", start, "END".rjust(5_000_008 - count * PIECE, "x"), "After"]
    assert [brief(text) for _, text in shipped(shipper, index)] == [brief(each) for each in expected]


def test_a_last_line_without_a_newline_has_no_mark(shipper: Shipper, index: Index) -> None:
    write(shipper, records(0, text := "x" * (PIECE + 10)))
    assert shipped(shipper, index) == [("stdout", text)]
