"""A host with its own kernel loses power in three deployments and three backups. Each needs only its command again."""

from __future__ import annotations

import hashlib
import os
import random
import re
import sys
from pathlib import Path

import pytest
import yaml
from clients.marathon_api import SERVER
from labs.lab import bootstrap, wait_for
from labs.power_loss import BACKUP, CLUSTER, NAME, SECONDS, SEED, bare_host, complete, interrupt
from samples.busybox_image import BASE, base_image  # noqa: F401

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

DEPLOY = (sys.executable, "-m", "utopia.cli", "deploy", "-e", NAME, "-f", "shop/utopia.yaml", "--no-verdict")
THIRDS = range(3)
# It records each start durably, and serves the checksum of a file in its image.
START = "echo $MESOS_TASK_ID >>/data/starts; sync /data/starts /data; mkdir -p /www; ln -s /data /www/data"
SHOP = {
    **{"name": "shop", "team": "e2e", "port": 8080, "health": "/", "data": "/data", "instances": 1},
    **{"cpu": 0.5, "memory": 32, "update": {"watch": 0}},
    "command": ["sh", "-c", f"{START}; sha256sum /release >/www/sum; {SERVER}"],
}
# A cut can tear the newest files of the access log. Status reports their few lines for an hour.
TORN = re.compile(r"newest line \d\d? s old; dropped lines: \d\d? of the access log \([^)]*\); this ends .* lost power")


@pytest.fixture(scope="module")
def host(tmp_path_factory):
    with bare_host(tmp_path_factory) as made:
        complete(made, CLUSTER)
        yield made


def page(host, path):
    return wait_for(path, lambda: host.page(f"shop.{NAME}.internal", path), within=SECONDS, every=2).decode().split()


def await_health(*excused):
    def is_healthy():
        found = bootstrap("status", "--env", NAME, "--json").document.get("found", [])
        wrong = [row["detail"] for row in found if row["state"] in ("failed", "degraded", "unknown")]
        return found and all(any(re.search(each, detail) for each in (TORN, *excused)) for detail in wrong)

    wait_for("status finds no problem", is_healthy, within=SECONDS, every=5)


def interrupt_and_repeat(host, command, seconds, third):
    """Cut the power in one third of a command. The platform and the data must return without help."""
    starts = page(host, "/data/starts")
    interrupt(host, command, seconds * (third + random.Random(f"{SEED} {command[3]} {third}").random()) / 3)
    assert page(host, "/data/starts")[: len(starts)] == starts
    await_health("the backup was interrupted")  # that stays a problem until the next backup
    complete(host, command)
    await_health()


def new_release():
    """Give the image a new layer, and return the checksum of its file."""
    content = os.urandom(4 * 2**20)
    Path("shop").mkdir(exist_ok=True)
    Path("shop/release").write_bytes(content)
    Path("shop/Dockerfile").write_text(f"FROM {BASE}\nCOPY release /\n")
    Path("shop/utopia.yaml").write_text(yaml.safe_dump(SHOP))
    return hashlib.sha256(content).hexdigest()


@pytest.fixture(scope="module")
def deploy_seconds(host):
    new_release()
    return complete(host, DEPLOY)


@pytest.mark.parametrize("third", THIRDS)
def test_a_deployment(host, deploy_seconds, third):
    checksum = new_release()
    interrupt_and_repeat(host, DEPLOY, deploy_seconds, third)
    assert page(host, "/sum")[0] == checksum


@pytest.fixture(scope="module")
def backup_seconds(host, deploy_seconds):
    complete(host, BACKUP)  # the first one takes longer
    return complete(host, BACKUP)


def backups():
    return {each["name"] for each in bootstrap(*BACKUP[3:], "--list", "--json").expect().document["backups"]}


@pytest.mark.parametrize("third", THIRDS)
def test_a_backup(host, backup_seconds, third):
    earlier = backups()
    host.run("head -c 8M /dev/urandom >/var/lib/utopia-data/e2e/shop/upload; sync /var/lib/utopia-data/e2e/shop/upload")
    interrupt_and_repeat(host, BACKUP, backup_seconds, third)
    new = backups() - earlier
    assert new
    for name in new:
        complete(host, (*BACKUP, "--verify", name))


@pytest.mark.usefixtures("backup_seconds")
def test_nothing_is_left_to_repair():
    assert bootstrap(*CLUSTER[3:], "--skip", "smoke,verify", "--json").expect().document["changes"] == 0
