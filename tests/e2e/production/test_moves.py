"""Three hosts of release 0.4.0 are upgraded, get new addresses, and shrink to one. Then its data folders move.

The tests share one environment, and follow its life in their order.
"""

import re
import shutil
from pathlib import Path

import pytest
import yaml
from clients.log_index import LogIndex
from clients.marathon_api import IMAGE, SERVER
from harness.waiting import eventually
from labs import growing, lab, production
from labs.applications import Application
from labs.older_release import OlderRelease
from labs.production import FIRST
from loads.steady_client import SteadyClient

from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus
from bootstrap.contracts.zookeeper_session import session
from bootstrap.state.secrets import Secrets
from bootstrap.topology import config

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

NAME, SUBNET = "moves", 99
MEMBERS, ENSEMBLES = ("control-2", "control-3"), ["zookeeper", "mesos-master", "elasticsearch"]
LINE, BUILT = "/applogs-moves/_doc/early", "/var/cache/utopia/build/store/built"


@pytest.fixture(scope="module")
def site(story):
    with production.empty(story, NAME, SUBNET) as made:
        yield made


@pytest.fixture(scope="module")
def notes(site):
    settings = {"name": "notes", "team": "shop", "image": IMAGE, "command": ["sh", "-c", SERVER], "port": 8080}
    settings |= {"health": "/", "cpu": 0.05, "memory": 32, "data": "/data", "update": {"watch": 0, "stop": "2s"}}
    return Application(NAME, site.folder / "notes").write(**settings)


def users(site):
    edge = config.load(site.spec).with_role("ingress")[0]
    return SteadyClient(str(edge.address), 80, f"notes.{NAME}.test", pause=0.5)


def await_health(site):
    eventually(lambda: lab.healthy(site.spec), 300, lambda: site.run("status").out)


def expect_all_data(site, notes):
    eventually(lambda: notes.utopia("exec", "cat", "/data/row", status=None) == "kept\n", 180, "no row")
    assert LogIndex(config.load(site.spec)).must("GET", LINE)["found"]


def run_without(site, artifact, *words):
    """Run `bootstrap cluster` on a computer that has not built this artifact."""
    cache = site.folder / "cache"
    shutil.copytree(paths.cache_dir() / "store", cache / "store", ignore=shutil.ignore_patterns(f"{artifact}-*"))
    try:
        return lab.bootstrap("cluster", "--env", site.spec, *words, env={"UTOPIA_CACHE_DIR": str(cache)}).expect()
    finally:
        shutil.rmtree(cache)


def move(site, node, last):
    site.hosts.move(node, site.address(last))
    site.change(lambda document: document["nodes"][node].update(address=site.address(last)))
    assert "--accept-change address" in site.run("cluster").expect(ExitStatus.REFUSED).err
    site.run("cluster", "--accept-change", "address").expect()


def test_the_older_release_sets_it_up(site):
    document = growing.one_host(f"172.30.{SUBNET}")
    document |= {"driver": {**site.hosts.driver(), "lab": True}, "domain": f"{NAME}.test", "everywhere": []}
    document["nodes"][FIRST]["roles"] += ["logs", "monitoring"]
    Path(site.spec).parent.mkdir(exist_ok=True)
    Path(site.spec).write_text(yaml.safe_dump(document))
    site.set("mesos-agent", exec=True)
    site.set("utopia-links", closed=False)  # or `status` reports the opening after the upgrade
    site.set("docker", config={"data-root": "/var/lib/docker/first"})  # in a container, only this volume will do
    site.rent(FIRST, 10)
    for number, member in enumerate(MEMBERS, start=2):
        site.rent(member, 10 + number, roles=ENSEMBLES, zookeeper_id=number)
    old = OlderRelease("0.4.0")
    old.run("bootstrap", "artifacts", "fetch", "--env", site.spec).expect()
    old.run("bootstrap", "cluster", "--skip", "smoke,verify", "--env", site.spec).expect()


def test_the_admin_node_builds_for_the_upgrade(site):
    lab.bootstrap("artifacts", "fetch", "--env", site.spec).expect()
    run = run_without(site, "services", "--verbose")
    assert f"building on {FIRST}" in run.err
    assert "in place of" not in run.out + run.err


def test_it_gets_data(site, notes):
    notes.utopia("deploy")
    notes.utopia("exec", "sh", "-c", "echo kept >/data/row")
    LogIndex(config.load(site.spec)).must("PUT", LINE, {"message": "from three hosts"})


def test_this_computer_builds_what_the_admin_node_cannot(site):
    site.on(FIRST, f"rm -f {BUILT}/service-wheels-*; printf '[global]\\nno-index = true\\n' >/etc/pip.conf")
    run = run_without(site, "service-wheels", "--only", "machines,artifacts,salt")
    assert f"this computer builds in place of {FIRST}" in run.out + run.err
    assert "service-wheels-" in site.on(FIRST, f"ls {BUILT}")


def test_a_member_of_the_ensembles_gets_a_new_address(site, notes):
    with users(site) as client:
        move(site, MEMBERS[1], 33)
    client.expect_no_failure()
    expect_all_data(site, notes)


def test_a_zookeeper_that_catches_up_and_then_leads_takes_no_write_from_the_others(site):
    cluster, login = config.load(site.spec), f"super:{Secrets(NAME).value('zookeeper-super')}"
    first, second, last = members = cluster.with_role("zookeeper")

    def answer(member):
        ask = f"exec 3<>/dev/tcp/{member.address}/2181; echo mntr >&3; cat <&3"
        return site.on(member.name, f"bash -c '{ask}'", check=False)

    def await_mode(member, mode=""):
        eventually(lambda: f"zk_server_state\t{mode}" in answer(member), 120, lambda: answer(member))

    site.on(last.name, "systemctl stop zookeeper")
    eventually(lambda: "state\tleader" in answer(first) + answer(second), 120, "no leader")
    leader = first if "state\tleader" in answer(first) else second
    with session(cluster, login, member=leader) as client:
        client.create("/missed")
    site.on(last.name, "systemctl start zookeeper")
    await_mode(last, "follower")
    site.on(leader.name, "systemctl restart zookeeper")  # among equals, the highest id wins the election
    for member in (leader, *members):
        await_mode(member)
        with session(cluster, login, member=member) as client:
            assert client.exists("/missed"), member.name
        assert "zk_digest_mismatches_count\t0" in answer(member)
    await_health(site)


def test_three_members_shrink_to_one(site, notes):
    def shrink(document):
        for member in MEMBERS:
            document["nodes"][member] = {"address": document["nodes"][member]["address"], "roles": []}

    site.change(shrink)
    with users(site) as client:
        site.run("cluster", "--skip", "smoke,verify").expect()
        site.run("node", "remove", *MEMBERS).expect()
    client.expect_no_failure()
    for member in MEMBERS:
        site.hosts.lose(member)
    expect_all_data(site, notes)


def test_the_only_host_gets_a_new_address(site, notes):
    site.run("node", "drain", FIRST, "--accept-downtime", "mesos-agent").expect()
    move(site, FIRST, 31)
    site.run("node", "resume", FIRST).expect()
    expect_all_data(site, notes)


def test_the_folders_of_mesos_docker_and_the_log_index_move(site, notes):
    site.run("node", "drain", FIRST, "--accept-downtime", "mesos-agent").expect()
    site.set("docker", config={"data-root": "/var/lib/docker/second"})
    site.set("elasticsearch", data_dir="/srv/disk/index")
    for role in ("mesos-master", "mesos-agent"):
        site.set(role, flags={"work_dir": f"/srv/disk/{role}"})
    refusal = site.run("cluster").expect(ExitStatus.REFUSED).err
    steps = re.findall(r"run as root[^:]*: `([^`]+)`", refusal)
    assert len(steps) == 4, refusal
    for step in steps:
        site.on(FIRST, step, timeout=300)
        await_health(site)
    site.run("cluster").expect()
    site.run("node", "resume", FIRST).expect()
    expect_all_data(site, notes)
    assert site.run("cluster", "--json").expect().document["changes"] == 0


def test_a_database_needs_no_route_to_the_internet(site, notes):
    site.on(FIRST, "ip route delete default")
    notes.utopia("database build redis:8")  # this computer has a mirror of Debian
    notes.write(databases={"CACHE_URL": {"engine": "redis", "version": 8, "memory": 64}}).utopia("deploy")
    assert notes.utopia("database connect CACHE_URL", "incr", "visits") == "1\n"
