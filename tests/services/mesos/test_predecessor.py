"""On a real engine, a new `data` folder gets the files of the application's last instance."""

import uuid
from pathlib import Path

import pytest
from harness.waiting import eventually

from bootstrap.artifacts import store as artifacts
from bootstrap.drivers.docker_cli import docker
from services.agent.executor.docker import data
from services.agent.executor.docker.client import DockerClient
from services.agent.executor.task import TaskError

ENGINE = DockerClient("docker", "/var/run/docker.sock", "")
WRITE = """for d in /store /volume /volume/below; do mkdir -p $d; echo $0 > $d/a; ln -s /etc $d/link
chown 70:71 $d $d/a; chmod 640 $d/a; chmod 750 $d; done; rm /store/deleted"""


@pytest.fixture(scope="module")
def image(prerequisites):
    base = artifacts.ensure(["task-image"], lambda *_: None)["task-image"]
    docker("load", "--quiet", "--input", str(base.path))
    seeds = "mkdir /store /unused; touch /store/seed /store/deleted /unused/seed"
    recipe = f"FROM {base.image}\nRUN {seeds}\nVOLUME /volume"
    name = f"utopia-test-predecessor:{uuid.uuid4().hex}"
    docker("build", "--quiet", "--force-rm", "--tag", name, "-", stdin=recipe.encode())
    made = docker("inspect", "--format={{.Id}}", name)
    yield name
    docker("rmi", made)  # fails if a container or a temporary image is left


class Host:
    def __init__(self, image, root):
        self.image, self.root, self.app, self.containers = image, root, f"shop/a{uuid.uuid4().hex}", []

    def run(self, text, *options, task="instance-1", then=""):
        labels = (f"--label=utopia.application={self.app}", f"--label=MESOS_TASK_ID={self.app}.{task}")
        words = ("--pull=never", "--net=none", *labels, *options, self.image, "/bin/sh", "-c", f"{WRITE}; {then}", text)
        self.containers.append(made := docker("run", "--detach", *words))
        return made if then else docker("wait", made)

    def start(self, *paths):
        volume = {"host_path": str(self.root / self.app), "container_path": paths[0]}
        setup = {"folders": list(paths), "original": paths[0]}
        found = data.prepare({"docker": {"image": self.image}, "volumes": [volume]}, ENGINE, self.root, setup)
        return Path(found["volumes"][-1]["host_path"])


@pytest.fixture
def host(image, tmp_path, monkeypatch):
    monkeypatch.setattr(data, "STARTS", tmp_path / "locks")
    yield (made := Host(image, tmp_path / "data"))
    for each in made.containers:
        docker("rm", "--force", "--volumes", each)


@pytest.mark.parametrize("paths", [["/store"], ["/volume"], ["/volume/below"], ["/unused", "/store"]])
def test_the_folder_has_the_files_owners_and_modes_of_the_last_instance(host, tmp_path, paths):
    (secret := tmp_path / "secret").write_text("password")
    host.run("older")
    host.run("last", f"--volume={secret}:/secret:ro")
    host.run("job", task="run-1")
    secret.unlink()  # as the executor does
    folder = host.start(*paths)
    assert ((folder / "a").read_text(), (folder / "link").readlink()) == ("last\n", Path("/etc"))
    found = [(each.st_uid, each.st_gid, each.st_mode & 0o7777) for each in (folder.stat(), (folder / "a").stat())]
    assert found == [(70, 71, 0o750), (70, 71, 0o640)]
    assert ((folder / "seed").exists(), (folder / "deleted").exists()) == (paths[-1] == "/store", False)


def test_a_folder_that_was_data_before_comes_from_the_image(host, tmp_path):
    host.run("removed", f"--volume={tmp_path}/former:/store")
    assert {each.name for each in host.start("/store").iterdir()} == {"seed", "deleted"}


def test_no_folder_is_created_beside_an_instance_that_has_files_there(host):
    running = host.run("live", then="echo ready; exec sleep 600")
    eventually(lambda: "ready" in docker("logs", running), 60, "the container has not written its files")
    with pytest.raises(TaskError, match="an instance still runs"):
        host.start("/store")
    assert not (host.root / host.app).exists()
    assert (host.start("/unused") / "seed").exists()


def test_after_a_failed_copy_nothing_starts_without_the_files(host):
    host.run("last")
    with pytest.raises(TaskError, match=r"symbolic link.*utopia data rescue"):
        host.start("/volume/link")
    docker("rm", "--volumes", host.containers.pop())
    with pytest.raises(TaskError, match="an earlier copy"):
        host.start("/volume")
    assert not (host.root / host.app).exists()
    host.run("after the rollback")
    assert (host.start("/volume") / "a").read_text() == "after the rollback\n"
