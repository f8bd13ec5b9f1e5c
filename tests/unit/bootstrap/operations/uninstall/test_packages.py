"""Which packages are ours, and which of them go."""

import gzip
import hashlib
import time

import pytest
from stand_ins.folder_host import SINCE

from bootstrap.base import engine
from bootstrap.operations.uninstall.on_host import apt_history, packages, survey
from bootstrap.operations.uninstall.on_host.host import HostError

SALT = "/usr/bin/apt-get -q -y -o DPkg::Options::=--force-confold -o DPkg::Options::=--force-confdef "
SALT += "--no-install-recommends install"
BUILDERS = " ".join(engine._apt_get("install", "--yes", "--no-install-recommends")[2:])
LOG = "/var/log/apt/history.log"


def entry(command, names, after=0, **more):
    fields = {"Install": names, **more}
    rows = [f"{key}: " + ", ".join(f"{n}:amd64 (1:2, automatic)" for n in text.split()) for key, text in fields.items()]
    date = time.strftime("%Y-%m-%d  %H:%M:%S", time.localtime(SINCE + after))
    return "\n".join(["", f"Start-Date: {date}", f"Commandline: {command}", *rows, f"End-Date: {date}", ""])


def installed(**needs):
    return "\n".join(f"Package: {name}\nStatus: install ok installed\n{more}\n" for name, more in needs.items())


def test_only_our_own_commands_since_our_arrival_count():
    history = [
        entry(f"{SALT} curl", "curl", after=-1),  # of a Salt that the owner had
        entry("apt-get install docker.io", "docker.io runc"),
        entry(f"{SALT} haproxy=2.6 chrony", "haproxy liblua chrony", Remove="systemd-timesyncd"),
        entry(f"{SALT} vim", "vim"),  # of the operator's states
        entry(f"{BUILDERS} g++", "g++ gcc"),
        entry("apt remove gcc", "", Remove="gcc g++"),
        entry("apt install gcc", "gcc"),
    ]
    found = apt_history.ours("".join(history), {"curl", "docker.io", "haproxy", "chrony"}, SINCE + 0.5)
    assert found == ({"haproxy", "liblua", "chrony"}, {"systemd-timesyncd"})


def test_rotated_logs_are_read_in_order_and_a_damaged_one_voids_older_ones(host):
    host.put({LOG: "now", f"{LOG}.1": "one"})
    for number in (2, 10):
        host.at(f"{LOG}.{number}.gz").write_bytes(gzip.compress(b"%d" % number))
    assert apt_history.read(host).split() == ["10", "2", "one", "now"]
    host.put({f"{LOG}.2.gz": "junk"})
    assert apt_history.read(host).split() == ["one", "now"]


@pytest.fixture
def set_up(host):
    def put(names, status, **more):
        history = entry(f"{SALT} haproxy", names, **more)
        host.put({"/var/lib/utopia/": "", LOG: history, "/var/lib/dpkg/status": status})

    return put


def test_what_the_owner_needs_or_has_edited_stays(host, order, set_up):
    sums = f"Conffiles:\n /etc/nftables.conf {hashlib.md5(b'plain', usedforsecurity=False).hexdigest()}"
    status = installed(
        **{"haproxy": "Depends: liba", "liba": "", "java": "Provides: runtime (= 17)\nDepends: libb", "libb": ""},
        **{"mawk": "", "gawk": "", "nftables": sums, "sudo": "", "mine": "Depends: runtime:any (>= 11), gawk | mawk"},
    )
    set_up("haproxy liba java libb gawk nftables sudo", status)
    host.put({"/etc/nftables.conf": "mine"})
    going, held = packages.choose(host, survey.look(host, order()))
    assert going == {"haproxy", "liba", "gawk"}
    assert held.keys() == {"java", "nftables", "sudo"}
    assert held["java"] == "mine needs it"


def test_nothing_is_removed_if_apt_would_take_more(host, order, set_up):
    set_up("haproxy", installed(haproxy=""))
    host.answers["apt-get"] = "Remv haproxy [2]\nRemv mine:amd64 [1]\n"
    with pytest.raises(HostError, match="would also remove mine"):
        host.uninstall(order(), ["packages"])
    assert all("--simulate" in line for line in host.ran)


@pytest.mark.parametrize("obstacle", ["mount", "old", ""])
def test_no_purge_runs_a_script_that_would_delete_what_must_stay(host, order, set_up, obstacle):
    set_up("haproxy", installed(haproxy=""))
    host.put({"/var/lib/dpkg/info/haproxy.postrm": "rm -rf /etc/a \\\n /var/lib/b/\n", "/var/lib/b/c/d": ""})
    host.mount(*["/var/lib/b/c"] * (obstacle == "mount"))
    host.old.update(["/var/lib/b"] * (obstacle == "old"))
    host.uninstall(order(), ["packages"])
    assert any(line.endswith("remove haproxy") and "--simulate" not in line for line in host.ran)
    assert any(line.endswith("purge haproxy") for line in host.ran) == (not obstacle)


def test_chrony_stays_if_the_owner_s_time_daemon_cannot_return(host, order, set_up):
    set_up("chrony", installed(chrony=""), Remove="ntp")
    host.answers["apt-get"] = "Remv mine [1]\n"
    assert "your ntp could not be installed again" in host.uninstall(order(), ["packages"])["left"]["package chrony"]
    assert not any(line.endswith(" chrony") for line in host.ran)
