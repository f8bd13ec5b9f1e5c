"""Three hosts lose each one in turn, and follow the printed commands. Then one freezes, and one is cut off.

The host always has the database, which gets rows all the time. The tests are the steps of a story.
"""

from collections import Counter

import pytest
from labs import lab, three_hosts
from labs.three_hosts import DATABASE, HOSTS, Incident

from bootstrap.base.errors import ExitStatus
from bootstrap.drivers.docker_cli import docker

pytestmark = [pytest.mark.e2e, pytest.mark.nightly, pytest.mark.timeout(2400)]

MOST_LOST = 180  # s of rows, as the manual promises for the archive


@pytest.fixture(scope="module")
def shop(story):
    with three_hosts.written(story) as made:
        yield made


@pytest.fixture(scope="module")
def incidents(story):
    return story.once("incidents", dict)


def is_spread(shop):
    return all(shop.instances((host,)) == {"trust_front": 1, "trust_ledger": 1} for host in HOSTS)


def test_the_hosts_are_set_up(shop):
    shop.site.run("cluster").expect()


def test_the_shop_opens(shop):
    shop.open()


@pytest.mark.parametrize("step", ["lost", "survived", "replaced"])
@pytest.mark.parametrize("host", HOSTS)
def test_a_host_is(shop, incidents, host, step):
    """One step for each long part, so that `--stepwise` can continue there."""
    if step == "lost":
        incidents[host] = Incident(shop, host, shop.site.hosts.lose)
        assert incidents[host].lost_seconds < MOST_LOST
    elif step == "survived":
        developers_go_on(shop, host)
        it_is_one_finding(shop, incidents[host])
    else:
        incidents[host].replace_host()
        lab.say(f"without {host}: {incidents[host].seconds}")
        shop.wait_until_whole()
        assert not shop.ledger.missing()


def developers_go_on(shop, host):
    """The image is new, so a registry must take it, and give it to both hosts."""
    with (shop.app.folder / "server.py").open("a") as file:
        file.write(f"# without {host}\n")
    for words in ("deploy", "rollback"):
        shop.app.utopia(words)
    shop.site.run("backup").expect()


def it_is_one_finding(shop, incident):
    rows = shop.site.run("status", "--json").expect(ExitStatus.UNHEALTHY).document["found"]
    assert [row["node"] for row in rows if row["state"] in ("failed", "degraded", "unknown")] == [incident.host], rows
    critical = [each for each in incident.alerts() if each["labels"]["severity"] == "critical"]
    assert Counter(each["labels"]["alertname"] for each in critical) == {"NodeDown": 1}, critical
    assert DATABASE in str(critical[0]["annotations"])


@pytest.mark.parametrize("fault", ["frozen", "cut off"])
def test_a_host_that_returns_does_not_write_to_data_that_has_moved(shop, fault):
    hosts, host = shop.site.hosts, shop.database_host()
    if fault == "frozen":
        Incident(shop, host, lambda _: docker("pause", hosts.container(host)))
    else:
        Incident(shop, host, lambda _: hosts.run(host, "ip link set eth0 down"))
    with shop.ledger.writing():
        if fault == "frozen":
            docker("unpause", hosts.container(host))
        else:
            hosts.run(host, f"ip link set eth0 up && ip route replace default via {shop.site.address(1)}")
        shop.wait_until_whole()
        lab.wait_for("instances on each host", lambda: is_spread(shop), within=three_hosts.PATIENCE, every=5)
    assert shop.site.on(host, f"docker ps -q --filter volume=/var/lib/utopia-data/{DATABASE}") == ""
    assert not shop.ledger.missing()
