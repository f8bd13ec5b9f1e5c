"""The executor runs a real container, and the host keeps what it wrote, but nothing of the image or the platform."""

import base64
import subprocess
import tarfile
import uuid
from functools import partialmethod

import pytest
from harness.waiting import eventually

from bootstrap.artifacts import store as artifacts
from bootstrap.drivers.docker_cli import docker
from services.agent.executor import envelope
from services.agent.executor.docker import private
from services.agent.executor.docker.client import DockerClient
from services.agent.executor.docker.run import RunSettings
from services.agent.executor.docker.task import DockerTask
from services.agent.kept import requests
from services.agent.kept.store import Store

SOCKET = "/var/run/docker.sock"
DOCKERFILE = """FROM {base}
RUN mkdir -p /app/uploads /volume /files && for f in /app/uploads/logo /app/gone /volume/seed.db /files/seed.db; \\
    do echo image > $f; done
VOLUME /volume
"""
WRITE = """test -s /app/key.db && rm /app/gone && ln -s /etc/passwd /app/link.db && mkdir /app/cache &&
for f in /app/uploads/a.png /volume/a.db /site/a.db /app/cache/a; do echo own > $f; done; exit 3"""


@pytest.fixture(scope="module")
def built(prerequisites, tmp_path_factory):
    base = artifacts.ensure(["task-image"], lambda *_: None)["task-image"]
    docker("load", "--quiet", "--input", str(base.path))
    folder, name = tmp_path_factory.mktemp("image"), f"utopia-test-kept:{uuid.uuid4().hex}"
    (folder / "Dockerfile").write_text(DOCKERFILE.format(base=base.image))
    docker("build", "--quiet", "--force-rm", "--tag", name, str(folder))
    yield name
    docker("rmi", name)


@pytest.fixture
def store(tmp_path, monkeypatch):
    made = Store(tmp_path / "kept")
    monkeypatch.setattr(DockerTask, "_keep_files", partialmethod(DockerTask._keep_files, f"--root={made.root}"))
    return made


@pytest.fixture
def name():
    yield (made := f"utopia-test-kept-{uuid.uuid4().hex}")
    subprocess.run(["docker", "rm", "--force", "--volumes", made], capture_output=True, check=False)


@pytest.mark.parametrize("end", ["with writable files", "above its limit", "just before a rescue"])
def test_what_a_crashed_container_wrote_is_kept(end, built, store, name, tmp_path, monkeypatch):
    app, has_tree = f"shop/{name}", end == "with writable files"
    setup = {"files": {"/app/key.db": base64.b64encode(b"secret").decode()}}
    if has_tree:
        setup["trees"] = {"/site": {"image": built, "owner": "0", "writable": True}}
    sealed = envelope.Opened({"MARATHON_APP_ID": f"/{app}", "PASSWORD": "secret"}, setup=setup)
    monkeypatch.setattr(envelope, "opened", lambda _: sealed)
    monkeypatch.setattr(private, "is_in_memory", lambda _: True)
    monkeypatch.setattr(private, "ROOT", tmp_path / "secrets")
    (sandbox := tmp_path / "sandbox").mkdir()
    info = {
        "task_id": {"value": name},
        "command": {"value": f"mkdir -p /site; {WRITE}"},
        "container": {"type": "DOCKER", "docker": {"image": built, "network": "NONE"}},
    }
    task = DockerTask(info, DockerClient("docker", SOCKET, name, direct=True), RunSettings(name, str(sandbox)), 1)
    assert task.run(lambda _: None).status == 3

    if has_tree:
        eventually(lambda: not list(sandbox.glob(".files-*")), 60, "the copies of `files` stay")
    elif end == "above its limit":
        monkeypatch.setattr(task._docker, "inspect", lambda: None)  # so no one has to read its log
        task.discard()
        eventually(lambda: name not in docker("ps", "--all", "--format={{.Names}}"), 60, "the container stays")
    else:
        assert requests.listed(store, SOCKET, app)["failures"] == []
    (entry,) = store.entries()
    with tarfile.open(store.archive(entry)) as archive:
        kept = {each.name: archive.extractfile(each).read() for each in archive if each.size}
    assert kept == dict.fromkeys(("app/uploads/a.png", "volume/a.db", "site/a.db"), b"own\n")
    assert (entry.app, entry.problem, b"secret" in store.archive(entry).read_bytes()) == (app, "", False)
