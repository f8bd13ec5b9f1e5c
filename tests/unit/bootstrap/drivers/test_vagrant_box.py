"""Test how our box is packed and added. Scripts replace Vagrant and qemu-img."""

from __future__ import annotations

import json
import subprocess
import tarfile
from pathlib import Path
from xml.etree import ElementTree

import pytest

from bootstrap.base.errors import MachinesError
from bootstrap.drivers import disk, vagrant_box
from bootstrap.topology import config

VAGRANT = """#!/bin/sh
case $2 in
list) cat "$0.boxes" ;;
add) test ! -e "$0.full" || { echo "No space left on device" >&2; exit 1; }
    cp "$5" "$0.box"; echo "$4 ($(tar -xOf "$5" metadata.json | cut -d'"' -f4), 0)" >>"$0.boxes" ;;
esac
"""
QEMU_IMG = '#!/bin/sh\nshift $(($# - 2)); cp "$1" "$2"\n'


@pytest.fixture
def program(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    for name, text in {"vagrant": VAGRANT, "qemu-img": QEMU_IMG, "vagrant.boxes": "", "disk-1.qcow2": "disk"}.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    key = tmp_path / "insecure_private_key"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", key], check=True)

    def built(*_: object, customize: str) -> Path:
        assert key.with_suffix(".pub").read_text().strip() in customize
        return tmp_path / "disk-1.qcow2"

    monkeypatch.setattr(disk, "ensure", built)
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    monkeypatch.setenv("VAGRANT_HOME", str(tmp_path))
    monkeypatch.setenv("UTOPIA_CACHE_DIR", str(tmp_path / "cache"))
    return tmp_path / "vagrant"


def add(provider: str) -> str:
    return vagrant_box.ensure(config.load("vagrant"), provider, lambda *_: None)


def files(program: Path) -> dict[str, bytes]:
    with tarfile.open(program.with_suffix(".box")) as box:
        return {member.name: box.extractfile(member).read() for member in box}


def test_it_is_added_once_for_each_provider(program: Path) -> None:
    (name,) = {add(provider) for provider in ("libvirt", "virtualbox", "libvirt", "virtualbox")}
    assert program.with_suffix(".boxes").read_text() == f"{name} (libvirt, 0)\n{name} (virtualbox, 0)\n"
    assert name != vagrant_box.name_of(Path("disk-2.qcow2"))


def test_the_box_of_libvirt_has_the_disk_itself(program: Path) -> None:
    add("libvirt")
    found = files(program)
    assert json.loads(found.pop("metadata.json")) == {"provider": "libvirt", "format": "qcow2", "virtual_size": 64}
    assert found == {"box.img": b"disk"}


def test_the_box_of_virtualbox_describes_its_disk(program: Path) -> None:
    add("virtualbox")
    found, ovf = files(program), "{http://schemas.dmtf.org/ovf/envelope/1}"
    description = ElementTree.fromstring(found["box.ovf"])
    assert found[description.find(f".//{ovf}File").get(f"{ovf}href")] == b"disk"
    assert description.find(f".//{ovf}Disk").get(f"{ovf}capacity") == str(64 << 30)


def test_a_failure_is_reported_and_leaves_no_copy_of_the_disk(program: Path) -> None:
    program.with_suffix(".full").touch()
    with pytest.raises(MachinesError, match="vagrant ended with status 1") as failure:
        add("libvirt")
    assert failure.value.cause == "a file system is full"
    assert [path.name for path in (program.parent / "cache" / "box").iterdir()] == ["draft.lock"]
