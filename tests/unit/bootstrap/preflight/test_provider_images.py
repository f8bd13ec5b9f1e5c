"""The file of `bootstrap init` passes on untouched Debian images, as far as their public sources describe them.

Addresses, host names and sizes are examples. No such host was rented.
"""

from dataclasses import replace

import pytest
from labs.operator_folder import enter
from samples.preflight_situations import judged

from bootstrap import cli
from bootstrap.preflight import needs, owner_probe
from bootstrap.preflight.facts import GIB, MIB, Listener, Owner, Place
from bootstrap.topology import config, plan

ADDRESS = "100.64.0.5"
RP_FILTER, FORWARD = "net.ipv4.conf.all.rp_filter", "net.ipv4.ip_forward"
HETZNER, GCP = "/etc/sysctl.d/99-hetzner.conf", "/etc/sysctl.d/60-gce-network-security.conf"
NETWORKD = (
    *(Listener(port, "udp", "systemd-network") for port in (68, 546)),
    *(Listener(port, kind, "systemd-resolve", loopback=port == 53) for port in (53, 5355) for kind in ("tcp", "udp")),
)
MANAGED_HOSTS = {"forward": {"rented": ("127.0.1.1",)}}  # cloud-init's manage_etc_hosts
IMAGES = {
    # hetzneronline/installimage, functions.sh
    "hetzner-dedicated": {
        "forward": {"rented": (ADDRESS,)},
        "swap": 4 * GIB,
        "owner": Owner(settings=[("sysctl", HETZNER, RP_FILTER, "1"), ("sysctl", HETZNER, "vm.swappiness", "0")]),
    },
    # These two from users' reports
    "hetzner-cloud": {**MANAGED_HOSTS, "listening": (Listener(68, "udp", "dhclient"),)},
    "digitalocean": {**MANAGED_HOSTS, "listening": NETWORKD, "addresses": frozenset({ADDRESS, "10.19.0.5"})},
    # debian-cloud-images, class EC2
    "aws": {"listening": NETWORKD, "owner": Owner(updates="installs")},
    # GoogleCloudPlatform: guest-configs, compute-image-tools, and the optional ops-agent
    "gcp": {
        "listening": (*NETWORKD, Listener(20201, "tcp", "otelopscol"), Listener(20202, "tcp", "fluent-bit")),
        "owner": Owner(
            settings=[("sysctl", GCP, *pair) for pair in ((FORWARD, "0"), (RP_FILTER, "1"), ("kernel.panic", "10"))],
            units=["rsyslog.service"],
            packaged_syslog=True,
            updates="installs",
        ),
    },
}


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    enter(tmp_path, monkeypatch)
    assert cli.main(["init", "one", "--host", ADDRESS]) == 0
    return config.load("one")


def errors(cluster, **facts):
    common = {
        "hostname": "rented",
        "reverse": ("static.provider.example",),
        "memory": 3600 * MIB,  # 4 * 10**9 bytes, less 5 % for the kernel
        "map_count": 65530,
        "places": dict.fromkeys(needs.of(cluster, cluster.nodes[0]).paths, Place(free=33 * GIB)),  # of 40 GB
    }
    return [each for each in judged({"admin-1": common | facts}, cluster=cluster) if each.severity == "error"]


@pytest.mark.parametrize("image", IMAGES)
def test_an_image_needs_no_waiver(cluster, image):
    assert [errors(cluster, version=version, **IMAGES[image]) for version in ("12", "13")] == [[], []]


@pytest.mark.parametrize(
    ("owner", "fix"),
    [
        (Owner(settings=[("sysctl", HETZNER, "vm.swappiness", "60")]), "settings.base"),
        (Owner(settings=[("sysctl", "/etc/sysctl.conf", FORWARD, "0")]), "containers need forwarding"),
        (Owner(units=["rsyslog.service"]), "disable --now rsyslog"),
    ],
)
def test_the_owners_changes_still_stop_a_run(cluster, owner, fix):
    (finding,) = errors(cluster, owner=owner)
    assert fix in finding.fix


def test_the_probe_notices_an_own_file_of_rsyslog(tmp_path, monkeypatch):
    monkeypatch.setattr(owner_probe, "_SYSLOG", [f"{tmp_path}/*.conf"])
    assert owner_probe.owner({}, [])["packaged_syslog"]
    (tmp_path / "own.conf").write_text("*.* /var/log/all\n")
    assert not owner_probe.owner({}, [])["packaged_syslog"]


def test_the_setting_and_the_older_waiver_both_rename(cluster):
    plain = replace(cluster, driver_settings={})
    clusters = (cluster, replace(plain, waivers={"host-name": "yes"}), plain)
    assert [plan.make(each).node_pillar["admin-1"].get("rename") for each in clusters] == [True, True, None]
