"""Which files go from a host that is a folder, and which stay."""

import os
import random

import pytest
from stand_ins.folder_host import SINCE

UNITS, COPIES = "/etc/systemd/system", "/var/lib/utopia/originals"
STEPS = ("services", "rules", "files", "packages", "rest")
BACKUP = "{utopia-backup: {destination: %s}}"


def marked(component, text=""):
    return f"# managed by Salt - edit salt/{component}/files/x\n{text}\n"


def repository(folder):
    return {f"{folder}/{name}": name for name in ("config", "keys/1", "snapshots/1", "data/00/1")}


OURS = {
    "/var/lib/utopia/release.json": "{}",
    "/etc/utopia/ca.crt": "ca",
    f"{UNITS}/zookeeper.service": marked("zookeeper", "ReadWritePaths=/var/lib/zookeeper /var/lib/zookeeper-log"),
    f"{UNITS}/multi-user.target.wants/zookeeper.service": f"->{UNITS}/zookeeper.service",
    f"{UNITS}/mesos-agent.service": marked("mesos-agent", "ExecStartPre=repair /var/lib/mesos/agent"),
    f"{UNITS}/utopia-backup.service": marked("utopia-backup"),
    "/etc/zookeeper/zoo.cfg": marked("zookeeper"),
    "/etc/zookeeper/node.pem": "key",
    "/var/lib/zookeeper/version-2/snapshot.1": "x",
    "/var/lib/mesos/agent/slaves/1/stdout": "x",
}
DATA = {"/var/lib/utopia-data/shop/db/rows": "rows", "/var/lib/mesos/agent/volumes/roles/a/rows": "rows"}
THEIRS = {
    "/etc/zookeeper/notes": "mine",
    "/etc/docker/certs.d/mine.example/ca.crt": "mine",
    "/etc/networkd-dispatcher/routable.d/google_hostname.sh": "mine",
    "/etc/elasticsearch/elasticsearch.yml": "mine",
    "/var/lib/elasticsearch/indices/a": "mine",
    "/etc/salt/minion": "mine",
    "/srv/utopia/notes": "mine",
    "/var/lib/utopia-old/a": "mine",
    f"{UNITS}/haproxy.service": "[Service]",
    f"{UNITS}/motd.service": marked("site"),
}


def test_only_ours_goes(host, order):
    stay = THEIRS | DATA | repository("/srv/backups")
    host.put(OURS | stay)
    answer = host.uninstall(order(BACKUP % "/srv/backups"))
    assert host.files() == stay
    places = [(each["kind"], each["path"]) for each in answer["kept"] if each["bytes"]]
    assert places == [
        ("data", "/var/lib/utopia-data"),
        ("data", "/var/lib/mesos/agent/volumes"),
        ("backups", "/srv/backups"),
    ]
    assert answer["left"] == {}


def test_a_host_that_never_had_the_platform_is_not_touched(host, order):
    stay = THEIRS | repository("/srv/backups") | {"/var/lib/zookeeper/myid": "1", "/var/lib/node-proof/a": "mine"}
    host.put(stay)
    assert host.uninstall(order(BACKUP % "/srv/backups", data=True, backups=True))["changes"] == 0
    assert (host.files(), host.ran) == (stay, [])


@pytest.mark.parametrize("data", [True, False])
@pytest.mark.parametrize("backups", [True, False])
def test_data_and_backups_go_only_on_their_own_request(host, order, data, backups):
    saved, notes = repository("/srv/backups"), {"/srv/backups/notes": "mine"}
    saved |= repository("/srv/backups/wal") | {"/srv/backups/damaged/config.0": "set aside by a repair"}
    host.put(OURS | DATA | saved | notes | {"/srv/backups/locks/": ""})
    host.old.add("/srv/backups/locks")  # of an earlier setup
    host.uninstall(order(BACKUP % "/srv/backups", data=data, backups=backups))
    assert host.exists("/srv/backups/locks") != backups
    assert host.files() == notes | ({} if data else DATA) | ({} if backups else saved)


def test_a_destination_without_a_repository_loses_nothing(host, order):
    host.put(OURS | (stay := {"/mnt/a/data/photo": "mine", "/mnt/a/config": "mine"}))
    host.uninstall(order(BACKUP % "/mnt/a", backups=True))
    assert host.files() == stay


def test_data_can_go_in_a_later_run(host, order):
    host.put(OURS | {"/var/lib/utopia-data/shop/db/rows": "rows"})
    host.uninstall(order())
    host.uninstall(order(data=True))
    assert host.files() == {}


def test_backups_of_an_earlier_topology_stay_in_a_folder_of_ours(host, order):
    host.put(OURS | (stay := repository("/var/lib/utopia/backups/prod")))
    assert host.uninstall(order())["left"] == {"/var/lib/utopia/backups/prod": "it has backups"}
    assert host.files() == stay


def test_data_stays_where_a_link_has_put_it(host, order):
    host.put(OURS | {"/var/cache/utopia/disk/shop/db/rows": "rows", "/var/lib/utopia-data": "->/var/cache/utopia/disk"})
    host.uninstall(order())
    assert host.text("/var/lib/utopia-data/shop/db/rows") == "rows"


def test_no_link_is_followed_and_no_mount_is_entered(host, order):
    stay = {"/home/a/rows": "mine", "/disk/utopia/services/a": "x", "/var/lib/mesos/agent/slaves/2/disk/rows": "mine"}
    links = {"/opt": "->/disk", "/var/lib/utopia-data": "->/home", "/var/lib/mesos/agent/slaves/1/link": "->/home"}
    host.put(OURS | stay | links)
    host.mount("/var/lib/mesos/agent/slaves/2/disk")
    assert host.uninstall(order(data=True))["left"] == {
        "/opt/utopia/services": "it is behind the link /opt",
        "/var/lib/mesos/agent/slaves/2/disk": "it is a mount",
        "/var/lib/utopia-data": "it is a link to /home",
    }
    assert {path: host.text(path) for path in stay} == stay
    assert not host.exists("/var/lib/mesos/agent/slaves/1")


def test_a_folder_of_the_operator_s_choice_loses_only_our_entries(host, order):
    unit = {f"{UNITS}/zookeeper.service": marked("zookeeper", "ReadWritePaths=/mnt/disk")}
    host.put(OURS | unit | {"/mnt/disk/version-2/a": "x", "/mnt/disk/myid": "1", "/mnt/disk/photo": "mine"})
    host.mount("/mnt/disk")
    host.uninstall(order("{zookeeper: {data_dir: /mnt/disk}}"))
    assert set(host.files()) == {"/mnt/disk/photo", "/var/lib/zookeeper/version-2/snapshot.1"}


def test_a_setting_that_never_reached_the_host_deletes_nothing(host, order):
    host.put(OURS | {"/srv/other/version-2/a": "mine"})
    host.uninstall(order("{zookeeper: {data_dir: /srv/other}}"))
    assert host.text("/srv/other/version-2/a") == "mine"


def test_what_is_older_than_the_platform_stays(host, order):
    metrics = {"/var/lib/prometheus/metrics2/a": "mine"}
    host.put(OURS | metrics | {f"{UNITS}/prometheus.service": marked("prometheus")})
    host.old.add("/var/lib/prometheus/metrics2")
    assert list(host.uninstall(order())["left"]) == ["/var/lib/prometheus/metrics2"]
    assert host.files() == metrics


def test_damaged_files_of_ours_go_and_their_copies_do_not_return(host, order):
    damaged = {
        f"{UNITS}/zookeeper.service": "",
        f"{UNITS}/utopia-links.service": "junk",
        "/etc/mesos/agent.env": "\0\0",
    }
    unit = {"/etc/zookeeper/zoo.cfg": marked("zookeeper", "dataDir=/var/lib/zookeeper")}
    host.put(OURS | unit | damaged | {f"{COPIES}/etc/mesos/agent.env": "\0\0", "/var/lib/utopia/uninstall.json": "["})
    host.at(f"{COPIES}/.taken/%2Fetc%2Fmesos").mkdir(parents=True)
    host.uninstall(order())
    assert host.files() == {}
    assert not host.exists(f"{COPIES}/.taken"), "a new setup would not copy the owner's folder"


def test_the_owner_gets_the_replaced_files_back_whenever_a_run_stops(host, order):
    before = {
        f"{UNITS}/zookeeper.service": "[Service]",
        "/etc/zookeeper/zoo.cfg": "mine",
        "/etc/zookeeper/node.pem": "",
    }
    wanted, seeded = order(), random.Random(65)
    for _ in range(4):
        host.put({path: text for path, text in OURS.items() if not host.link(path)})
        host.put({COPIES + path: text for path, text in before.items()})
        host.at(f"{COPIES}/etc/zookeeper/zoo.cfg").chmod(0o640)
        os.utime(host.at(f"{COPIES}/etc/zookeeper/node.pem"), (SINCE - 9, SINCE - 9))
        host.uninstall(wanted, (*STEPS[: seeded.randint(1, 5)], *STEPS))
        assert host.files() == before
        assert host.at("/etc/zookeeper/zoo.cfg").stat().st_mode & 0o777 == 0o640


def test_no_version_of_the_owner_is_lost(host, order):
    copies = {f"{COPIES}/etc/zookeeper/zoo.cfg": "first", f"{COPIES}/etc/zookeeper/zoo.cfg.1": "second"}
    host.put(OURS | copies)
    assert host.uninstall(order())["left"].keys() == copies.keys()
    assert host.files() == copies | {"/etc/zookeeper/zoo.cfg": "first"}


def test_the_name_swap_and_syslog_return(host, order):
    swap = "/swap none swap sw 0 0\n"
    host.put(OURS | {"/etc/hostname": "node-1\n", f"{COPIES}/etc/hostname": "mine\n", "/etc/fstab.bak": swap})
    host.put({"/etc/fstab": f"# off, managed by Salt (salt/base/kernel.sls): {swap}"})
    host.put({f"{UNITS}/rsyslog.service": marked("rsyslog"), "/lib/systemd/system/rsyslog.service": "x"})
    host.uninstall(order())
    assert host.files() == {"/etc/hostname": "mine\n", "/etc/fstab": swap, "/lib/systemd/system/rsyslog.service": "x"}
    assert {"swapon --all", "systemctl enable --now rsyslog.service"} <= set(host.ran)


def test_only_our_tables_are_deleted(host, order):
    host.put(OURS)
    host.answers["nft list tables"] = "table inet utopia\ntable inet utopia-mine\ntable ip nat\n"
    host.uninstall(order())
    assert [line for line in host.ran if line.startswith("nft delete")] == ["nft delete table inet utopia"]


def test_only_our_unused_accounts_are_deleted(host, order):
    users = ("zookeeper", "log-shipper", "utopia-console", "haproxy-admin", "elasticsearch", "mesos")
    host.put(OURS | {"/etc/passwd": "".join(f"{name}:x:990:990::/:/usr/sbin/nologin\n" for name in users)})
    host.put({"/etc/group": "haproxy-admin:x:1:ops\n", f"{COPIES}/.accounts": "root\nzookeeper\n"})
    host.put({"/var/lib/dpkg/info/mine.postinst": "adduser --system \\\n mesos\n"})
    assert host.uninstall(order())["left"].keys() == {"user haproxy-admin", "user mesos"}
    assert [line for line in host.ran if "del " in line] == ["userdel log-shipper", "userdel utopia-console"]
