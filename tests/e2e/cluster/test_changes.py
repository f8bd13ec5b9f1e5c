"""A change cannot leave a service down, a run repairs one that is down, and `diff` shows a run beforehand."""

from __future__ import annotations

import datetime
import time

import pytest
from labs.lab import NAME, SPEC, bootstrap, on_node, say, wait_for

from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus
from bootstrap.state import certificates
from bootstrap.state.secrets import Secrets

LOG_DIR = "/var/lib/zookeeper-log"
FILES = "stat -c '%n %U %a' /etc/zookeeper/*; sha256sum /etc/zookeeper/*; ls /var/lib/utopia/restart-needed"


def names(cluster, role):
    return [node.name for node in cluster.with_role(role)]


def run(phases, env=SPEC):
    return bootstrap("cluster", "--env", env, "--only", phases, "--json")


def error_of(failed):
    (error,) = (phase["error"] for phase in failed.document["phases"] if phase["error"])
    return "\n".join(error["lines"])


def process(node, unit):
    return on_node(node, f"systemctl show --property MainPID --value {unit}")


def serves(cluster, node):
    address = next(each.address for each in cluster.nodes if each.name == node)
    ask = f"bash -c 'exec 3<>/dev/tcp/{address}/2181; echo srvr >&3; cat <&3'"
    return "Mode: " in on_node(node, ask, check=False)


def setting(component, **values):
    return lambda topology: topology.setdefault("settings", {}).setdefault(component, {}).update(values)


def test_a_setting_that_stops_a_service_is_taken_back_on_all_nodes(local, load, variant):
    bad = variant(SPEC, setting("zookeeper", java_options=["-XX:+NoSuchOption"]))
    members = names(local, "zookeeper")
    before = {node: (on_node(node, FILES), process(node, "zookeeper")) for node in members}
    try:
        failed = run("salt,zookeeper", bad).expect(ExitStatus.STATE)
        assert "Unrecognized VM option 'NoSuchOption'" in error_of(failed)
        assert "zookeeper runs again with its previous files" in error_of(failed)
        assert all(serves(local, node) and on_node(node, FILES) == before[node][0] for node in members)
        assert sum(process(node, "zookeeper") != before[node][1] for node in members) == 1, "the roll went on"
    finally:
        reverted = run("salt,zookeeper")
    assert [phase["changes"] for phase in reverted.expect().document["phases"] if phase["name"] == "zookeeper"] == [0]
    load.client.expect_no_failure()
    say(f"a bad setting: found and taken back in {failed.seconds:.0f} s")


@pytest.mark.nightly
def test_a_setting_that_the_program_rejects_restarts_nothing(local, load, variant):
    bad = variant(SPEC, setting("mesos-master", flags={"agent_ping_timeout": "3weekends"}))
    look = "sha256sum /etc/mesos/master.env; systemctl show --property MainPID mesos-master"
    before = [on_node(node, look) for node in names(local, "mesos-master")]
    try:
        failed = run("salt,mesos-master", bad).expect(ExitStatus.STATE)
        assert "Failed to load flag 'agent_ping_timeout'" in error_of(failed)
        assert [on_node(node, look) for node in names(local, "mesos-master")] == before
    finally:
        run("salt,mesos-master").expect()
    load.client.expect_no_failure()


@pytest.mark.nightly
def test_a_run_repairs_expired_certificates_of_all_schedulers(local, load, monkeypatch):
    folder = paths.state_path(NAME) / "ca"
    past = datetime.datetime.now(datetime.UTC) - datetime.timedelta(days=certificates.LEAF_DAYS + 1)
    for node in local.with_role("marathon"):
        with monkeypatch.context() as patch:
            patch.setattr(certificates, "_now", lambda: past)
            certificate, key = certificates.Authority(NAME).issue("expired", [node.name], [str(node.address)])
        for suffix, content in (("crt", certificate), ("key", key)):
            (folder / f"expired.{suffix}").unlink()
            on_node(node.name, f"cat >/etc/utopia-scheduler/node.{suffix} <<END\n{content.decode()}END")
        on_node(node.name, "systemctl restart utopia-scheduler")
    say(f"expired certificates: repaired in {run('salt,marathon').expect().seconds:.0f} s")
    load.confirm()
    load.client.expect_no_failure()


@pytest.mark.nightly
def test_zookeeper_returns_by_itself_after_its_full_disk_was_freed(local, load):
    node, began = names(local, "zookeeper")[-1], int(time.time())
    # A copy of the logs, and 1 MB. The start opens no new log: the first write does.
    on_node(
        node,
        f"set -e; systemctl stop zookeeper; cp -a {LOG_DIR} {LOG_DIR}.real; "
        f"mount -t tmpfs -o size=$(($(du -sk {LOG_DIR} | cut -f1) + 1024))k tmpfs {LOG_DIR}; "
        f"cp -a {LOG_DIR}.real/. {LOG_DIR}; cat /dev/zero >{LOG_DIR}/filler || true; systemctl start zookeeper",
    )
    try:
        empty = f"find {LOG_DIR}/version-2 -name 'log.*' -empty"
        removed = f"journalctl -u zookeeper -o cat --since @{began} | grep 'it has no complete header'"

        def crashed():
            load.confirm()  # the write. The other members accept it
            return on_node(node, removed, check=False)

        wait_for("a crash left an empty log file", crashed, within=180, every=3)
        on_node(node, f"rm {LOG_DIR}/filler")
        freed = time.monotonic()
        wait_for("zookeeper serves", lambda: not on_node(node, empty) and serves(local, node), within=120)
        say(f"a full disk: zookeeper serves {time.monotonic() - freed:.0f} s after it was freed")
    finally:
        on_node(
            node,
            f"set -e; systemctl stop zookeeper; rm -rf {LOG_DIR}/filler {LOG_DIR}.real; cp -a {LOG_DIR} {LOG_DIR}.new; "
            f"umount {LOG_DIR}; rm -r {LOG_DIR}; mv {LOG_DIR}.new {LOG_DIR}; systemctl start zookeeper",
        )
    run("zookeeper,mesos-master,marathon").expect()
    load.confirm()
    load.client.expect_no_failure()


@pytest.mark.nightly
@pytest.mark.parametrize("command", [("diff",), ("cluster",), ("cluster", "--only", "salt"), ("upgrade",)])
def test_a_change_that_leaves_data_behind_is_refused(local, variant, command):
    def change(topology):
        topology["domain"] = "other.example"
        setting("zookeeper", data_dir="/srv/zookeeper")(topology)

    admin, served = names(local, "admin")[0], "cat /srv/utopia/pillar/cluster.sls /etc/hosts | sha256sum"
    before = state_folder(), on_node(admin, served)
    refused = bootstrap(*command, "--env", variant(SPEC, change)).expect(ExitStatus.REFUSED)
    assert "2 changes would leave stored data behind" in refused.err
    assert (state_folder(), on_node(admin, served)) == before


def state_folder():
    folder = paths.state_path(NAME)
    return {path: path.read_bytes() for part in ("ca", "salt", "secrets") for path in (folder / part).rglob("*.*")} | {
        path: path.read_bytes() for path in (folder / "secrets").iterdir() if path.is_file()
    }


def changes_of(found, node):
    (group,) = (group for group in found.document["groups"] if node in group["nodes"])
    return {(change["kind"], change["name"]): change["lines"] for change in group["changes"]}


@pytest.mark.nightly
def test_diff_shows_a_run_beforehand_and_nothing_afterwards(local, load, variant):
    def change(topology):
        setting("mesos-agent", flags={"gc_delay": "3days"})(topology)
        setting("zookeeper", heap="900m")(topology)

    def grow(topology):
        change(topology)
        topology["nodes"]["more-1"] = {"address": str(local.network[99]), "roles": ["ingress"]}

    agents, member, admin = names(local, "mesos-agent"), names(local, "zookeeper")[0], names(local, "admin")[0]
    served = "find /srv/utopia/salt /srv/utopia/pillar -type f | sort | xargs sha256sum | sha256sum"
    clean = bootstrap("diff", "--env", SPEC).expect()
    before = state_folder(), on_node(admin, served)
    try:
        on_node(
            member,
            "echo -Dold.login=hunter-two >>/etc/zookeeper/jvm.options; echo snapCount=77 >>/etc/zookeeper/zoo.cfg",
        )
        grown = bootstrap("diff", "--env", variant(SPEC, grow), "--node", "more-1", "--json").expect(ExitStatus.DRIFT)
        assert [group["state"] for group in grown.document["groups"]] == ["new"]
        changed = variant(SPEC, change)
        found = bootstrap("diff", "--env", changed, "--json").expect(ExitStatus.DRIFT)
        assert agents in [group["nodes"] for group in found.document["groups"]]
        assert '+MESOS_GC_DELAY="3days"' in changes_of(found, agents[0])["file", "/etc/mesos/agent.env"]
        assert ("restart", "mesos-agent") in changes_of(found, agents[0])
        assert changes_of(found, member)["file", "/etc/zookeeper/zoo.cfg"] == ["-snapCount=77"]
        assert "+-Xmx900m" in changes_of(found, member)["file", "/etc/zookeeper/jvm.options"]
        secrets = [path.read_text() for path in map(Secrets(NAME).path, Secrets(NAME).names())]
        assert not any(secret in found.out + found.err for secret in ["hunter-two", *secrets])
        assert (state_folder(), on_node(admin, served)) == before
        assert not on_node(member, "ls -d /run/utopia-diff.*", check=False)
        run("salt,zookeeper,mesos-agent", changed).expect()
        after = bootstrap("diff", "--env", changed, "--json").expect()
        assert {group["state"] for group in after.document["groups"]} == {"same"}
    finally:
        run("salt,zookeeper,mesos-agent").expect()
    load.client.expect_no_failure()
    say(f"diff: {clean.seconds:.0f} s for {len(local.nodes)} nodes")
