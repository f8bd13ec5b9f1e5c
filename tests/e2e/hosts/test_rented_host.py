"""One host as users have it: Debian 13 with its own kernel, cgroup v2 and cloud-init, and no `--lab`.

The kernel is User Mode Linux (tests/labs/guest_cloud.py). Debian builds it without the family `inet` of nftables, so
the host has neither our packet filter nor calls between applications. test_laptop.py has both.
"""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from clients.marathon_api import IMAGE, SERVER
from labs import guest_cloud_disk
from labs.guest_cloud import NODE, RentedHost, rented
from labs.guest_cloud_disk import ADDRESS, FIRST_NAME, GATEWAY
from labs.lab import bootstrap, healthy, say, wait_for

from bootstrap.topology import backup, config, plan

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

NAME = "rented"
SECONDS = 1200  # each wait ends as soon as the state is there
# It records each of its starts in its `data` folder.
SHOP = {
    **{"name": "shop", "team": "e2e", "image": IMAGE, "port": 8080, "health": "/", "data": "/data"},
    **{"instances": 1, "cpu": 0.2, "memory": 32, "update": {"watch": 0}},
    "command": ["sh", "-c", f"echo $MESOS_TASK_ID >>/data/starts; mkdir -p /www; ln -s /data /www/data; {SERVER}"],
}


def progress(_node: str, text: str) -> None:
    say(text)


def starts(host: RentedHost) -> list[str]:
    """Return the tasks that the application has had, through the edge. There are none while it does not answer."""
    return host.page(f"shop.{NAME}.internal", "/data/starts").decode().split()


@pytest.fixture(scope="module")
def host(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RentedHost]:
    """Yield the host as its provider delivers it, and work in an empty folder."""
    disk, folder = guest_cloud_disk.ensure(progress), tmp_path_factory.mktemp("rented")
    with pytest.MonkeyPatch.context() as patch, rented(disk, folder / "host") as made:
        patch.setenv("UTOPIA_STATE_DIR", str(folder / "state"))
        patch.chdir(folder)
        assert made.run("hostname; stat --file-system --format=%T /sys/fs/cgroup").split() == [FIRST_NAME, "cgroup2fs"]
        assert made.run("cloud-id").strip() == "nocloud"
        yield made


@pytest.fixture(scope="module")
def phases(host: RentedHost) -> set[str]:
    """Set up the platform, and return the phases of that run."""
    host.describe(NAME, **{backup.COMPONENT: {"destination": backup.OWN_MACHINES}})  # or `status` reports the data
    host.supply(plan.make(config.load(NAME)), progress)
    run = host.despite_crash(lambda: bootstrap("cluster", "--env", NAME, "--json", timeout=3 * SECONDS).expect())
    say(", ".join(f"{phase['name']} {phase['seconds']:.0f}" for phase in run.document["phases"]))
    return {phase["name"] for phase in run.document["phases"]}


@pytest.fixture(scope="module")
def deployed(host: RentedHost, phases: set[str]) -> list[str]:
    """Deploy the application with the login that the run has saved, and return its starts."""
    Path("utopia.yaml").write_text(yaml.safe_dump(SHOP))
    deploy = [Path(sys.executable).with_name("utopia"), "deploy", "-e", NAME, "--no-verdict"]
    subprocess.run(deploy, check=True, stdin=subprocess.DEVNULL, timeout=SECONDS)
    return starts(host)


@pytest.fixture(scope="module")
def rebooted(host: RentedHost, deployed: list[str]) -> RentedHost:
    host.reboot()
    return host


def test_the_first_run_verifies_a_production_host(phases: set[str]) -> None:
    cluster = config.load(NAME)
    assert (cluster.lab, cluster.production) == (False, True)
    assert {"preflight", "smoke", "verify"} <= phases


@pytest.mark.usefixtures("phases")
def test_chrony_follows_the_time_server_of_the_provider(host: RentedHost) -> None:
    assert host.run("chronyc -cn tracking").split(",")[1] == GATEWAY


def test_an_application_answers(deployed: list[str]) -> None:
    assert deployed


def test_it_answers_again_with_its_data_after_a_reboot(rebooted: RentedHost, deployed: list[str]) -> None:
    *former, newest = wait_for("the application answers", lambda: starts(rebooted), within=SECONDS, every=5)
    assert former[: len(deployed)] == deployed
    assert newest not in deployed


def test_name_and_kernel_settings_outlast_cloud_init(rebooted: RentedHost) -> None:
    found = rebooted.run(f"hostname; sysctl -n vm.max_map_count; getent ahostsv4 {NODE}").split()
    assert found[:3] == [NODE, "262144", ADDRESS]


@pytest.mark.usefixtures("rebooted")
def test_the_platform_returns_without_a_run() -> None:
    wait_for("all services are healthy", lambda: healthy(NAME), within=SECONDS, every=20)
