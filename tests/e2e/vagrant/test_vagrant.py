"""Run `vagrant up` alone: the cluster works and survives a reboot. `bootstrap` uses Vagrant, and removes everything.

The topology is vagrant-pair/cluster.yaml, or another one with driver vagrant in UTOPIA_E2E_VAGRANT.
"""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest
from labs.lab import Run, bootstrap, say, wait_for
from labs.vagrant_lab import run_vagrant

from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus
from bootstrap.drivers import vagrant_cli
from bootstrap.topology import config
from bootstrap.topology.model import VAGRANT_PROVIDERS

PAIR = Path(__file__).with_name("vagrant-pair") / "cluster.yaml"
SPEC = os.environ.get("UTOPIA_E2E_VAGRANT", str(PAIR))
NODE = "control-1"
CLUSTER = config.load(SPEC)
pytestmark = [pytest.mark.e2e, pytest.mark.nightly]
vagrant = partial(run_vagrant, SPEC)


def containers(*, running: bool = False) -> set[str]:
    """Return the names of the environment's containers."""
    states = ["--filter=status=running"] if running else ["--all"]
    listed = ["docker", "ps", *states, "--format={{.Names}}", f"--filter=label=utopia.env={CLUSTER.env}"]
    return set(subprocess.run(listed, capture_output=True, text=True, check=True).stdout.split())


def proven() -> bool:
    """Do all checks pass on all nodes?"""
    return bootstrap("verify", "--env", SPEC, "--json").status == ExitStatus.OK


@pytest.fixture(scope="module", autouse=True)
def program() -> None:
    """Install Debian's Vagrant with our own code, so that these tests are never skipped."""
    vagrant_cli.ensure(lambda _node, text: say(text), "libvirt")


@pytest.fixture(scope="module")
def up() -> Iterator[Run]:
    """Run only `vagrant up`. Remove everything at the end."""
    bootstrap("destroy", "--env", SPEC).expect()
    yield vagrant("up")
    bootstrap("destroy", "--env", SPEC).expect()
    assert containers() == set()


@pytest.mark.parametrize("provider", [name for name in VAGRANT_PROVIDERS if name != "docker"])
def test_the_vagrantfile_is_valid_for_other_providers(provider: str, tmp_path: Path) -> None:
    stub = tmp_path / "VBoxManage"  # Vagrant asks VirtualBox for its version before it reads the block
    stub.write_text("#!/bin/sh\necho 7.0.8r156879\n")
    stub.chmod(0o755)
    environment = {
        "UTOPIA_ENV": "vagrant",
        "VAGRANT_DEFAULT_PROVIDER": provider,
        "PATH": f"{tmp_path}:{os.environ['PATH']}",
    }
    vagrant("validate", **environment).expect()
    inputs = bootstrap("vagrant", "--env", "vagrant", "--json", env=environment).expect().document
    inputs |= {"image": None, "box": ""}  # libvirt boots without a box when it is None
    broken = tmp_path / "inputs.json"
    broken.write_text(json.dumps(inputs))
    assert vagrant("validate", UTOPIA_VAGRANT_INPUTS=str(broken), **environment).status != 0, "it is really checked"


def test_another_provider_is_refused_before_anything_is_made() -> None:
    refused = vagrant("up", "--provider=libvirt")
    assert refused.status != 0
    assert "export VAGRANT_DEFAULT_PROVIDER=libvirt" in refused.err


def test_vagrant_up_alone_gives_a_cluster(up: Run) -> None:
    up.expect()
    say(f"vagrant up: {up.seconds:.1f} s")
    assert "checks passed" in up.out
    assert vagrant("ssh", NODE, "--command", "hostname").expect().out.strip() == NODE
    bootstrap("status", "--env", SPEC, "--json").expect()


def test_the_cluster_comes_back_by_itself(up: Run) -> None:
    halted = vagrant("halt").expect()
    assert containers(running=True) == set()
    started = vagrant("up", UTOPIA_CONVERGE="no").expect()
    say(f"vagrant halt {halted.seconds:.1f} s, up {started.seconds:.1f} s")
    wait_for("all checks pass after a cold start, without any help", proven, within=180, every=2)


def test_bootstrap_drives_vagrant(up: Run) -> None:
    bootstrap("destroy", "--env", SPEC, "--node", NODE).expect()
    run = bootstrap("cluster", "--env", SPEC, "--json").expect()
    phases = {phase["name"]: phase for phase in run.document["phases"]}
    assert phases["machines"]["nodes"] == {NODE: 1}
    assert "verify" in phases
    assert vagrant("status", NODE, "--machine-readable").expect().out.count("state,running") == 1


def test_vagrant_up_fails_when_the_cluster_cannot_be_set_up(up: Run) -> None:
    """Another run holds the environment: neither preparing nor converging is possible."""
    from bootstrap.phases.execute import exclusive

    with exclusive(paths.state_dir(CLUSTER.env)):
        refused = vagrant("up")
    assert refused.status != 0
    assert "another run holds this environment" in refused.err
