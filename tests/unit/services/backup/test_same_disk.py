"""A destination on the disk of the data is found, also behind partitions, volumes and links."""

import threading
from dataclasses import replace

import pytest

from services.backup import same_disk
from services.backup.settings import Settings

SETTINGS = Settings("one", "0", "/mnt/backup/prod", "", local_folders=("/var/lib/utopia-data", "/srv/other"))
ROOT = ("25 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw", "26 25 8:32 / /srv/other rw - xfs /dev/sdc rw")
DEVICES = {"8:0": "sda", "8:1": "sda/sda1", "8:2": "sda/sda2", "8:16": "sdb", "8:32": "sdc", "254:0": "dm-0"}


@pytest.fixture
def watch(tmp_path, monkeypatch):
    monkeypatch.setattr(same_disk, "SYSTEM", tmp_path)
    monkeypatch.setattr(same_disk, "MOUNTS", tmp_path / "mountinfo")
    monkeypatch.setattr(same_disk, "_WAIT_SECONDS", 30)
    for number, name in DEVICES.items():
        device = tmp_path / "devices" / name
        (device / "slaves").mkdir(parents=True)
        if "/" in name:
            (device / "partition").touch()
        for link in (tmp_path / "dev/block" / number, tmp_path / "class/block" / device.name):
            link.parent.mkdir(parents=True, exist_ok=True)
            link.symlink_to(device)
    (tmp_path / "devices/dm-0/slaves/sda2").symlink_to(tmp_path / "devices/sda/sda2")

    def made(*mounts, **settings):
        same_disk.MOUNTS.write_text("\n".join((*ROOT, *mounts)))
        return same_disk.Watch(replace(SETTINGS, **settings))

    return made


@pytest.mark.parametrize(
    ("mount", "shared"),
    [
        ("8:16 / /mnt/elsewhere rw - ext4 /dev/sdb", ["/var/lib/utopia-data"]),  # the disk is not mounted
        ("8:1 /home/b /mnt/backup rw - ext4 /dev/sda1", ["/var/lib/utopia-data"]),
        ("8:2 / /mnt/backup rw - ext4 /dev/sda2", ["/var/lib/utopia-data"]),
        ("254:0 / /mnt/backup rw - ext4 /dev/mapper/vg-backup", ["/var/lib/utopia-data"]),
        ("0:41 /@b /mnt/backup rw - btrfs /dev/sda2", ["/var/lib/utopia-data"]),
        ("8:32 /b /mnt rw - xfs /dev/sdc", ["/srv/other"]),
        ("8:16 / /mnt/backup rw - ext4 /dev/sdb", []),
        ("0:52 / /mnt/backup/prod rw - nfs4 nas:/srv", []),
    ],
)
def test_the_disks_below_the_mounts_are_compared(watch, mount, shared):
    assert watch(f"30 25 {mount} rw").folders() == shared


def test_links_and_spaces_are_followed(watch, tmp_path):
    (tmp_path / "link").symlink_to("/mnt/my disk/prod")
    assert watch(r"30 25 8:16 / /mnt/my\040disk rw - ext4 /dev/sdb rw", destination=f"{tmp_path}/link").folders() == []


def test_a_bucket_shares_no_disk(watch):
    assert watch(destination="s3:https://s3.example.com/var/lib").folders() == []


def test_the_mounts_of_this_machine_can_be_read(tmp_path):
    assert same_disk._disks(str(tmp_path / "a")) == same_disk._disks(str(tmp_path / "b")) != set()


def test_a_destination_that_hangs_is_unknown_and_costs_one_thread(watch, monkeypatch):
    looks, end = [], threading.Event()
    monkeypatch.setattr(same_disk, "_WAIT_SECONDS", 0.01)
    monkeypatch.setattr(same_disk, "_disks", lambda path: (looks.append(path), end.wait(30), set())[2])
    hanging = watch()
    assert [hanging.folders() for _ in range(3)] == [None] * 3
    assert len(looks) <= 1
    end.set()
