"""One host grows into a highly available cluster under load, and is switched off.

Then the cluster is encrypted, an agent comes and goes, and encryption ends. The tests are the steps of a story.
"""

from __future__ import annotations

import json
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
import yaml
from clients import encrypted_cluster
from clients.log_index import LogIndex
from clients.marathon_api import web_app
from labs import growing, lab, timers
from labs.backup_lab import BackupLab
from labs.growing import FIRST
from labs.next_day import expect_no_alert, without_alert
from loads.steady_client import SteadyClient
from loads.steady_load import APP, HOST, marathon_of, served, steady_load

from bootstrap.base import paths
from bootstrap.drivers.docker_cli import docker
from bootstrap.health.net import get
from bootstrap.phases import Context
from bootstrap.phases.live import masters, members
from bootstrap.topology import config, plan
from utopia_lib.model.names import data_folder

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

NAME, NET = "growth", "172.30.96"
COUNTER, NEW = "growth/counter", "agent-3"
# A number that is missing or doubled shows a lost write or a second writer.
COUNT = "touch /data/count; while :; do echo $(( $(wc -l < /data/count) + 1 )) >> /data/count; sleep 1; done"
GROW = ("cluster", "--accept-downtime", COUNTER, "--json")
PAUSE = 0.2  # s between the requests of one client
LINE = "/applogs-growth/_doc/early"


@pytest.fixture(scope="module")
def site(story) -> BackupLab:
    made = BackupLab(story.folder, NAME)
    story.at_end("machines", made.destroy)
    story.once("setup", lambda: set_up(made))
    story.once("content", lambda: fill(made))
    return made


def set_up(site: BackupLab) -> None:
    document = growing.one_host(NET)
    document["driver"]["publish"] = {FIRST: ["127.0.0.1:12096:443"]}
    timers.shorten(document)
    Path(site.spec).parent.mkdir(exist_ok=True)
    Path(site.spec).write_text(yaml.safe_dump(document))
    lab.say(f"one host: {site.run('cluster').expect().seconds:.0f} s")


def fill(site: BackupLab) -> None:
    """Give the host data of each kind. No run puts the counter's image into a new registry."""
    cluster = config.load(site.spec)
    site.on(FIRST, "cd /var/lib/docker-registry/docker/registry/v2/repositories && cp -aT base growth")
    image = f"registry.{cluster.domain}:5000/growth/debian:latest"
    settings = {"name": "counter", "team": "growth", "image": image, "command": ["sh", "-c", COUNT], "data": "/data"}
    settings |= {"cpu": 0.1, "memory": 32, "update": {"watch": 0, "stop": "1s"}}
    (site.folder / "utopia.yaml").write_text(yaml.safe_dump(settings))
    utopia(site, "deploy")
    marathon_of(cluster).create(web_app(APP, HOST, instances=2))
    LogIndex(cluster).must("PUT", LINE, {"message": "from the first host"})
    lab.wait_for("the application", lambda: served(cluster), within=60)


def utopia(site: BackupLab, *words: str) -> str:
    command = [sys.executable, "-m", "utopia.cli", *words, "-e", NAME]
    done = subprocess.run(command, capture_output=True, text=True, cwd=site.folder, timeout=300, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def context(site: BackupLab) -> Context:
    return Context(plan.make(config.load(site.spec)), print)


def metrics(site: BackupLab, at: float) -> list[Any]:
    now = context(site)
    address, login = str(now.cluster.with_role("alerts")[0].address), members.operator(now, "prometheus-operator")
    path = f"/api/v1/query?query=count(up)&time={at:.0f}"
    return list(get(address, 9090, path, login=login, ca=now.authority.ca_path, seconds=30).json()["data"]["result"])


def grown(document: dict[str, Any]) -> None:
    growing.grow(document, "ingress")
    document["driver"]["publish"]["agent-1"] = ["127.0.0.1:13096:443"]


@contextmanager
def under_load(what: str, edge: int) -> Iterator[None]:
    """Send some 20 requests a second to the edge at NET.EDGE. None may fail."""
    began = time.monotonic()
    with SteadyClient(f"{NET}.{edge}", 80, HOST, pause=PAUSE) as client:
        try:
            yield
        finally:
            lab.say(f"{what}: {time.monotonic() - began:.0f} s, {client.summary()}")
    client.expect_no_failure()


def kill_in(phase: str, site: BackupLab) -> None:
    seen, process = len(lab.events(NAME)), lab.start(*GROW, "--env", site.spec)
    with ThreadPoolExecutor() as pool:
        printed = pool.submit(process.communicate)
        try:
            lab.wait_for(phase, lambda: printed.done() or lab.in_phase(phase, seen, NAME), within=900)
        finally:
            process.kill()
    assert process.returncode == -signal.SIGKILL, "\n".join(text[-4000:] for text in printed.result())


def test_the_roles_move_with_their_data_although_the_run_is_killed(site: BackupLab) -> None:
    began, framework = time.time(), marathon_of(config.load(site.spec)).get("/v2/info")["frameworkId"]
    site.change(grown)
    with under_load("growth", 10):
        kill_in("carry", site)
        site.run(*GROW, timeout=3600).expect()
    expect_all_data(site, began, framework)


def expect_all_data(site: BackupLab, began: float, framework: str) -> None:
    now = context(site)
    assert marathon_of(now.cluster).get("/v2/info")["frameworkId"] == framework
    assert (sorted(masters.agents(now)), masters.unreachable(now)) == (["agent-1", "agent-2"], set())
    assert LogIndex(now.cluster).must("GET", LINE)["found"]
    assert metrics(site, began)
    (folder,) = json.loads(utopia(site, "data", "list", "--json"))["folders"]
    old, new = (site.on(node, f"cat {data_folder(COUNTER)}/count").split() for node in (FIRST, folder["host"]))
    assert len(new) > len(old) > 0
    assert new == [str(number) for number in range(1, len(new) + 1)]
    units = "zookeeper mesos-master mesos-agent utopia-scheduler elasticsearch docker-registry prometheus salt-master"
    states = site.on(FIRST, f"systemctl is-active {units}; systemctl is-enabled {units}", check=False)
    assert set(states.split()) == {"inactive", "disabled"}


def test_the_first_host_is_switched_off(site: BackupLab) -> None:
    with under_load("removal", 21):  # as after the change of the DNS names
        subprocess.run(["docker", "kill", lab.container(NAME, FIRST)], check=True, capture_output=True)
        lab.bootstrap("node", "remove", FIRST, "--env", site.spec).expect()
        last = site.run("cluster", "--json").expect().document
        utopia(site, "restart")
    assert (last["changes"], [each for each in last["phases"] if ":" in each["name"]]) == (0, [])
    assert not list(paths.state_path(NAME).glob(f"ca/{FIRST}*"))


def encrypt(site: BackupLab, *, on: bool) -> None:
    site.change(lambda document: document["settings"].update(wireguard={"enabled": on}))
    site.run("cluster").expect()


def tunnels(site: BackupLab) -> list[str]:
    return [row["state"] for row in site.run("status", "--json").document["found"] if row["role"] == "wireguard"]


def public_keys(site: BackupLab) -> set[str]:
    listed = site.on("agent-1", "wg show all public-key && wg show all peers")
    return {line.split()[-1] for line in listed.splitlines()}


def test_encryption_is_switched_on_and_rotated(site: BackupLab) -> None:
    with steady_load(config.load(site.spec), PAUSE) as load:
        leader = load.marathon.leader()
        encrypt(site, on=True)
        former = public_keys(site)
        site.run("rotate", "wireguard-keys").expect()
        assert (len(former), public_keys(site) & former) == (5, set())
        assert load.marathon.leader() == leader
        load.client.expect_no_failure()
    lab.wait_for("the self-checks", lambda: tunnels(site) == ["ok"] * 5, within=60)


def test_nothing_is_readable_and_a_node_reboots(site: BackupLab) -> None:
    with steady_load(config.load(site.spec), PAUSE) as load:
        encrypted_cluster.overhear(config.load(site.spec), lambda node: lab.container(NAME, node))
        site.run("node", "reboot", "control-2").expect()
        load.client.expect_no_failure()
    site.run("verify", "--role", "wireguard").expect()


def test_an_agent_joins_without_an_alert(site: BackupLab) -> None:
    facts = {"address": f"{NET}.23", "roles": [*growing.WORKER, "console"], "resources": dict(growing.RESOURCES)}
    site.change(lambda document: document["nodes"].update({NEW: facts}))
    marathon_of(config.load(site.spec)).change(APP, web_app(APP, HOST, instances=2))
    with without_alert(site.spec):
        site.run("cluster").expect()


def test_it_is_replaced_without_an_alert(site: BackupLab) -> None:
    with without_alert(site.spec):
        site.run("node", "replace", NEW).expect()
    assert site.run("cluster", "--skip", "verify", "--json").expect().document["changes"] == 0


def test_it_is_switched_off_and_removed_without_an_alert(site: BackupLab) -> None:
    docker("kill", lab.container(NAME, NEW))
    seen = len(lab.events(NAME))
    site.run("node", "remove", NEW).expect()
    began = next(event["time"] for event in lab.events(NAME)[seen:] if event["event"] == "phase-start")
    expect_no_alert(began + 15, site.spec)  # from the first scrape that shows the lock; before it, the host is lost


def test_encryption_is_switched_off(site: BackupLab) -> None:
    with steady_load(config.load(site.spec), PAUSE) as load:
        encrypt(site, on=False)
        load.client.expect_no_failure()
    assert not tunnels(site)
    assert "utopia-w" not in site.on("agent-1", "ip link; nft list tables; ls /etc/systemd/system")
