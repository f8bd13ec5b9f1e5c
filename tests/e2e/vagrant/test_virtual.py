"""A developer's way on virtual machines: `vagrant up` with libvirt, a deployment, and `vagrant reload`.

With KVM, these are the four machines of the environment `vagrant`. Otherwise, one emulated machine has their roles.
The tests share the machines, and run in this order: `make test-box`.
"""

import socket
from pathlib import Path

import pytest
from labs import lab
from labs.applications import Application
from labs.vagrant_lab import run_vagrant
from samples.busybox_image import BASE, base_image  # noqa: F401

from bootstrap.base import paths
from bootstrap.drivers import vagrant_cli, vagrant_inputs
from bootstrap.drivers.qemu_machine import why_emulated
from bootstrap.health.net import UnansweredError, send
from bootstrap.topology import config

SECONDS = 3 * 3600
pytestmark = [pytest.mark.e2e, pytest.mark.nightly, pytest.mark.timeout(SECONDS)]

SPEC = str(Path(__file__).with_name("vagrant-box") / "cluster.yaml") if why_emulated() else "vagrant"
ROLES = {"base", "zookeeper", "mesos-master", "mesos-agent", "marathon", "ingress", "console", "registry"}
FACTS = {
    "dpkg-query --show --showformat='${Package}' linux-image-$(uname -r) | cut -d- -f1,2,5-": "linux-image-amd64",
    "stat --file-system --format=%T /sys/fs/cgroup": "cgroup2fs",
    "cat /sys/module/apparmor/parameters/enabled": "Y",
    "sysctl --values kernel.panic": "10",
    "nft list chain inet utopia input | grep -om1 'hook input'": "hook input",
    "grep -c insecure /home/vagrant/.ssh/authorized_keys || true": "0",
    "grep -c ^pool /etc/chrony/chrony.conf || true": "0",
}


def bootstrap(command, *args):
    return lab.bootstrap(command, "--env", SPEC, *args, timeout=SECONDS)


def on(node, command):
    return bootstrap("ssh", node.name, "--", command).expect().out.strip()


def vagrant(command):
    run = run_vagrant(SPEC, command, timeout=SECONDS).expect()
    lab.say(f"vagrant {command}: {run.seconds:.0f} s")
    return run


def destroy():
    lab.bootstrap("destroy", "--state", "--env", SPEC, env=variables()).expect()


def variables():
    dotfile = paths.state_dir(config.locate(SPEC).parent.name) / "dot-vagrant"
    return {"VAGRANT_DEFAULT_PROVIDER": "libvirt", "VAGRANT_DOTFILE_PATH": str(dotfile), "UTOPIA_TIME_POOL": "no"}


@pytest.fixture(scope="module", autouse=True)
def cluster(story):
    vagrant_cli.ensure(lambda _node, text: lab.say(text), "libvirt")
    story.at_end("machines", destroy)
    with pytest.MonkeyPatch.context() as patch:
        for name, value in variables().items():
            patch.setenv(name, value)
        yield config.load(SPEC)


@pytest.fixture(scope="module")
def http_port(cluster):
    ports = vagrant_inputs.published(cluster, cluster.with_role("ingress")[0])
    return next(outside for outside, inside in ports.items() if inside == 80)


@pytest.fixture(scope="module")
def shop(story, cluster):
    return Application(cluster.env, story.folder / "shop")


def deploy(shop, text):
    shop.write(name="shop", team="e2e", port=8080, health="/", memory=32, update={"watch": 0})
    (shop.folder / "index.html").write_text(text)
    lines = (f"FROM {BASE}", "COPY index.html /www/", 'CMD ["httpd", "-f", "-p", "8080", "-h", "/www"]')
    (shop.folder / "Dockerfile").write_text("\n".join(lines))
    shop.utopia("deploy")


def page(port):
    return send("GET", "127.0.0.1", port, "/", headers={"Host": "shop.localhost"}, seconds=60).text


def test_vagrant_up_sets_it_up():
    run = vagrant("up")
    assert "checks passed" in run.out
    assert run.err.startswith("warning: the machines are emulated") == bool(why_emulated())


def test_the_machines_have_debians_kernel_and_our_packet_filter(cluster):
    for node in cluster.nodes:
        assert on(node, "; ".join(FACTS)).splitlines() == list(FACTS.values())


def test_a_deployment_is_served(shop, http_port):
    deploy(shop, "first")
    assert page(http_port) == "first"


def test_the_application_returns_after_a_reload(http_port):
    vagrant("reload")
    seen = []

    def is_served():
        try:
            seen.append(page(http_port))
        except (OSError, UnansweredError) as error:
            seen.append(repr(error))
        return seen[-1] == "first"

    lab.wait_for("the application answers", is_served, within=1800, every=5)


def test_all_roles_pass_their_checks_after_the_boot(cluster):
    for node in cluster.nodes:
        assert on(node, "systemctl is-system-running --wait") == "running"
    run = bootstrap("verify", "--json").expect()
    lab.say(f"{run.document['passed']} checks in {run.seconds:.0f} s")
    assert {check["role"] for check in run.document["checks"] if check["ok"]} >= ROLES


def test_status_takes_no_slow_service_for_a_failed_one():
    lab.say(f"status: {bootstrap('status').expect().seconds:.0f} s")


def test_the_boot_ended_no_slow_service(cluster):
    for node in cluster.nodes:
        journal = on(node, "journalctl --boot _PID=1")
        assert "Startup finished" in journal
        assert [line for line in journal.splitlines() if "timed out" in line or "Watchdog timeout" in line] == []


def test_a_deployment_follows_the_reload(shop, http_port):
    deploy(shop, "second")
    assert page(http_port) == "second"


def test_destroy_closes_the_published_ports(http_port):
    bootstrap("destroy").expect()
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", http_port))
