"""New data folders on a real engine: they are like Docker's volumes, also for an image without any program."""

from __future__ import annotations

import io
import shutil
import tarfile
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest

from bootstrap.drivers.docker_cli import docker
from services.agent.data import loss
from services.agent.data.folders import Folder
from services.agent.executor.docker import data as docker_data
from services.agent.executor.docker import files
from services.agent.executor.docker.client import DockerClient
from services.agent.executor.docker.private import Access
from services.agent.executor.docker.run import RunSettings
from services.agent.executor.docker.task import DockerTask
from services.agent.executor.task import TaskError
from services.scheduler.placement.containers import labels

ODD = '/a,readonly "b"'
OWNER = (1234, 5678)
ENGINE = DockerClient("docker", "/var/run/docker.sock", "")


@pytest.fixture(scope="module")
def bare_image(prerequisites: None) -> Iterator[str]:
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        for name, kind, mode in (
            ("data", tarfile.DIRTYPE, 0o700),
            ("data/first", tarfile.REGTYPE, 0o640),
            (ODD[1:], tarfile.DIRTYPE, 0o2770),
        ):
            member = tarfile.TarInfo(name)
            member.type, member.mode, (member.uid, member.gid) = kind, mode, OWNER
            tar.addfile(member)
        member, line = tarfile.TarInfo("etc/passwd"), b"app:x:70:71::/home/app:\n"
        member.size = len(line)
        tar.addfile(member, io.BytesIO(line))
    image = docker("import", "--change", "VOLUME /data", "-", stdin=archive.getvalue())
    yield image
    docker("rmi", image)  # fails if a container is left


def prepare(image: str, inside: str, root: Path) -> Path:
    folder = root / "shop/db"
    container = {"docker": {"image": image}, "volumes": [{"host_path": str(folder), "container_path": inside}]}
    docker_data.prepare(container, ENGINE, root)
    return folder


@pytest.mark.parametrize(
    ("inside", "expected"),
    [
        ("/data", {"db": (*OWNER, 0o700), "first": (*OWNER, 0o640)}),
        (ODD, {"db": (*OWNER, 0o2770)}),
        ("/missing", {"db": (0, 0, 0o755)}),
    ],
)
def test_owner_mode_and_content(bare_image: str, tmp_path: Path, inside: str, expected: object) -> None:
    found = {path.name: path.stat() for path in prepare(bare_image, inside, tmp_path).parent.rglob("*")}
    assert {name: (each.st_uid, each.st_gid, each.st_mode & 0o7777) for name, each in found.items()} == expected


def test_a_file_cannot_become_a_folder(bare_image: str, tmp_path: Path) -> None:
    with pytest.raises(TaskError, match="data folder /data/first: "):
        prepare(bare_image, "/data/first", tmp_path)
    assert list((tmp_path / "shop").iterdir()) == []


def as_app(image, root):
    docker = {"image": image, "parameters": [{"key": "user", "value": "app"}]}
    return {"docker": docker, "volumes": [{"host_path": str(root / "shop/db"), "container_path": "/data"}]}


def test_from_one_folder_to_several_and_back(bare_image, tmp_path, monkeypatch):
    monkeypatch.setattr(docker_data, "STARTS", tmp_path / "locks")
    container = as_app(bare_image, tmp_path)

    def start(*paths):
        with docker_data.turn(container, tmp_path):
            found = docker_data.prepare(container, ENGINE, tmp_path, {"folders": paths, "original": "/data"})
        return {each["container_path"]: Path(each["host_path"]) for each in found["volumes"]}

    inode = start()["/data"].stat().st_ino  # which a running container has
    both = start("/more", "/data")
    assert both["/data"].stat().st_ino == inode
    assert [each.stat().st_uid for each in (both["/more"], both["/data"] / "first")] == [70, 70]
    (tmp_path / "shop/db").rename(tmp_path / "shop/db@dividing")  # as after a crash between the two renames
    assert start() | start("/more") == both
    assert both["/data"].stat().st_ino == inode
    both["/more"].rmdir()
    both["/more"].symlink_to(tmp_path)
    with pytest.raises(TaskError, match="folder was lost"):
        start("/more")


def test_files_and_their_missing_parents_get_the_owner(bare_image, tmp_path):
    (data := tmp_path / "shop/db").mkdir(parents=True)
    (data / "link").symlink_to(tmp_path)

    def place(owners):
        setup = {"access": {path: {"owner": owner, "mode": "0600"} for path, owner in owners.items()}}
        return files.place(as_app(bare_image, tmp_path), ENGINE, RunSettings("", str(tmp_path)), setup, tmp_path)

    placed = place({"/home/.ssh/key": "", "/etc/key": "5:6", "/data/tls/key": "app", "/data/link/out/key": ""})
    assert (placed.access["/home/.ssh/key"], placed.access["/etc/key"]) == (Access(70, 71, 0o600), Access(5, 6, 0o600))
    [home] = placed.volumes
    assert home["container_path"] == "/home"
    assert [each.stat().st_uid for each in (Path(home["host_path"], ".ssh"), data / "tls")] == [70, 70]
    assert not (tmp_path / "out").exists()
    with pytest.raises(TaskError, match="/etc/passwd of the image has no other"):
        place({"/key": "other"})


def test_the_task_of_an_emptied_database_fails_until_the_loss_is_accepted(bare_image, tmp_path, monkeypatch):
    folder = Folder(tmp_path / "data", "shop/db")
    monkeypatch.setattr(docker_data, "STARTS", tmp_path / "locks")
    for name in ("announce", "turn", "prepare"):
        monkeypatch.setattr(docker_data, name, partial(getattr(docker_data, name), root=folder.root))
    volume = {"host_path": str(folder.path), "container_path": "/data", "mode": "RW"}
    info = {
        "task_id": {"value": "t"},
        "command": {"shell": False},
        "labels": labels({"utopia-database": "postgres:15"}),
        "container": {"type": "DOCKER", "docker": {"image": bare_image}, "volumes": [volume]},
    }
    create = partial(DockerTask, info, ENGINE, RunSettings("unused", str(tmp_path), "/sandbox"), 1)
    (folder.path / "15_20260101-000000/base").mkdir(parents=True)
    (folder.path / "15_20260101-000000/PG_VERSION").touch()
    create()._turn.close()
    shutil.rmtree(folder.path / "15_20260101-000000")
    with pytest.raises(TaskError, match="stays down"):
        create()
    assert loss.accept(folder)
    create()._turn.close()
    assert folder.path.stat().st_uid == OWNER[0]
