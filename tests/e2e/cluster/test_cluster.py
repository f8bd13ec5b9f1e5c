"""Run `bootstrap cluster` again: it changes nothing, or repairs what was changed."""

from __future__ import annotations

import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from labs.lab import SPEC, bootstrap, events, healthy, in_phase, on_node, say, start, wait_for

from bootstrap.base.errors import ExitStatus
from bootstrap.topology.model import Cluster, Node

pytestmark = pytest.mark.e2e


def test_a_second_run_changes_nothing(local: Cluster) -> None:
    """It ends with its changes, its log and what to open next. Another run at the same time is rejected."""
    seen, began = len(events()), time.monotonic()
    run = start("cluster", "--env", SPEC)
    try:
        wait_for("the run is at work", lambda: in_phase("machines", seen), within=180, every=0.01)
        refused = bootstrap("cluster", "--env", SPEC, "--json").expect(ExitStatus.BUSY)
        assert str(run.pid) in refused.out
    finally:
        out, err = run.communicate(timeout=600)
    assert run.returncode == ExitStatus.OK, err
    say(f"second run: {time.monotonic() - began:.1f} s")
    lines = out.splitlines()
    assert any(line.startswith("local: done, ") and ", 0 changes in " in line for line in lines), out
    assert any(line.startswith("log: ") and Path(line.removeprefix("log: ")).is_file() for line in lines)
    assert "what runs, and what needs attention" in out
    # On a busy machine, a service may need longer than the 3 s in which `status` reports.
    wait_for("all is healthy", healthy, within=180)


def test_one_setting_reaches_only_its_nodes_and_a_full_run_finds_drift_elsewhere(
    local: Cluster, variant: Callable[..., str]
) -> None:
    """It needs a complete run before it, as that of the previous test or of the fixture."""
    changed = variant(SPEC, lambda topology: topology["settings"]["haproxy"].update(max_connections=3900))
    others = sorted(node.name for node in local.nodes if node.name != "edge-1")
    drift = "grep -c drift /etc/security/limits.d/60-utopia.conf"
    on_node("agent-2", "echo '# drift' >>/etc/security/limits.d/60-utopia.conf")
    try:
        diff = bootstrap("diff", "--env", changed, "--json").expect(ExitStatus.DRIFT)
        states = {group["state"]: sorted(group["nodes"]) for group in diff.document["groups"]}
        assert states == {"differs": ["edge-1"], "untouched": others}
        run = bootstrap("cluster", "--env", changed, "--json").expect()
        assert run.document["untouched"] == others
        assert '"maxconn": 3900' in on_node("edge-1", "cat /etc/utopia-router/config.json")
        assert on_node("agent-2", drift) == "1"
    finally:
        full = bootstrap("cluster", "--env", SPEC, "--all", "--json")
    assert full.expect().document["untouched"] == []
    assert on_node("agent-2", drift, check=False) == "0"
    phases = ", ".join(f"{each['name']} {each['seconds']:.1f}" for each in run.document["phases"] if each["seconds"])
    say(f"one setting: diff {diff.seconds:.1f} s, cluster {run.seconds:.1f} s ({phases}), --all {full.seconds:.1f} s")


@pytest.mark.nightly
def test_a_run_repairs_what_was_changed_manually(local: Cluster) -> None:
    """It changes no other node. ZooKeeper, whose configuration was changed, is restarted with the leader last."""
    limits, network = "/etc/security/limits.d/60-utopia.conf", "/etc/sysctl.d/60-utopia-network.conf"
    members = [node.name for node in local.with_role("zookeeper")]
    leader = next(node.name for node in local.with_role("zookeeper") if "leader" in _mode(node))
    since = {name: _since(name) for name in members}
    before, unchanged = on_node("edge-1", f"cat {limits}"), on_node("agent-2", f"cat {network}")
    on_node("edge-1", f"echo '# changed' >> {limits}")
    on_node("edge-1", "rm /etc/systemd/system/multi-user.target.wants/node-exporter.service")
    on_node("agent-1", "systemctl stop rsyslog")
    # as many bytes as before, and no younger
    on_node("agent-2", f"cp -p {network} /tmp/x; sed -i 1s/[a-z]/X/ {network}; touch -r /tmp/x {network}; rm /tmp/x")
    for name in members:
        on_node(name, "echo syncLimit=9 >> /etc/zookeeper/zoo.cfg")

    run = bootstrap("cluster", "--env", SPEC, "--json", "--skip", "smoke,verify").expect()
    say(f"repaired in {run.seconds:.1f} s")
    changed = {name for phase in run.document["phases"] for name in phase["nodes"]}
    assert changed == {"edge-1", "agent-1", "agent-2", *members}
    assert on_node("agent-2", f"cat {network}") == unchanged
    assert on_node("edge-1", f"cat {limits}") == before
    assert on_node("edge-1", "systemctl is-enabled node-exporter") == "enabled"
    assert on_node("agent-1", "systemctl is-active rsyslog") == "active"
    after = {name: _since(name) for name in members}
    assert all(after[name] > since[name] for name in members), "every member was restarted"
    assert max(after, key=lambda name: after[name]) == leader, "the leader was restarted last"
    assert "syncLimit=9" not in on_node(leader, "cat /etc/zookeeper/zoo.cfg")


def test_what_a_former_role_left_running_is_reported(local: Cluster) -> None:
    unit = "/etc/systemd/system/alertmanager.service"  # a role of another node
    text = r"# managed by Salt\n[Service]\nExecStart=/bin/sleep infinity\n"
    try:
        on_node("edge-1", f"printf '{text}' > {unit}; systemctl daemon-reload; systemctl start alertmanager")
        run = bootstrap("verify", "--env", SPEC, "--role", "base", "--node", "edge-1").expect(ExitStatus.VERIFY)
        assert "no role or provider of this node has alertmanager.service" in run.err
    finally:
        on_node("edge-1", f"systemctl stop alertmanager; rm {unit}; systemctl daemon-reload")


def test_a_shell_on_a_node_is_one_command_away(local: Cluster) -> None:
    run = bootstrap("ssh", "--env", SPEC, "control-2", "--", "hostname; exit 7")
    assert (run.out.strip(), run.status) == ("control-2", 7), run.err


def test_an_agent_finds_the_processes_of_an_application(local: Cluster) -> None:
    """A busy host names its applications this way, without the right to trace them."""
    program = (
        "from node_load import *; meter = Meter(Path('/')); "
        "print(*meter._by_task(Path('/var/lib/mesos/agent'), list(meter._processes()))[1])"
    )
    command = f'cd /usr/lib/utopia/node-proof && setpriv --bounding-set=-all python3 -Bc "{program}"'
    assert "hello." in "".join(on_node(node.name, command) for node in local.with_role("mesos-agent"))


def test_status_shows_pending_work_and_load_and_stays_healthy(local: Cluster) -> None:
    """The count runs in its real sandbox. The next test shows that it leaves apt's own lists alone."""
    registry = local.with_role("registry")[0].name
    on_node(registry, "systemctl is-active utopia-pending.timer && systemctl start --no-block utopia-pending")
    on_node("edge-1", "touch /run/reboot-required")
    found: dict[str, Any] = {}

    def has_counted() -> bool:
        run = bootstrap("status", "--env", SPEC, "--json")
        found.update(run.document)
        return not run.status and "image" in found["hosts"][registry]["updates"]

    try:
        wait_for("a healthy status with the count", has_counted, within=400, every=5)
    finally:
        on_node("edge-1", "rm /run/reboot-required")
    assert "edge-1" in [each["node"] for each in found["notices"] if each["kind"] == "reboot"]
    counts = found["hosts"][registry]["updates"].values()
    assert [(each["error"], type(each["count"])) for each in counts] == [("", int)] * 2
    assert all(" reserved; the host uses " in row["detail"] for row in found["found"] if row["role"] == "mesos-agent")


def test_the_nodes_fetched_no_package_since_they_were_made(local: Cluster) -> None:
    fetched = "find /var/lib/apt/lists /var/cache/apt/archives -type f -newermt @$(stat -c %Y /proc/1) ! -name lock"
    assert {node.name: on_node(node.name, fetched) for node in local.nodes} == {node.name: "" for node in local.nodes}


def _mode(node: Node) -> str:
    ask = f"exec 3<>/dev/tcp/{node.address}/2181; printf srvr >&3; grep Mode <&3"
    return on_node(node.name, f"bash -c '{ask}'")


def _since(node: str) -> int:
    return int(on_node(node, "systemctl show --property=ActiveEnterTimestampMonotonic --value zookeeper"))
