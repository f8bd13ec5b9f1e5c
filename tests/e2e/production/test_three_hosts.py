"""Of three hosts, one freezes and one is cut off. Then each is lost in turn, and replaced by the printed commands.

The host always has the database, which gets rows all the time. So does a second one with a standby, which needs no
command. The tests are the steps of a story.
"""

from collections import Counter

import pytest
from labs import lab, three_hosts
from labs.three_hosts import DATABASE, FAILOVER, HOSTS, Incident

from bootstrap.base.errors import ExitStatus
from bootstrap.drivers.docker_cli import docker

pytestmark = [pytest.mark.e2e, pytest.mark.nightly, pytest.mark.timeout(2400)]

MOST_LOST = 180  # s of rows, as the manual promises for the archive
MOST_PAUSE = 90  # s, on a busy machine. The benchmark has the goal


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


def confirms_a_write(shop, host):
    """Write as a client that still reaches this host: through its own edge, to its own instances."""
    put = f"curl -s -o /dev/null -m 10 -w '%{{http_code}}' -X PUT -H 'Host: {shop.ledger.host}'"
    row = "$(shuf -i 1000000-2000000000 -n 1)"
    return shop.site.hosts.run(host, f"{put} http://127.0.0.1/postgres/{row} || true").strip() == "200"


def databases_on(shop, host):
    """Return the containers that run the database there."""
    rows = shop.site.hosts.run(host, """docker ps --format '{{.ID}} {{.Label "MESOS_TASK_ID"}}'""").splitlines()
    return [row.split()[0] for row in rows if f" {DATABASE.replace('/', '_')}." in row]


def is_fenced(shop, host):
    """The edge may fail for other reasons, so look at the lease itself."""
    (container,) = databases_on(shop, host)
    inside = f"nsenter -t $(docker inspect -f '{{{{.State.Pid}}}}' {container}) -n"
    return "elements" not in shop.site.hosts.run(host, f"{inside} nft list set inet utopia-fence lease")


def cut(shop, host):
    shop.site.hosts.run(host, "ip link set eth0 down")


def mend(shop, host):
    shop.site.hosts.run(host, f"ip link set eth0 up && ip route replace default via {shop.site.address(1)}")


def test_a_database_serves_again_by_itself_after_a_cut(shop):
    host = shop.database_host()
    assert confirms_a_write(shop, host) and not is_fenced(shop, host)
    with shop.ledger.writing():
        cut(shop, host)
        lab.wait_for("the fence", lambda: is_fenced(shop, host), within=60, every=3)
        mend(shop, host)
        shop.ledger.wait_for_rows()
    shop.wait_until_whole()
    assert shop.database_host() == host and not shop.ledger.missing()


@pytest.mark.parametrize("fault", ["frozen", "cut off"])
def test_a_host_that_returns_does_not_write_to_data_that_has_moved(shop, fault, record_property):
    host = shop.database_host()
    container = shop.site.hosts.container(host)
    if fault == "frozen":
        incident = Incident(shop, host, lambda _: docker("pause", container))
    else:
        incident = Incident(shop, host, lambda _: cut(shop, host))
        assert is_fenced(shop, host) and not confirms_a_write(shop, host)
    lab.say(f"{host} {fault}: {incident.seconds}")
    record_property(fault, incident.seconds)
    with shop.ledger.writing():
        if fault == "frozen":
            docker("unpause", container)
        else:
            mend(shop, host)
        shop.wait_until_whole()
        lab.wait_for("instances on each host", lambda: is_spread(shop), within=three_hosts.PATIENCE, every=5)
    assert "NodeDown" in {each["labels"]["alertname"] for each in incident.alerts()}
    assert not databases_on(shop, host)
    assert not shop.ledger.missing() and not shop.paired.missing()


@pytest.mark.parametrize("step", ["lost", "survived", "replaced"])
@pytest.mark.parametrize("host", HOSTS)
def test_a_host_is(shop, incidents, host, step, record_property):
    """One step for each long part, so that `--stepwise` can continue there."""
    if step == "lost":
        incidents[host] = Incident(shop, host, shop.site.hosts.lose)
        assert incidents[host].lost_seconds < MOST_LOST
    elif step == "survived":
        assert incidents[host].seconds[FAILOVER] < MOST_PAUSE and not shop.paired.missing()
        developers_go_on(shop, host)
        it_is_one_finding(shop, incidents[host])
    else:
        incidents[host].replace_host()
        lab.say(f"without {host}: {incidents[host].seconds}")
        record_property(f"{host} lost", incidents[host].seconds)
        shop.wait_until_whole()
        assert not shop.ledger.missing()
        shop.standby_host()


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
