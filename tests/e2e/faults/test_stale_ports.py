"""Docker frees the ports of a container whose start a power cut or a crash has interrupted."""

from __future__ import annotations

import shutil

import pytest
from labs import guest_disk
from labs.guest import Guest
from labs.guest_network import place
from labs.lab import say, wait_for
from samples.busybox_image import BASE, base_image  # noqa: F401

from bootstrap.base import paths
from bootstrap.drivers.docker_cli import docker

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

PREPARE = """mkdir -p /etc/docker && echo '{"live-restore": true}' >/etc/docker/daemon.json &&
systemctl enable docker && systemctl restart docker && docker load --input /run/real/image.tar"""
INSTALL = """install -D /run/real/ports /usr/lib/utopia/docker-ports &&
install -Dm 644 -t /etc/systemd/system/docker.service.d /run/real/utopia-ports.conf"""
# The moment is too short to hit. Without its sandbox, the endpoint is stored as it is then.
TEAR = "pkill -STOP -x dockerd && sed -i s,/sandbox/{0},/sandboy/{0},g /var/lib/docker/network/files/local-kv.db"


@pytest.fixture(params=guest_disk.releases(), ids=lambda release: release.codename)
def host(request, tmp_path_factory):
    disk, folder = guest_disk.ensure(request.param, lambda _node, text: say(text)), tmp_path_factory.mktemp("ports")
    shutil.copytree(paths.SALT / "docker/files", folder, dirs_exist_ok=True)
    docker("save", f"--output={folder}/image.tar", BASE)
    with place() as found, Guest(disk, found, folder) as guest:
        guest.wait()
        guest.run(PREPARE)
        yield guest


def serve(port):
    return f"docker run --pull never --detach --publish 127.0.0.1:{port}:8080 {BASE} httpd -f -p 8080 -h /etc"


def starts(host):
    return host.run("journalctl --sync && journalctl -b -u docker").count("Daemon has completed initialization")


def cut(host, last="true"):
    """Cut the power after a command. Return how often Docker starts in the next boot."""
    host.run(f"{last} && sync")
    host.cut_power()
    host.switch_on()
    host.wait()
    host.run("systemctl is-active docker")
    return starts(host)


def test_the_port_is_free_after_the_boot(host):
    host.run(serve(842))
    assert cut(host, TEAR.format("")) == 1
    assert "port is already allocated" in host.run(f"! {serve(842)} 2>&1"), "this Docker needs no repair"
    host.run(f"systemctl restart docker && {INSTALL} && {serve(842)}")
    assert cut(host, TEAR.format("")) == 2
    host.run(serve(842))
    assert cut(host) == 1
    host.run(serve(842))


def test_other_containers_survive_the_restart_after_a_crash(host):
    def inspect(port, field):
        return host.run(f"docker inspect --format '{{{{.{field}}}}}' {containers[port]}").strip()

    host.run(f"{INSTALL} && systemctl daemon-reload")
    containers = {port: host.run(serve(port)).strip() for port in (842, 843)}
    # The store's keys must stay sorted, so tear the last one.
    (_, kept), (sandbox, torn) = sorted((inspect(port, "NetworkSettings.SandboxID"), port) for port in containers)
    process, before = inspect(kept, "State.Pid"), starts(host)
    host.run(f"{TEAR.format(sandbox)} && kill -KILL {inspect(torn, 'State.Pid')} && pkill -KILL -x dockerd")
    wait_for("Docker starts twice", lambda: starts(host) == before + 2, within=180, every=2)
    host.run(serve(torn))
    assert inspect(kept, "State.Pid") == process
    name = host.run(f"docker run --pull never --network host {BASE} wget -qO- http://127.0.0.1:{kept}/hostname")
    assert name.strip() == inspect(kept, "Config.Hostname")
