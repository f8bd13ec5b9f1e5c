"""A user without KVM learns of it before anything is built."""

import json

import pytest
from labs.lab import changed_copy

from bootstrap import cli
from bootstrap.drivers import emulation, vagrant
from bootstrap.topology import config

WHY = "there is no /dev/kvm"


@pytest.fixture(autouse=True)
def no_kvm(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    monkeypatch.setenv("VAGRANT_DOTFILE_PATH", str(tmp_path / "dot-vagrant"))
    monkeypatch.setenv("VAGRANT_DEFAULT_PROVIDER", "libvirt")
    monkeypatch.setattr(emulation, "why_emulated", lambda: WHY)


def test_each_driver_names_its_way_to_containers(tmp_path):
    qemu = changed_copy(tmp_path, "vagrant", lambda file: file.update(driver={"name": "qemu"}))
    for env, way in (("vagrant", "export VAGRANT_DEFAULT_PROVIDER=docker"), (qemu, "set driver.name to docker")):
        text = emulation.warning(config.load(env))
        assert text.startswith(f"the machines are emulated, because {WHY}. ")
        assert f"Containers need minutes: {way} " in text


@pytest.mark.parametrize(
    ("env", "provider", "why"),
    [("vagrant", "libvirt", ""), ("vagrant", "docker", WHY), ("vagrant", "virtualbox", WHY), ("local", "libvirt", WHY)],
)
def test_other_machines_get_no_warning(monkeypatch, env, provider, why):
    monkeypatch.setenv("VAGRANT_DEFAULT_PROVIDER", provider)
    monkeypatch.setattr(emulation, "why_emulated", lambda: why)
    assert emulation.warning(config.load(env)) == ""


def test_vagrant_up_warns_first_and_its_data_stays_readable(monkeypatch, capsys):
    def prepare(driver, _progress):
        assert capsys.readouterr().err.startswith("warning: the machines are emulated")
        return vagrant.inputs(driver.cluster)

    monkeypatch.setattr(vagrant.VagrantVirtualMachines, "prepare", prepare)
    assert cli.main(["vagrant", "--env", "vagrant", "--json", "--prepare"]) == 0
    assert json.loads(capsys.readouterr().out)["provider"] == "libvirt"
