"""`bootstrap upgrade` under load, with packages from a repository that the test builds."""

from __future__ import annotations

import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from labs.lab import NAME, SPEC, Run, bootstrap, container, events, in_phase, on_node, say, start, wait_for
from loads.steady_load import APP, Load
from samples import debian_packages

from bootstrap.base.errors import ExitStatus
from bootstrap.topology.model import Cluster

pytestmark = pytest.mark.nightly

FOLDER = "/var/lib/e2e-updates"
DPKG_LOCK = "/var/lib/dpkg/lock-frontend"
SETTING = "/etc/e2e-updates.conf"
EVERYWHERE, KERNEL = "e2e-updates", "linux-image-e2e"
UPGRADE = ("upgrade", "--env", SPEC, "--json", "--keep-image")
USE_REPOSITORY = f"""set -e
mkdir -p {FOLDER}/lists/partial {FOLDER}/none
echo 'deb [trusted=yes] file:{FOLDER}/repository ./' >{FOLDER}/sources.list
echo 'Dir::Etc::SourceList "{FOLDER}/sources.list"; Dir::Etc::SourceParts "{FOLDER}/none";
Dir::State::Lists "{FOLDER}/lists";' >/etc/apt/apt.conf.d/99-e2e-updates
dpkg --install {FOLDER}/first/{EVERYWHERE}_1_all.deb
echo ours >{SETTING}
"""
# It replaces files as dpkg does, and tries to restart services as careless packages do.
POSTINST = f"""
[ ! -e {FOLDER}/fails ] || {{ echo 'this update is broken' >&2; exit 1; }}
for file in $(cat {FOLDER}/replaces 2>/dev/null); do cp -p $file $file.new; mv $file.new $file; done
[ ! -e {FOLDER}/reboots ] || touch /run/reboot-required
for unit in mesos-master utopia-router; do systemctl try-restart $unit || true; done
"""


@pytest.fixture
def repository(restored: Cluster, tmp_path: Path) -> Iterator[Cluster]:
    """Give every node the first version of a package, and a repository with the second as its only source."""
    debian_packages.build(tmp_path / "first", EVERYWHERE, "1", {SETTING: "one\n"})
    debian_packages.build(tmp_path / "first", KERNEL, "1")
    debian_packages.build(tmp_path / "repository", EVERYWHERE, "2", {SETTING: "two\n"}, POSTINST)
    debian_packages.build(tmp_path / "repository", KERNEL, "2")
    debian_packages.build(tmp_path / "repository", "utopia-mesos", "99")
    tmp_path.chmod(0o755)
    try:
        for node in restored.nodes:
            subprocess.run(
                ["docker", "cp", "-q", f"{tmp_path}/.", f"{container(NAME, node.name)}:{FOLDER}"], check=True
            )
            on_node(node.name, USE_REPOSITORY)
        yield restored
    finally:
        ours = f"{FOLDER} /etc/apt/apt.conf.d/99-e2e-updates /var/lib/utopia/updating /run/reboot-required"
        for node in restored.nodes:
            on_node(node.name, f"dpkg --purge {EVERYWHERE} {KERNEL}; rm -rf {ours}")


def upgrade(*words: str) -> Run:
    return bootstrap(*UPGRADE, *words, timeout=3000)


def first(cluster: Cluster, role: str) -> str:
    return cluster.with_role(role)[0].name


def version(node: str, package: str = EVERYWHERE) -> str:
    return on_node(node, f"dpkg-query --show --showformat='${{Version}}' {package}")


def started(node: str, unit: str = "") -> str:
    if not unit:  # the boot: init.scope has no InvocationID
        return on_node(node, "sed 's/.*) //' /proc/1/stat | cut -d ' ' -f 20")
    return on_node(node, f"systemctl show --property=InvocationID --value {unit}")


def test_updates_lose_no_request(repository: Cluster, load: Load) -> None:
    admin, edge, member = (first(repository, role) for role in ("admin", "ingress", "zookeeper"))
    agents = [node.name for node in repository.with_role("mesos-agent")]
    for node in agents:
        on_node(node, f"dpkg --install {FOLDER}/first/{KERNEL}_1_all.deb")
    load.marathon.change(APP, {"constraints": []})  # with one instance per agent, none could move
    on_node(admin, f"touch {FOLDER}/reboots")
    on_node(edge, f"ls /usr/sbin/haproxy /usr/sbin/sshd >{FOLDER}/replaces")
    on_node(member, f"readlink -f /usr/share/java/zookeeper.jar >{FOLDER}/replaces")
    boots = {node.name: started(node.name) for node in repository.nodes}
    untouched = started(member, "mesos-master"), started(edge, "utopia-router")

    seen = len(events())
    run = start(*UPGRADE)
    wait_for("the agents are next", lambda: in_phase("agents", seen) or run.poll() is not None, within=1500)
    wait_for("an agent is drained", lambda: load.marathon.get("/v2/drains")["drains"] or run.poll(), within=300)
    run.send_signal(signal.SIGINT)
    out, err = run.communicate(timeout=120)
    assert run.returncode == ExitStatus.INTERRUPTED, out + err
    say(err)
    load.confirm()
    rest = upgrade().expect()
    say(f"{len(agents)} agents drained, updated and rebooted in {rest.seconds:.0f} s; {load.client.summary()}")

    load.client.expect_no_failure()
    assert sorted(rest.document["updated"]) == agents
    assert {node for node, boot in boots.items() if started(node) != boot} == {admin, *agents}
    assert f"{edge}: 1 package, restarted ssh, haproxy" in err
    assert f"{member}: 1 package, restarted zookeeper" in err
    assert (started(member, "mesos-master"), started(edge, "utopia-router")) == untouched
    assert {(version(node), on_node(node, f"cat {SETTING}")) for node in boots} == {("2", "ours")}
    assert version(agents[0], "utopia-mesos") != "99"
    assert load.marathon.get("/v2/drains")["drains"] == []
    again = upgrade().expect()
    assert again.document["changes"] == 0
    say(f"second run: {again.seconds:.0f} s")


def test_a_failed_update_stops_the_roll_until_it_is_repaired(repository: Cluster) -> None:
    edge, agent = first(repository, "ingress"), first(repository, "mesos-agent")
    on_node(edge, f"touch {FOLDER}/fails")
    for _ in range(2):
        assert "this update is broken" in upgrade("--node", f"{edge},{agent}").expect(ExitStatus.STATE).out
        assert version(agent) == "1"
    on_node(edge, f"rm {FOLDER}/fails")
    upgrade("--node", f"{edge},{agent}").expect()
    assert (version(agent), version(first(repository, "admin")), on_node(edge, "dpkg --audit")) == ("2", "1", "")


def held_up(node: str, words: tuple[str, ...], reports: dict[str, str]) -> None:
    """Run `bootstrap`. `reports`: what it must say, each with the command that lets the node go on."""
    with start(*words, "--node", node, "--verbose") as run:
        for report, release in reports.items():
            said = any(report in line for line in run.stderr)
            on_node(node, release)
            assert said, f"no {report!r}\n{run.stdout.read()}"
        out, err = run.communicate(timeout=600)
    assert run.returncode == ExitStatus.OK, out + err


def hold(node: str, lock: str) -> dict[str, str]:
    """Take a lock of apt, as its daily timer does."""
    program = f"import fcntl, time; fcntl.lockf(file := open('{lock}', 'w'), fcntl.LOCK_EX); time.sleep(200)"
    on_node(node, f'systemd-run --collect --unit=e2e-holder python3 -c "{program}"')
    return {"waiting for apt's lock, held by python3": "systemctl stop e2e-holder || true"}


def test_commands_say_why_apt_is_slow(repository: Cluster, variant) -> None:
    edge = first(repository, "ingress")
    server = f"python3 -m http.server --bind=127.0.0.1 --directory={FOLDER} 8098"
    on_node(edge, f"systemd-run --collect --unit=e2e-mirror {server}")
    on_node(edge, f"sed -i 's|file:{FOLDER}|http://127.0.0.1:8098|' {FOLDER}/sources.list")
    held_up(edge, UPGRADE, hold(edge, "/var/lib/apt/lists/lock"))
    assert version(edge) == "2"

    more = variant(SPEC, lambda topology: topology["settings"].setdefault("base", {}).update(packages=[KERNEL]))
    bootstrap("cluster", "--env", more, "--only", "salt", "--node", edge).expect()
    on_node(edge, "systemctl kill --signal=STOP e2e-mirror")
    reports = {"downloading with apt": "systemctl kill --signal=CONT e2e-mirror"}
    held_up(edge, ("cluster", "--env", more, "--only", "base"), reports | hold(edge, DPKG_LOCK))
    assert version(edge, KERNEL) == "2"
    on_node(edge, "systemctl stop e2e-mirror")
    bootstrap("cluster", "--env", SPEC, "--only", "salt").expect()


def test_the_reboot_of_the_only_edge_is_refused_before_any_change(repository: Cluster) -> None:
    on_node(first(repository, "ingress"), f"dpkg --install {FOLDER}/first/{KERNEL}_1_all.deb")
    assert "--accept-downtime ingress" in upgrade().expect(ExitStatus.REFUSED).out
    assert {version(node.name) for node in repository.nodes} == {"1"}
