"""The README's commands, from a laptop to a rented host. Then what a company adds: a jump host, states and backups.

The laptop has no root, compiler or cache, and knows neither our names nor our CA (tests/labs/laptop.py). It reaches the
host at a translated address, on three ports (tests/labs/rented_network.py).
UTOPIA_E2E_LAPTOP: the third number of the network 172.30.N.0/24. The next one is used too.
"""

from __future__ import annotations

import json
import os
import re
import secrets
from collections.abc import Iterator

import pytest
import yaml
from clients import host_memory
from clients.marathon_api import IMAGE, SERVER
from clients.packet_capture import streams_of
from labs import sleeping_salt
from labs.bare_hosts import JUMP, USER
from labs.lab import say
from labs.laptop import HOME, REPOSITORY, Laptop
from labs.rented_network import HOST, LAPTOP, RentedNetwork
from samples.starting_pages import one_host

from bootstrap.ssh import known_hosts
from utopia_lib.model.names import data_folder

pytestmark = pytest.mark.e2e

NUMBER = int(os.environ.get("UTOPIA_E2E_LAPTOP", "147"))
NAME, NODE = "prod", "admin-1"
STATE = f".local/state/utopia/{NAME}"
DESTINATION = "/srv/backups"
CLUSTER, STATUS = (("bootstrap", command, "--env", NAME) for command in ("cluster", "status"))
MOTD = "/etc/company-motd:\n  file.managed:\n    - contents: {{ pillar.site.motd.text }}\n"
COUNT = """
def count():
    import psycopg2
    with psycopg2.connect(os.environ["DATABASE_URL"]) as connection, connection.cursor() as cursor:
        cursor.execute("CREATE TABLE IF NOT EXISTS visits (id serial); INSERT INTO visits DEFAULT VALUES RETURNING id")
        return b"visit %d" % cursor.fetchone()
"""
DRIVER = "RUN apt-get update && apt-get install --yes --no-install-recommends python3-psycopg2\n"
READ_SECRETS = """
import json, pathlib, sys
print(json.dumps({file.name: file.read_text().strip() for file in pathlib.Path(sys.argv[1]).iterdir()}))
"""
PEPPER = f"""
import subprocess
with subprocess.Popen(["bootstrap", "tunnel", "--env", "{NAME}"], stdout=subprocess.PIPE, text=True) as tunnel:
    try:
        shown = next(line for line in tunnel.stdout if line.startswith("For Salt: "))
        subprocess.run(shown.removeprefix("For Salt: "), shell=True, check=True)
    finally:
        tunnel.terminate()
"""


def let_salt_sleep(network: RentedNetwork) -> None:
    sleeping_salt.let_sleep(lambda command: network.provider.run(HOST, command))


def answer(laptop: Laptop, shown: str, path: str = "") -> str:
    """Run the command that a deployment has printed, and return the application's answer."""
    command = re.search(r"(?m)^\s*(curl .*)", shown)
    assert command, shown
    return laptop.shell(command[1].rstrip("/") + path)


@pytest.fixture(scope="module")
def network(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RentedNetwork]:
    made = RentedNetwork(NUMBER, tmp_path_factory.mktemp("keys"))
    try:
        made.make()
        yield made
    finally:
        made.remove()


@pytest.fixture(scope="module")
def readme(network: RentedNetwork) -> dict[str, str]:
    return dict(zip(("install", "init", "cluster", "deploy"), one_host(REPOSITORY, network.outer), strict=True))


@pytest.fixture(scope="module")
def link() -> list[bytes]:
    """The frames between the laptop and the host. An SSH connection outlasts the command that opened it."""
    return []


@pytest.fixture(scope="module")
def installed(network: RentedNetwork, readme: dict[str, str]) -> list[str]:
    """Install our programs, and return their files before the first use."""
    laptop = Laptop(network.home, LAPTOP)
    laptop.prepare()
    laptop.type(readme["install"])
    return laptop.snapshot()


@pytest.fixture(scope="module")
def laptop(network: RentedNetwork, readme: dict[str, str], installed: list[str], link: list[bytes]) -> Laptop:
    """Set up the host. It is a container, so it needs `--lab`; test_rented_host.py does without."""
    laptop = Laptop(network.home, LAPTOP)
    with network.captured(link):
        laptop.type(f"{readme['init']} --lab", "")  # the default domain
        shown = laptop.type(readme["cluster"], "yes")  # the host's key
    say("laptop: " + ", ".join(map(" ".join, re.findall(r"\[(\S+)\] \d+ changes? \((\d+)", shown))))
    assert known_hosts.fingerprint(network.provider.host_keys[HOST]).split()[1] in shown
    assert "checks passed" in shown
    return laptop


@pytest.fixture(scope="module")
def cart(laptop: Laptop, network: RentedNetwork, readme: dict[str, str], link: list[bytes]) -> str:
    """Deploy from an empty folder, and return the output."""
    laptop.shell("mkdir cart")
    with network.captured(link):
        return laptop.type(readme["deploy"], folder="cart")


@pytest.fixture(scope="module")
def of_company(laptop: Laptop, network: RentedNetwork) -> Laptop:
    """Add backups and a state. From now on, a user with sudo reaches the host's own address through a jump host."""
    network.provider.run(HOST, f"mkdir {DESTINATION}")
    topology = yaml.safe_load(laptop.shell(f"cat site/{NAME}/cluster.yaml"))
    keys = {name: known_hosts.fingerprint(key).split()[1] for name, key in network.provider.host_keys.items()}
    jump = {"address": network.outer_jump, "host_key": keys[JUMP]}
    topology["driver"] |= {"user": USER, "jump": [jump], "hosts": {NODE: {"host_key": keys[HOST]}}}
    topology["settings"]["utopia-backup"] = {"destination": DESTINATION, "every": "never"}
    topology["states"] = {"motd": {"roles": ["ingress"], "settings": {"text": "ours"}}}
    laptop.write(f"site/{NAME}/cluster.yaml", yaml.safe_dump(topology, sort_keys=False))
    laptop.write("site/states/motd/init.sls", MOTD)
    laptop.write(f"{STATE}/secrets/given-backup-password", secrets.token_hex(24))
    laptop.run(*CLUSTER)
    return laptop


@pytest.fixture(scope="module")
def shop(laptop: Laptop, of_company: Laptop) -> str:
    """Deploy an application that serves its `data` folder, and return the output."""
    command = ["sh", "-c", f"mkdir -p /www && ln -s /data /www/data; {SERVER}"]
    application = {"name": "shop", "team": "e2e", "image": IMAGE, "command": command, "port": 8080, "data": "/data"}
    settings = {"health": "/", "instances": 1, "cpu": 0.1, "memory": 32, "config": {"VERSION": "installed"}}
    settings["update"] = {"watch": 0}
    laptop.write("shop/utopia.yaml", yaml.safe_dump(application | settings))
    return laptop.run("utopia", "deploy", "--no-verdict", folder="shop")


def test_the_host_has_memory_left_for_applications(laptop: Laptop, network: RentedNetwork) -> None:
    let_salt_sleep(network)
    say(host_memory.check(lambda command: network.provider.run(HOST, command)))


def test_salt_sleeps_through_the_status_and_wakes_for_its_command(laptop: Laptop, network: RentedNetwork) -> None:
    let_salt_sleep(network)
    laptop.run(*STATUS)
    assert network.provider.run(HOST, sleeping_salt.STATES).split() == ["inactive"]
    assert f"{NODE}: True" in network.provider.run(HOST, "/opt/saltstack/salt/bin/salt --out=txt '*' test.ping")


def test_the_host_keeps_no_build_tools(laptop: Laptop, network: RentedNetwork) -> None:
    found = network.provider.run(HOST, "for name in cc gcc g++ mvn node mmdebstrap java; do command -v $name; done")
    assert found.split() == ["/usr/bin/java"]
    assert "Remv" not in network.provider.run(HOST, "apt-get --simulate autoremove")


def test_a_deployment_prints_a_command_that_reaches_it(laptop: Laptop, cart: str) -> None:
    assert answer(laptop, cart) == "It works!\n"


def test_an_application_with_postgresql_answers(laptop: Laptop, cart: str, network: RentedNetwork, link) -> None:
    program = laptop.shell("cat cart/app.py").replace("\nclass ", f"{COUNT}\nclass ")
    laptop.write("cart/app.py", program.replace(r'b"It works!\n"', 'count() if self.path == "/visit" else b""'))
    laptop.shell("cat >>cart/Dockerfile", DRIVER.encode())
    laptop.shell("echo 'databases: {DATABASE_URL: postgres}' >>cart/utopia.yaml")
    with network.captured(link):
        shown = laptop.run("utopia", "deploy", "--no-verdict", folder="cart")
        assert [answer(laptop, shown, "/visit") for _ in range(2)] == ["visit 1", "visit 2"]


def test_a_new_outer_address_changes_nothing(laptop: Laptop, network: RentedNetwork, link) -> None:
    # OpenSSH shares its connection for a minute, and our router would keep the former address for that one.
    shared = f"ssh -F {STATE}/ssh/config {NODE} -O"
    laptop.shell(f"{shared} exit || ! {shared} check")
    let_salt_sleep(network)
    address = network.give_home_address(8)
    with network.captured(link):
        laptop.run(*STATUS)
        second = json.loads(laptop.run(*CLUSTER, "--json"))
    assert second["changes"] == 0
    assert {"smoke", "verify"} <= {phase["name"] for phase in second["phases"]}
    assert laptop.run("bootstrap", "ssh", "--env", NAME, NODE, "--", "printenv", "SSH_CLIENT").split()[0] == address


def test_the_link_has_no_password(laptop: Laptop, cart: str, link: list[bytes]) -> None:
    values = json.loads(laptop.run("python", "-c", READ_SECRETS, f"{HOME}/{STATE}/secrets"))
    missing = {"mesos-operator", "mesos-framework", "console-operator"} - values.keys()
    assert not missing
    values["a header with a login"] = "uthorization:"
    streams = streams_of(link)
    seen = [name for name, value in values.items() if value and any(value.encode() in each.content for each in streams)]
    assert not seen
    starts = {(min(each.ports), each.content[:2]) for each in streams if each.ports and each.content}
    assert {start for start in starts if start[0] != 80} == {(22, b"SS"), (443, b"\x16\x03")}


def test_the_laptop_has_tried_no_other_way(cart: str, network: RentedNetwork) -> None:
    assert network.refused() == set()


def test_an_application_with_data_answers(laptop: Laptop, shop: str) -> None:
    assert answer(laptop, shop).startswith("installed ")


def test_pepper_wakes_salt(laptop: Laptop, network: RentedNetwork) -> None:
    let_salt_sleep(network)
    assert json.loads(laptop.run("python", "-c", PEPPER))["return"][0][NODE]["ret"] is True


def test_an_empty_cache_builds_nothing_again(laptop: Laptop, network: RentedNetwork) -> None:
    listing = "find /var/cache/utopia/build -printf '%p %T@\\n'"
    before = network.provider.run(HOST, listing)
    words = ["cluster", "--env", NAME, "--only", "artifacts,salt", "--json"]
    assert json.loads(laptop.run("bootstrap", *words, UTOPIA_CACHE_DIR=f"{HOME}/.cache/empty"))["changes"] == 0
    assert network.provider.run(HOST, listing) == before
    assert laptop.shell("find .cache -path .cache/pip -prune -o -size +1M -print") == ""


def test_the_status_is_healthy_through_a_jump_host(of_company: Laptop) -> None:
    of_company.run(*STATUS)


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
    assert answer(laptop, shop, "/data/order").strip() == "ours"


def test_the_companys_state_is_applied(of_company: Laptop) -> None:
    assert of_company.run("bootstrap", "ssh", "--env", NAME, NODE, "--", "cat", "/etc/company-motd") == "ours\n"


def test_verify_finds_a_relative_path_and_wakes_salt(laptop: Laptop, network: RentedNetwork) -> None:
    let_salt_sleep(network)
    shown = laptop.run("bootstrap", "verify", "--env", f"{NAME}/cluster.yaml", "--role", "admin")
    assert "checks passed" in shown


def test_the_installation_is_unchanged(laptop: Laptop, installed: list[str]) -> None:
    assert laptop.snapshot() == installed
