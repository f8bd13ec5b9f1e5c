"""Damage the files of a real docker-registry, and follow the advice."""

import asyncio
import hashlib
import io
import json
import os
import random
import subprocess
import tarfile
import urllib.request
from types import SimpleNamespace

import pytest
from harness.free_ports import free_port, listens
from harness.waiting import eventually
from labs.store_lab import KINDS, StoreLab, damage

from bootstrap.backups import service
from bootstrap.base import engine, paths
from bootstrap.operations.stores.repair import Repair
from services.registry import offers
from services.registry.pushes import Pushes
from utopia_lib.http import asynchronous as http

pytestmark = [pytest.mark.services, pytest.mark.nightly]
IMAGE = "application/vnd.oci.image.manifest.v1+json"
NAMES = BASE, SAVED, NEWER = "base/debian", "shop/saved", "shop/newer"
LAYERS = {name: random.Random(name).randbytes(5000) for name in NAMES}


def described(content):
    return {"mediaType": IMAGE, "digest": f"sha256:{hashlib.sha256(content).hexdigest()}", "size": len(content)}


def manifest(name):
    layers = [described(LAYERS[each]) for each in dict.fromkeys((BASE, name))]
    return json.dumps({"schemaVersion": 2, "mediaType": IMAGE, "config": described(b"{}"), "layers": layers}).encode()


class Images(StoreLab):
    """Each start offers the base image. A push of SAVED stands for the load of a backup."""

    store = "registry"

    def __init__(self, monkeypatch):
        engine.install({"docker-registry": "docker-registry"}, lambda *_: None, why="its files are damaged")
        super().__init__(monkeypatch)
        self.port = free_port()
        monkeypatch.setattr(Repair, "serving", lambda _: frozenset(self.processes))
        monkeypatch.setattr(Repair, "newest_backup", lambda *_: SimpleNamespace(name="last"))
        monkeypatch.setattr(service, "call", lambda *_, **__: self.push(SAVED))

    def launch(self, node, log):
        own = {"REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY": str(self.folder / "n1/docker-registry")}
        own["REGISTRY_HTTP_ADDR"] = f"127.0.0.1:{self.port}"
        words = ["docker-registry", "serve", paths.SALT / "utopia-registry/files/storage.yml"]
        self.processes[node] = subprocess.Popen(words, env=os.environ | own, stderr=log)
        eventually(lambda: listens(self.port), 120, lambda: self.log(node))
        self.push(BASE)
        return self.processes[node]

    def push(self, name):
        files = {offers._path(described(each)["digest"]): each for each in (b"{}", manifest(name), *LAYERS.values())}
        files["index.json"] = json.dumps({"manifests": [described(manifest(name))]}).encode()
        with tarfile.open(self.folder / "image.tar", "w") as archive:
            for path, content in files.items():
                (entry := tarfile.TarInfo(path)).size = len(content)
                archive.addfile(entry, io.BytesIO(content))

        async def put():
            async with http.Client(f"http://127.0.0.1:{self.port}") as client:
                await offers.put(client, name, "latest", str(self.folder / "image.tar"), Pushes(str(self.folder), 0))

        asyncio.run(put())

    def pulls(self, name):
        wanted = {f"blobs/{described(LAYERS[each])['digest']}": LAYERS[each] for each in (BASE, name)}
        try:
            return all(
                self._get(name, path) == own for path, own in {"manifests/latest": manifest(name), **wanted}.items()
            )
        except OSError:
            return False

    def _get(self, name, path):
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/v2/{name}/{path}", headers={"Accept": IMAGE})
        with urllib.request.urlopen(request, timeout=60) as answer:
            return answer.read()

    def harm(self, pattern, kind):
        damage(file := self.files("n1", f"docker-registry/docker/registry/v2/{pattern}")[-1], kind)
        assert any(path.endswith(str(file).partition("/n1/")[2]) for path in self.found("n1"))
        return file


def blob(content):
    return f"blobs/sha256/*/{hashlib.sha256(content).hexdigest()}/data"


@pytest.fixture
def lab(monkeypatch):
    with Images(monkeypatch) as made:
        made.serve()
        made.push(SAVED)
        made.push(NEWER)
        assert not made.found("n1")
        yield made


@pytest.mark.parametrize("kind", KINDS)
def test_what_has_a_source_returns_without_a_question(lab, kind):
    links = ("_manifests/tags/latest/current", "_manifests/revisions/*/*", "_layers/*/*")
    patterns = [*(f"repositories/{NEWER}/{each}/link" for each in links), blob(LAYERS[BASE]), blob(manifest(SAVED))]
    files = [lab.harm(pattern, kind) for pattern in patterns]
    assert not any(map(lab.pulls, NAMES))
    assert not lab.follow(*files)
    assert all(map(lab.pulls, NAMES))


@pytest.mark.parametrize("kind", KINDS)
def test_an_image_without_a_source_is_named_and_can_be_pushed_again(lab, kind):
    file = lab.harm(blob(LAYERS[NEWER]), kind)
    if kind != "missing":  # docker-registry itself takes the file for the layer
        lab.push(NEWER)
        assert not lab.pulls(NEWER)
    losses = lab.follow(file)
    assert [name for name in NAMES if f"{name}:latest" in losses] == [NEWER]
    lab.push(NEWER)
    assert all(map(lab.pulls, NAMES))
