"""The main job from a laptop: install the wheel, set up one bare host over SSH, deploy, back up and restore.

The laptop has no root, compiler, apt, Docker or cache (tests/laptop.py), so the host builds all that it needs.
UTOPIA_E2E_LAPTOP: the third number of their network 172.30.N.0/24.
"""

from __future__ import annotations

import json
import os
import re
import secrets
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

import host_memory
import pytest
import yaml
from bare_hosts import JUMP, USER, Bare, BareHosts
from installation import build_wheel
from lab import say
from laptop import HOME, KEY, Laptop
from marathon_api import IMAGE, SERVER
from starting_pages import one_host

from bootstrap.ssh import known_hosts
from utopia.names import data_folder

pytestmark = pytest.mark.e2e

NUMBER = os.environ.get("UTOPIA_E2E_LAPTOP", "147")
NAME, DOMAIN, NODE = f"laptop-{NUMBER}", "installed.test", "admin-1"
GATE, LAPTOP, HOST = (f"172.30.{NUMBER}.{last}" for last in (5, 6, 10))
DESTINATION = "/srv/backups"
INIT, CLUSTER, STATUS = one_host(NAME, HOST)
MOTD = "/etc/company-motd:\n  file.managed:\n    - contents: {{ pillar.site.motd.text }}\n"
GET = "import sys, urllib.request; print(urllib.request.urlopen(sys.argv[1], timeout=60).read().decode())"


@pytest.fixture(scope="module")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Future[Path]]:
    with ThreadPoolExecutor() as pool:
        yield pool.submit(build_wheel, tmp_path_factory.mktemp("wheel"))


@pytest.fixture(scope="module")
def hosts(wheel: Future[Path], tmp_path_factory: pytest.TempPathFactory) -> Iterator[BareHosts]:
    """Create the host, while the wheel is built."""
    made = BareHosts(NAME, f"172.30.{NUMBER}.0/24", GATE, tmp_path_factory.mktemp("keys"))
    try:
        made.make([Bare(NODE, HOST, nested=True, memory=f"{host_memory.LIMIT}m")], routed=True)
        made.give_sources(NODE)
        made.run(NODE, f"mkdir {DESTINATION}")
        yield made
    finally:
        made.remove()


@pytest.fixture(scope="module")
def new_laptop(hosts: BareHosts, wheel: Future[Path]) -> Laptop:
    """Install the wheel, and create the topology in an empty folder."""
    laptop = Laptop(hosts, LAPTOP, HOST, (f"{name}.{DOMAIN}" for name in ("utopia", "shop", "hello")))
    laptop.install(wheel.result())
    laptop.write("site/states/motd/init.sls", MOTD)
    access = [f"--user={USER}", f"--key={KEY}", f"--jump={GATE}"]
    for name, address in {JUMP: GATE, NODE: HOST}.items():
        access.append(f"--host-key={address}={known_hosts.fingerprint(hosts.host_keys[name]).split()[1]}")
    laptop.run(*INIT, f"--domain={DOMAIN}", "--lab", *access)
    topology = yaml.safe_load(laptop.shell(f"cat site/{NAME}/cluster.yaml"))
    topology["settings"]["utopia-backup"] = {"destination": DESTINATION, "every": "never"}
    topology["states"] = {"motd": {"roles": ["ingress"], "settings": {"text": "ours"}}}
    laptop.write(f"site/{NAME}/cluster.yaml", yaml.safe_dump(topology, sort_keys=False))
    laptop.write(f".local/state/utopia/{NAME}/secrets/given-backup-password", secrets.token_hex(24))
    return laptop


@pytest.fixture(scope="module")
def laptop(new_laptop: Laptop) -> Laptop:
    """Set up the host."""
    phases = json.loads(new_laptop.run(*CLUSTER, "--json"))["phases"]
    say("laptop: " + ", ".join(f"{phase['name']} {phase['seconds']:.0f}" for phase in phases))
    assert {"smoke", "verify"} <= {phase["name"] for phase in phases}
    return new_laptop


@pytest.fixture(scope="module")
def shop(laptop: Laptop) -> str:
    """Deploy an application that serves its `data` folder, and return the URL that the command shows."""
    command = ["sh", "-c", f"mkdir -p /www && ln -s /data /www/data; {SERVER}"]
    application = {"name": "shop", "team": "e2e", "image": IMAGE, "command": command, "port": 8080, "data": "/data"}
    settings = {"health": "/", "instances": 1, "cpu": 0.1, "memory": 32, "config": {"VERSION": "installed"}}
    settings["update"] = {"watch": 0}
    laptop.write("shop/utopia.yaml", yaml.safe_dump(application | settings))
    shown = laptop.run("utopia", "deploy", "--no-verdict", folder="shop")
    url = re.search(r"https?://shop\.\S+", shown)
    assert url, shown
    return url[0].rstrip("/")


def test_the_host_has_memory_left_for_applications(laptop: Laptop, hosts: BareHosts) -> None:
    say(host_memory.check(lambda command: hosts.run(NODE, command)))


def test_a_deployment_gives_a_url_that_answers(laptop: Laptop, shop: str) -> None:
    assert laptop.run("python", "-c", GET, shop).startswith("installed ")


def test_an_empty_cache_builds_nothing_again(laptop: Laptop, hosts: BareHosts) -> None:
    listing = "find /var/cache/utopia/build -printf '%p %T@\\n'"
    before = hosts.run(NODE, listing)
    words = ["cluster", "--env", NAME, "--only", "artifacts,salt", "--json"]
    assert json.loads(laptop.run("bootstrap", *words, UTOPIA_CACHE_DIR=f"{HOME}/.cache/empty"))["changes"] == 0
    assert hosts.run(NODE, listing) == before
    assert laptop.shell("find .cache -path .cache/pip -prune -o -size +1M -print") == ""


def test_the_status_is_healthy(laptop: Laptop) -> None:
    laptop.run(*STATUS)


def test_a_backup_brings_back_the_platforms_records_and_the_data(laptop: Laptop, shop: str) -> None:
    def on_order(program: str) -> None:
        order = f"{data_folder('e2e/shop')}/order"
        laptop.run("bootstrap", "ssh", "--env", NAME, NODE, "--", "sudo", *program.split(), order)

    on_order("install -m 644 /etc/company-motd")
    laptop.run("utopia", "admin", "tokens", "add", "earlier", "--team", "e2e")
    laptop.run("bootstrap", "backup", "--env", NAME)
    laptop.run("utopia", "admin", "tokens", "add", "afterwards", "--team", "e2e")
    on_order("rm")

    listed = laptop.run("bootstrap", "restore", "--env", NAME, "--list", "--via", NODE, "--json")
    assert len(json.loads(listed)["backups"]) == 1
    laptop.run("bootstrap", "restore", "--env", NAME, "--part", "zookeeper", "--yes", NAME)
    tokens = laptop.run("utopia", "admin", "tokens", "list")
    assert ("earlier" in tokens, "afterwards" in tokens) == (True, False)
    laptop.run("utopia", "data", "restore", "--yes", folder="shop")
    assert laptop.run("python", "-c", GET, f"{shop}/data/order").strip() == "ours"


def test_the_companys_state_is_applied(laptop: Laptop) -> None:
    assert laptop.run("bootstrap", "ssh", "--env", NAME, NODE, "--", "cat", "/etc/company-motd") == "ours\n"


def test_verify_finds_a_relative_path(laptop: Laptop) -> None:
    shown = laptop.run("bootstrap", "verify", "--env", f"{NAME}/cluster.yaml", "--role", "zookeeper")
    assert "checks passed" in shown


def test_the_installation_is_unchanged(laptop: Laptop) -> None:
    assert laptop.snapshot() == laptop.installed
