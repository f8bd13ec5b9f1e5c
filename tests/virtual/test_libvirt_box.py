"""Run `vagrant up` with libvirt: our box is built, it boots, and the node passes its checks.

Without KVM this takes long, so it has a target of its own: `make test-box`.
"""

from __future__ import annotations

import socket
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest
from labs.lab import Run, bootstrap, say
from labs.vagrant_lab import run_vagrant

from bootstrap.drivers import vagrant_cli

SPEC = str(Path(__file__).with_name("vagrant-box") / "cluster.yaml")
PUBLISHED = ("127.0.0.1", 13086)  # leads to sshd
pytestmark = [pytest.mark.e2e, pytest.mark.nightly]
vagrant = partial(run_vagrant, SPEC)


@pytest.fixture(scope="module")
def up() -> Iterator[Run]:
    """Run only `vagrant up`. Remove the machine at the end."""
    vagrant_cli.ensure(lambda _node, text: say(text), "libvirt")
    bootstrap("destroy", "--env", SPEC).expect()
    yield vagrant("up", timeout=5400)
    bootstrap("destroy", "--env", SPEC).expect()
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(PUBLISHED)


def test_the_role_base_passes_its_checks(up: Run) -> None:
    up.expect()
    checks = bootstrap("verify", "--env", SPEC, "--role", "base", "--json").expect().document["checks"]
    assert {check["role"] for check in checks if check["ok"]} == {"base"}
    say(f"vagrant up: {up.seconds:.0f} s; {len(checks)} checks of the role base passed")


def test_it_has_debians_kernel_with_our_settings_and_no_known_key(up: Run) -> None:
    command = "dpkg-query -W linux-image-$(uname -r); cat /proc/sys/kernel/panic .ssh/authorized_keys"
    package, panic, key = vagrant("ssh", "--command", command).expect().out.splitlines()
    assert package.startswith("linux-image-")
    assert panic == "10"
    assert "insecure" not in key


def test_its_published_port_answers(up: Run) -> None:
    with socket.create_connection(PUBLISHED, timeout=60) as connection, connection.makefile("rb") as answer:
        assert answer.readline().startswith(b"SSH-2.0-OpenSSH")
