"""Reboots and software RAID, in a copy of a machine's files."""

import os

import pytest
from harness.node_programs import imported
from samples.mdstat import ARRAYS, WHOLE

node_pending = imported("node_pending")
BOOTED = {"proc/sys/kernel/osrelease": "6.1.0-9-amd64\n", "proc/uptime": "9000 1", "boot/vmlinuz-6.1.0-9-amd64": ""}


def report(root, files):
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return node_pending.report(root)


@pytest.mark.parametrize(
    ("files", "reasons"),
    [
        ({}, []),
        ({"run/reboot-required": "", "run/reboot-required.pkgs": "dbus\nlibc6\ndbus\n"}, ["dbus", "libc6"]),
        ({"run/utopia-updates.reboot": "runc"}, ["runc"]),
        ({"boot/vmlinuz-6.1.0-10-amd64": ""}, ["linux-image-6.1.0-10-amd64"]),
        ({"boot/vmlinuz-6.1.0-8-amd64": ""}, []),
        ({"boot/vmlinuz-6.1.0-10-amd64": "", "proc/uptime": "0 0"}, []),  # the owner boots the older one
    ],
)
def test_reasons_for_a_reboot(tmp_path, files, reasons):
    assert report(tmp_path, BOOTED | files)["reboot"] == reasons


def test_a_reboot_is_not_due_for_longer_than_the_setup_is_old(tmp_path):
    report(tmp_path, {"run/reboot-required": "", "etc/systemd/system/utopia-pending.timer": ""})
    os.utime(tmp_path / "run/reboot-required", (0, 0))
    assert report(tmp_path, {})["reboot_seconds"] // 86400 == 0


def test_only_degraded_arrays_are_named(tmp_path):
    assert report(tmp_path, {"proc/mdstat": "".join((*WHOLE, *ARRAYS.values(), *WHOLE))})["raid"] == list(ARRAYS)
