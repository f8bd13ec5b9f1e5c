"""An application that floods its log waits and loses its own lines. Its neighbours do not."""

from __future__ import annotations

import os
import signal
from collections import Counter

import pytest
from flood_lab import USUAL, Host
from harness.waiting import eventually

pytestmark = pytest.mark.services

SECONDS = 120


@pytest.fixture
def host(tmp_path, index):
    made = Host(tmp_path, index)
    yield made
    made.stop()


@pytest.mark.parametrize("text", [USUAL, "Error: {}\n"], ids=["lines", "one message"])
def test_a_quiet_line_overtakes_a_flood(host, index, text):
    """The index is away, so the order of arrival shows what the line has waited for, on any machine."""
    host.start()
    host.write("/shop/loud", 40_000, texts=[text])
    eventually(lambda: host.rescue.holds and not host.rescue.has_room(), SECONDS, host.shipper.log_text)
    host.write("/shop/quiet", 1)
    eventually(lambda: host.has_read("/shop/quiet"), SECONDS, host.shipper.log_text)
    index.start()
    eventually(lambda: host.found("/shop/quiet"), SECONDS, host.shipper.log_text)
    assert [line["app"] for line in list(index.lines.values())].index("/shop/quiet") < 10_000
    # The canary's thread empties and refills this set.
    eventually(lambda: host.rescue.behind == {"/shop/loud"}, SECONDS, lambda: f"{host.rescue.behind}")


def test_a_flood_loses_only_its_own_lines(host, index):
    host.limit = 2 << 20
    host.start()
    host.write("/shop/burst", 2000)
    host.write("/shop/loud", 40_000)
    host.write("/shop/quiet", 10)
    eventually(lambda: host.has_read("/shop/loud") and host.dropped, SECONDS, host.shipper.log_text)
    index.start()
    eventually(
        lambda: len(index.lines) + host.dropped >= 42_010, SECONDS, lambda: f"{len(index.lines)}, {host.dropped}"
    )
    eventually(lambda: host.found("/shop/burst") == list(range(2000)), SECONDS, host.shipper.log_text)
    assert (host.found("/shop/quiet"), host.rescue.losers) == (list(range(10)), {"/shop/loud"})


def test_a_burst_arrives_whole_across_kills_rotations_and_an_outage(host, index):
    host.rotate_excess_at(400_000)
    host.start()
    for _ in range(2):
        host.write("/shop/burst", 2000, at=0, texts=["java.lang.Error: {}\n\tat a.B.c\n", USUAL])
        eventually(lambda: host.has_read("/shop/burst"), SECONDS, host.shipper.log_text)
        host.shipper.signal(signal.SIGKILL)
        host.stop()
        host.start()
    assert (host.shipper.buffer / "excess.1").exists()
    index.start()
    eventually(lambda: host.found("/shop/burst") == list(range(4000)), SECONDS, lambda: f"{len(index.lines)} lines")
    assert {line["message"].partition("\n")[2] for line in index.lines.values()} == {"\tat a.B.c", ""}
    assert host.dropped == 0
    eventually(lambda: not host.rescue.holds, SECONDS, "lines are still held back")


def test_a_flood_without_the_canary_loses_only_its_own_lines_and_each_is_counted(host, index):
    host.rotate_excess_at(400_000)
    host.start()
    host.write("/shop/early", 2200)  # the canary takes these, so they are no loss
    eventually(lambda: host.has_read("/shop/early"), SECONDS, host.shipper.log_text)
    runs = host.shipper.buffer.with_name("runs")
    eventually(lambda: any(b'"2199 ' in path.read_bytes() for path in runs.glob("*.*")), SECONDS, "it is not held")
    host.stop_canary()
    for app, count, texts in (("/shop/burst", 1000, [USUAL]), ("/shop/loud", 15_000, ["Error: {}\n at b\n", USUAL])):
        host.write(app, count, at=0, texts=texts)
        eventually(lambda app=app: host.has_read(app), SECONDS, host.shipper.log_text)
    assert sum(path.stat().st_size for path in host.shipper.buffer.glob("excess*")) < 1_100_000
    index.start()
    host.start_canary()

    def counts():
        lines = Counter(line["app"] for line in list(index.lines.values()) for _ in line["message"].splitlines())
        return lines + Counter({"/shop/loud": host.dropped})

    written = {"/shop/early": 2200, "/shop/burst": 1000, "/shop/loud": 22_500}
    eventually(lambda: counts() == written and not host.rescue.holds, SECONDS, lambda: f"{counts()}, {host.dropped}")
    assert host.rescue.losers == {"/shop/loud"}


def test_a_burst_arrives_after_a_power_cut_has_shortened_the_excess(host, index):
    index.start()
    host.start()
    host.write("/shop/before", 1000, at=0)
    eventually(lambda: len(index.lines) == 1000, SECONDS, host.shipper.log_text)
    host.stop()
    os.truncate(host.shipper.buffer / "excess", 1000)
    host.write("/shop/after", 1500, at=0)
    host.shipper.start()
    eventually(lambda: host.has_read("/shop/after"), SECONDS, host.shipper.log_text)
    host.start_canary()
    eventually(lambda: host.found("/shop/after") == list(range(1500)), SECONDS, lambda: f"{len(index.lines)} lines")


def test_a_deleted_log_of_a_flood_waits_with_its_excess(host, index):
    host.start()
    host.write("/shop/loud", 3000)
    eventually(lambda: host.has_read("/shop/loud") and host.rescue.holds, SECONDS, host.shipper.log_text)
    host.shipper.stop()
    host.write("/shop/loud", 1000)
    host.log("/shop/loud").unlink()
    runs = host.shipper.buffer.with_name("runs")
    eventually(lambda: any(b'"3999 ' in path.read_bytes() for path in runs.glob("*.held")), SECONDS, "it is not held")
    index.start()
    host.shipper.start()
    eventually(lambda: host.found("/shop/loud") == list(range(4000)), SECONDS, lambda: f"{len(index.lines)} lines")


def test_the_backlog_of_a_steady_application_is_no_flood(host, index):
    """Its lines are read at once after a restart. They wait in Docker's files, and not in the limited folder."""
    host.write("/shop/steady", 4000, at=0, per_second=400)
    index.start()
    host.start()
    eventually(lambda: host.found("/shop/steady") == list(range(4000)), SECONDS, host.shipper.log_text)
    assert not (host.shipper.buffer / "excess").exists()
