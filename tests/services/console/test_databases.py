"""`utopia` creates, shares and upgrades databases with the real console and scheduler. Containers are simulated."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness.waiting import eventually
from labs.applications import Application
from labs.console_lab import HEALTHY, MISSING_IMAGE, AnswerError, ConsoleLab, failing, utopia_yaml

from utopia.cli import _database_image
from utopia.errors import Exit

pytestmark = pytest.mark.nightly
REGISTRY = "registry.example.com"


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    registry = {"push": REGISTRY, "pull": REGISTRY}
    with ConsoleLab(tmp_path_factory.mktemp("databases"), consoles=1, registry=registry) as lab:
        yield lab


@pytest.fixture(autouse=True)
def _no_build(monkeypatch, lab):
    lab.mesos.behaviour = HEALTHY
    monkeypatch.setattr(_database_image, "pushed", lambda *given: f"{REGISTRY}/shop/databases/postgres:{given[-1]}")


def write(app, **database):
    text = utopia_yaml(app, instances=1, databases={"DB": {"engine": "postgres", **database}} if database else {})
    Path("utopia.yaml").write_text(text)
    return text


def test_the_life_of_a_shared_database(utopia):
    write("shop/a", name="db", version=15)
    assert "db (PostgreSQL 15, 256 MiB) is created" in utopia("plan")
    assert "Found no databases" in utopia("database list")
    assert "has no destination for backups" in utopia("deploy --no-verdict")
    write("shop/b", name="db", memory=300)
    assert "restarts with other limits" in utopia("deploy --no-verdict")
    assert "is used by shop/a, shop/b" in utopia("database remove db --yes", Exit.INVALID)
    assert "undo: utopia rollback 2 -a shop/db" in utopia("database upgrade DB --yes")
    assert "--to can be 17" in utopia("database upgrade --to 15 --yes", Exit.USAGE)
    assert "Nothing to change" in utopia("plan")
    write("shop/b")
    assert "db keeps running with its data" in utopia("deploy --no-verdict")
    utopia("remove --yes -a shop/db")
    assert "removed" in utopia("database list")
    assert "shop/db does not exist" in utopia("rollback", Exit.INVALID)
    write("shop/b", name="db")
    assert "db (PostgreSQL 17, 300 MiB) starts again with its data" in utopia("deploy --no-verdict")
    assert "BEFORE the upgrade" in utopia("rollback 2 -a shop/db")


def test_a_failed_creation_is_continued(lab, utopia):
    write("shop/c", name="second")
    lab.mesos.behaviour = failing("TASK_FAILED", MISSING_IMAGE)
    assert "shop/c was not changed" in utopia("deploy", Exit.ROLLED_BACK)
    lab.mesos.behaviour = HEALTHY
    utopia("deploy --no-verdict")


def test_clients_at_once_make_one_password(lab, utopia):
    client = lab.client()
    [due] = client.ask("POST", "/v1/apps/shop/d/plan", {"do": "deploy", "file": write("shop/d", name="third")})[
        "databases"
    ]

    def start(_):
        try:
            return bool(client.ask("POST", "/v1/apps/shop/third/deployments", due["request"]))
        except AnswerError as error:
            return error.status

    with ThreadPoolExecutor(4) as pool:
        assert sorted(pool.map(start, range(4))) == [True, 409, 409, 409]
    assert "Deploying the database" not in utopia("deploy --no-verdict")
    assert [each["revision"] for each in lab.marathon("/v2/secrets/shop/third")["secrets"]] == [1]


def test_a_detached_client_leaves_both_releases_to_the_platform(lab, utopia):
    write("shop/e", name="fourth")
    assert "The platform deploys the databases, and then shop/e." in utopia("deploy --detach --wait 1m")
    assert "Nothing to change" in utopia("deploy --no-verdict --wait 2m")


def test_a_killed_client_changes_nothing_in_the_result(lab, utopia):
    write("shop/g", name="fifth")
    utopia("deploy --no-verdict")
    write("shop/h", name="fifth", memory=300)  # this needs no build
    (own := Application("local", Path.cwd())).kill_after_acceptance("deploy")
    eventually(lambda: own.document("status", status=None).get("deploying", True) in (None, False), 120, lab.logs)
    assert own.document("status")["healthy"] == 1
    assert lab.marathon("/v2/apps/shop/fifth")["app"]["mem"] == 300


@pytest.mark.usefixtures("without_sets")
def test_the_client_deploys_the_databases_for_an_older_console(utopia):
    Path("utopia.yaml").write_text(utopia_yaml("shop/f", instances=1, databases={"A": "postgres", "B": "redis"}))
    shown = utopia("deploy --no-verdict")
    assert (shown.count("stay connected"), shown.count("Release 1 is live")) == (1, 3)
