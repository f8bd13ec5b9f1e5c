"""New data folders on a real engine: they are like Docker's volumes, also for an image without any program."""

from __future__ import annotations

import io
import sys
import tarfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from bootstrap.drivers.docker_cli import docker

sys.path.insert(0, str(Path(__file__).parents[3] / "packaging/mesos/python"))

from utopia_mesos import docker_data
from utopia_mesos.docker_client import DockerClient
from utopia_mesos.task import TaskError

ODD = '/a,readonly "b"'
OWNER = (1234, 5678)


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
    image = docker("import", "--change", "VOLUME /data", "-", stdin=archive.getvalue())
    yield image
    docker("rmi", image)  # fails if a container is left


def prepare(image: str, inside: str, root: Path) -> Path:
    folder = root / "shop/db"
    container = {"docker": {"image": image}, "volumes": [{"host_path": str(folder), "container_path": inside}]}
    docker_data.prepare(container, DockerClient("docker", "/var/run/docker.sock", ""), root)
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
    with pytest.raises(TaskError, match="data folder from /data/first of the image"):
        prepare(bare_image, "/data/first", tmp_path)
    assert list((tmp_path / "shop").iterdir()) == []
