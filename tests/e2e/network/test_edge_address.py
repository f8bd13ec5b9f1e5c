"""One address for two edges, under load: faults move it, planned work hands it over, and its setting removes it.

`pytest -s` prints the gaps.
The tests share one environment, and each leaves both edges ready.
"""

from __future__ import annotations

import itertools
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest
from labs import backup_lab, lab
from labs.backup_lab import BackupLab

from bootstrap.base.errors import ExitStatus
from bootstrap.health.net import UnansweredError, send

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

NAME, SUBNET = "address", 81
NET = f"172.30.{SUBNET}"
ADDRESS, EDGES = f"{NET}.30", ("edge-1", "edge-2")
CALLERS = 4


def two_edges(document: dict[str, Any]) -> None:
    nodes = document["nodes"]
    nodes["admin-1"]["roles"] = ["admin"]
    nodes["control-1"]["roles"].remove("console")
    nodes["agent-1"]["roles"].remove("ingress")
    nodes["edge-[1:2]"] = {"address": f"{NET}.[31:32]", "roles": ["ingress"]}
    del document["driver"]["publish"]
    document["settings"] = {"haproxy": {"max_connections": 4000}, "edge-address": {"address": ADDRESS}}


@pytest.fixture(scope="module")
def site(story):
    return backup_lab.running(story, NAME, SUBNET, change=two_edges)


def holders(site: BackupLab, edges: tuple[str, ...] = EDGES) -> list[str]:
    return [edge for edge in edges if site.on(edge, f"ip -4 -oneline address show to {ADDRESS}/32")]


def status(site: BackupLab) -> dict[str, tuple[str, str]]:
    found = site.run("status", "--json").document["found"]
    return {row["node"]: (row["state"], row["detail"]) for row in found if row["role"] == "edge-address"}


def settled(site: BackupLab) -> tuple[str, str]:
    """Wait until both edges are ready. Return the holder, and the other."""
    lab.wait_for("both edges", lambda: [state for state, _ in status(site).values()] == ["ok"] * 3, within=180)
    (holder,) = holders(site)
    return holder, next(edge for edge in EDGES if edge != holder)


@contextmanager
def under_load(what: str) -> Iterator[list[str]]:
    """Call the sample application at the address, and print the longest time without an answer. Yield the failures."""
    answered: list[float] = []
    failed: list[str] = []
    done = threading.Event()

    def call() -> None:
        while not done.wait(0.02):
            try:
                answer = send("GET", ADDRESS, 80, "/", headers={"Host": "hello.localhost"}, seconds=0.5)
            except UnansweredError as error:
                failed.append(str(error))
                continue
            answered.append(time.monotonic()) if answer.status == 200 else failed.append(f"status {answer.status}")

    def await_answers() -> None:
        enough = len(answered) + 100
        lab.wait_for(f"answers at {ADDRESS}", lambda: len(answered) > enough, within=60)

    callers = [threading.Thread(target=call) for _ in range(CALLERS)]
    for caller in callers:
        caller.start()
    try:
        await_answers()
        failed.clear()
        yield failed
        await_answers()
    finally:
        done.set()
        for caller in callers:
            caller.join()
    gap = max(later - earlier for earlier, later in itertools.pairwise(sorted(answered)))
    lab.say(f"{what}: {gap:.2f} s without an answer; {len(failed)} of {len(answered) + len(failed)} requests failed")
    assert not [each for each in failed if each.startswith("status")], "an edge without routes had the address"


def await_holder(site: BackupLab, edge: str) -> None:
    lab.wait_for(f"the address at {edge}", lambda: holders(site, (edge,)), within=60)


def test_a_dead_machine_loses_the_address_and_does_not_take_it_back(site: BackupLab) -> None:
    holder, other = settled(site)
    assert status(site)[""] == ("ok", f"{holder} holds {ADDRESS}")
    with under_load("the machine dies"):
        subprocess.run(["docker", "kill", lab.container(NAME, holder)], check=True, capture_output=True)
        await_holder(site, other)
    site.run("cluster", "--only", "machines").expect()
    assert settled(site) == (other, holder)


@pytest.mark.parametrize(
    ("what", "fault", "repair"),
    [
        ("HAProxy hangs", "systemctl kill --signal=STOP haproxy", "systemctl kill --signal=CONT haproxy"),
        (
            "HAProxy crashes and cannot start",
            "chmod -x /usr/sbin/haproxy; systemctl kill --signal=KILL haproxy",
            "chmod +x /usr/sbin/haproxy",
        ),
        ("systemctl stop haproxy", "systemctl stop haproxy", "systemctl start haproxy"),
        ("keepalived crashes", "systemctl kill --signal=KILL edge-address", "true"),
    ],
)
def test_an_edge_that_cannot_serve_gives_the_address_up(site: BackupLab, what: str, fault: str, repair: str) -> None:
    holder, other = settled(site)
    with under_load(what):
        site.on(holder, fault)
        await_holder(site, other)
    site.on(holder, repair)
    assert settled(site) == (other, holder)


def test_a_restart_with_a_stand_in_keeps_the_address(site: BackupLab) -> None:
    holder, other = settled(site)
    with under_load("a run restarts HAProxy"):
        site.on(holder, "/usr/lib/utopia/restart/haproxy", timeout=180)
    assert settled(site) == (holder, other)


def test_a_reboot_needs_an_edge_that_can_take_over(site: BackupLab) -> None:
    holder, other = settled(site)
    site.on(other, "systemctl stop edge-address")
    assert f"repair {other} first" in site.run("node", "reboot", holder).expect(ExitStatus.REFUSED).err
    site.on(other, "systemctl start edge-address")
    settled(site)
    with under_load("bootstrap node reboot"):
        site.run("node", "reboot", holder).expect()
    assert settled(site) == (other, holder)


def test_status_reports_two_holders(site: BackupLab) -> None:
    _, other = settled(site)
    peers = f"element inet utopia edge-address '{{ {NET}.31, {NET}.32 }}'"
    for edge in EDGES:  # its packet filter then treats the other as a stranger
        site.on(edge, f"nft delete {peers}")
    await_holder(site, other)
    state, detail = status(site)[""]
    assert (state, detail.partition(":")[0]) == ("failed", f"edge-1 and edge-2 hold {ADDRESS} at once")
    for edge in EDGES:
        site.on(edge, f"nft add {peers}")
    settled(site)


def test_the_address_outlasts_an_edge_and_ends_with_its_setting(site: BackupLab) -> None:
    holder, other = settled(site)
    with under_load("bootstrap node remove"):
        site.run("node", "remove", holder).expect()
    assert holders(site, (other,)) == [other]
    site.change(lambda document: document["settings"].pop("edge-address"))
    site.run("cluster").expect()
    assert holders(site, (other,)) == []
    assert (
        site.on(other, "systemctl is-active edge-address edge-address-watch", check=False).split() == ["inactive"] * 2
    )
