"""Damage each store of one host, and do only what the commands print. tests/services/stores has all other cases."""

from __future__ import annotations

import re
import shlex

import pytest
from clients.marathon_api import web_app
from labs import backup_lab, growing, lab
from labs.growing import FIRST
from loads.steady_load import marathon_of

from bootstrap.base.errors import ExitStatus, RefusedError
from bootstrap.topology import config, stores

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

NAME, SUBNET = "stores", 188
MISSING, SHORTENED = 'rm "$file"', 'truncate --size=100 "$file"'
CHANGED = 'printf 0123456789abcdef | dd of="$file" bs=1 seek=40 conv=notrunc status=none'
ZOOKEEPERS_LOG = "-t /var/lib/zookeeper-log/version-2/log.*"
ZOOKEEPERS_PROCESS = "systemctl show --property=MainPID zookeeper"


@pytest.fixture(scope="module")
def site(story):
    made = backup_lab.running(story, NAME, SUBNET, change=growing.shrink)
    story.once("content", lambda: deploy(made, "kept"))
    return made


def deploy(site, name):
    marathon_of(config.load(site.spec)).create(web_app(f"/{name}", f"{name}.{NAME}.utopia", instances=1))


def applications(site):
    return {app["id"] for app in marathon_of(config.load(site.spec)).get("/v2/apps")["apps"]}


def containers(site):
    return set(site.on(FIRST, "docker ps --quiet --filter name=mesos-").split())


def harm(site, store, listing, how):
    """Damage the first file that `ls` shows, while the service is stopped."""
    unit = stores.unit(store)
    script = f"set -e; systemctl stop {unit}; file=$(ls {listing} | head -1); {how}; systemctl start {unit} || true"
    site.on(FIRST, script, timeout=300)


def follow(site, store, *, asks=True):
    """Run the one command of `verify` and `status`. Return the stated loss."""
    running = containers(site)
    error = site.run("verify", "--role", stores.role(store)).expect(ExitStatus.VERIFY).err
    assert f"the store of {store} is damaged on {FIRST}" in error

    def named():
        rows = site.run("status", "--json").document["found"]
        return next((row for row in rows if row["detail"].startswith(f"the store of {store} is damaged")), None)

    row = lab.wait_for("status names the store", named, within=60)
    assert row["node"] == FIRST
    assert re.search(rf"bootstrap recovery .*--store {store}", error)
    words = shlex.split(row["next"])[1:]
    if asks:
        assert f"--yes {NAME}" in lab.bootstrap(*words).expect(ExitStatus.USAGE).err
        words += ["--yes", NAME]
    losses = "\n".join(lab.bootstrap(*words, "--json").expect().document["losses"])
    assert not named()
    assert site.on(FIRST, f"find {stores.folders(config.load(site.spec), store)[-1]} -path '*/set-aside-*/*'")
    assert running <= containers(site)
    return losses


def test_a_gap_in_the_wal_of_prometheus(site):
    wal = "/var/lib/prometheus/metrics2/wal"
    last = int(site.on(FIRST, f"ls {wal} | tail -1"))
    site.on(FIRST, f"systemctl stop prometheus; install -o prometheus /dev/null {wal}/{last + 2:08}", timeout=120)
    failed = site.run("cluster", "--only", "alerts")
    assert failed.status
    assert re.search(rf"(?s)the store of prometheus is damaged on {FIRST}.*recovery .*--store prometheus", failed.err)
    assert "damaged records of the WAL" in follow(site, "prometheus")
    assert int(site.on(FIRST, f"stat -c %s {wal}/{last:08}"))


def test_a_layer_that_the_agent_has_cached_returns_from_its_source(site):
    harm(site, "registry", "-S /var/lib/docker-registry/docker/registry/v2/blobs/sha256/*/*/data", CHANGED)
    assert not follow(site, "registry", asks=False)


def test_a_shortened_log_of_the_master(site):
    running = containers(site)
    harm(site, "mesos-master", "-t /var/lib/mesos/master/replicated_log/*.log", SHORTENED)
    assert "the list of agents" in follow(site, "mesos-master")
    site.run("cluster", "--only", "marathon").expect()
    deploy(site, "later")  # by now, the scheduler has asked Mesos about all tasks
    assert running < containers(site)


def test_a_missing_segment_of_the_index(site):
    harm(site, "elasticsearch", "-t /var/lib/elasticsearch/indices/*/0/index/*.cfs", MISSING)
    assert "the lines in the damaged files of applogs-" in follow(site, "elasticsearch")


def test_no_reboot_and_no_setting_takes_what_zookeeper_has_only_in_memory(site):
    site.on(FIRST, f"systemctl start utopia-store-check; file=$(ls {ZOOKEEPERS_LOG} | head -1); {MISSING}", timeout=300)
    refused = site.run("node", "reboot", FIRST, "--accept-downtime", "mesos-agent", "--yes", NAME)
    assert re.search(r"only intact copy: .*recovery .*--store zookeeper", refused.expect(RefusedError.status).err)
    process = site.on(FIRST, ZOOKEEPERS_PROCESS)
    site.change(lambda file: file["settings"].setdefault("zookeeper", {}).update(heap="300m"))
    refused = site.run("cluster", "--only", "salt,zookeeper").expect(RefusedError.status)
    assert re.search(r"(?s)zookeeper was not restarted.*only intact copy: .*recovery .*--store zookeeper", refused.err)
    assert site.on(FIRST, ZOOKEEPERS_PROCESS) == process
    assert "nothing was lost" in site.run("recovery", "--store", "zookeeper").expect().out
    site.run("cluster", "--only", "salt,zookeeper").expect()
    assert site.on(FIRST, ZOOKEEPERS_PROCESS) != process


def test_zookeeper_returns_to_its_last_intact_write(site):
    site.on(FIRST, "systemctl restart zookeeper", timeout=120)  # it starts a new log
    site.run("cluster", "--only", "zookeeper,mesos-master,marathon").expect()
    deploy(site, "newer")
    harm(site, "zookeeper", ZOOKEEPERS_LOG, SHORTENED)
    assert "All later changes are lost" in follow(site, "zookeeper")
    assert "/kept" in applications(site)
    assert "newer" in site.run("recovery").expect(ExitStatus.UNHEALTHY).out
    site.run("recovery", "--end-newer", "--yes", NAME).expect()


def test_zookeeper_takes_a_backup_that_is_newer(site):
    deploy(site, "saved")
    site.run("backup").expect()
    harm(site, "zookeeper", ZOOKEEPERS_LOG, CHANGED)
    assert "return to the backup" in follow(site, "zookeeper")
    assert {"/kept", "/saved"} <= applications(site)


def test_afterwards_all_checks_pass(site):
    site.on(FIRST, "systemctl start utopia-store-check", timeout=300)
    site.run("verify").expect()
