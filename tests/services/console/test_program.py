"""Two consoles with a real ZooKeeper: one leads, another one takes over, and an outage is reported within 3 s."""

from __future__ import annotations

import signal
import time

import pytest
from harness.waiting import eventually
from kazoo.client import KazooClient
from labs.console_lab import SECONDS, AnswerError, Client, ConsoleLab, Program

from services.console.errors import Exit


def answers(client: Client) -> bool:
    """Return whether the console answers. It must never close a connection without an answer."""
    try:
        return bool(client.ask("GET", "/v1/me"))
    except AnswerError as error:
        assert error.status == 503
        return False


def candidates(lab: ConsoleLab) -> int:
    """Return how many consoles lead or wait to lead, from ZooKeeper's point of view."""
    client = KazooClient(lab.zookeeper.address, auth_data=[("digest", "console:secret")])
    client.start(SECONDS)
    try:
        return len(client.get_children("/utopia/leader"))
    finally:
        client.stop()
        client.close()


def another_leads(lab: ConsoleLab, before: Program) -> None:
    """Wait until the other console leads, then start the one before again."""
    assert lab.leader(after=before).runs
    before.start()
    assert lab.client(lab.consoles.index(before)).ask("GET", "/v1/me")["name"] == "dev1"


def test_the_leader_stops(lab: ConsoleLab) -> None:
    """It gives up its place, so the other one need not wait for the end of its session."""
    before = lab.leader()
    eventually(lambda: candidates(lab) == 2, SECONDS, lab.logs)
    before.end(signal.SIGTERM)
    assert candidates(lab) == 1
    another_leads(lab, before)


@pytest.mark.nightly
def test_zookeeper_is_away(lab: ConsoleLab) -> None:
    clients = [lab.client(console) for console in range(len(lab.consoles))]
    lab.zookeeper.stop()
    try:
        end = time.monotonic() + 12  # longer than a session lasts
        while time.monotonic() < end:
            for client in clients:
                with pytest.raises(AnswerError) as away:
                    client.ask("GET", "/v1/me")
                assert away.value.status == 503  # it is 504 after 10 s, when the console gives up any request
                assert away.value.document["error"]["status"] == Exit.UNREACHABLE
                assert away.value.document["error"]["what"].startswith("ZooKeeper does not answer")
            time.sleep(1)  # the outage lasts; each second is another state of the session
    finally:
        lab.zookeeper.start()
        lab.scheduler.start()  # as systemd does: it ends without ZooKeeper
    for client in clients:
        eventually(lambda client=client: answers(client), 60, lab.logs)
    assert lab.leader().runs
    eventually(lab.marathon_leads, SECONDS, lab.logs)
