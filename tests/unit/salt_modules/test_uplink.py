"""A new engine gets the MTU of the host's network, and a running one of ours is left alone."""

import pytest

ROUTES = "Iface Destination Gateway\nens4 00000000 0100800A\nens10 0000000A 0100000A\nwg0 0000630A 00000000\n"


@pytest.mark.parametrize(
    ("public", "private", "daemon", "wanted"),
    [
        (1460, 1500, "", {"mtu": 1460}),
        (1500, 1450, '{"bip": "10.9.0.1/24"}', {"mtu": 1450}),
        (9001, 9001, "", {}),
        (1500, 1500, "", {}),
        (1460, 1500, '{"log-opts": {"env": "MESOS_TASK_ID"}}', {}),
    ],
)
def test_first_settings(load, tmp_path, public, private, daemon, wanted):
    files = {f"sys/class/net/{name}/mtu": mtu for name, mtu in {"ens4": public, "ens10": private, "wg0": 1280}.items()}
    for name, text in {**files, "proc/net/route": ROUTES, "etc/docker/daemon.json": daemon}.items():
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_text(str(text))
    module = load("_modules/uplink")
    module.ROOT = tmp_path
    assert module.first_docker_settings() == wanted
