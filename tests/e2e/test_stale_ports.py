"""Docker frees the ports of a container whose start a power cut has interrupted."""

from __future__ import annotations

import shutil

import pytest
from labs import guest_disk
from labs.guest import Guest
from labs.guest_network import place
from labs.lab import say
from samples.busybox_image import BASE, base_image  # noqa: F401

from bootstrap.base import paths
from bootstrap.drivers.docker_cli import docker

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

START = f"docker run --pull never --detach --publish 127.0.0.1:842:8080 {BASE} sleep 600"
PREPARE = """mkdir -p /etc/docker && echo '{"live-restore": true}' >/etc/docker/daemon.json &&
systemctl enable docker && systemctl restart docker && docker load --input /run/real/image.tar"""
INSTALL = """install -D /run/real/ports /usr/lib/utopia/docker-ports &&
install -Dm 644 -t /etc/systemd/system/docker.service.d /run/real/utopia-ports.conf"""
# The moment is too short to hit. Without its sandbox, the endpoint is stored as it is then.
TEAR = "pkill -STOP -x dockerd && sed -i s,/sandbox/,/sandboy/,g /var/lib/docker/network/files/local-kv.db"


def cut(host, last="true"):
    """Cut the power after a command. Return how often Docker starts in the next boot."""
    host.run(f"{last} && sync")
    host.cut_power()
    host.switch_on()
    host.wait()
    host.run("systemctl is-active docker")
    return host.run("journalctl -b -u docker").count("Daemon has completed initialization")


@pytest.mark.parametrize("release", guest_disk.releases(), ids=lambda release: release.codename)
def test_the_port_is_free_after_the_boot(release, tmp_path_factory):
    disk, folder = guest_disk.ensure(release, lambda _node, text: say(text)), tmp_path_factory.mktemp("ports")
    shutil.copytree(paths.SALT / "docker/files", folder, dirs_exist_ok=True)
    docker("save", f"--output={folder}/image.tar", BASE)
    with place() as found, Guest(disk, found, folder) as host:
        host.wait()
        host.run(f"{PREPARE} && {START}")
        assert cut(host, TEAR) == 1
        assert "port is already allocated" in host.run(f"! {START} 2>&1"), "this Docker needs no repair"
        host.run(f"systemctl restart docker && {INSTALL} && {START}")
        assert cut(host, TEAR) == 2
        host.run(START)
        assert cut(host) == 1
        host.run(START)
