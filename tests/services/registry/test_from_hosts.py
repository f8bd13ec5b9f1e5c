"""A live image that no backup has travels from an agent into a real registry. `docker` is a script with one image."""

from __future__ import annotations

import asyncio
import gzip
import io
import json
import os
import shlex
import subprocess
import sys
import tarfile
from types import SimpleNamespace

import pytest
from registry_lab import AGENT, IMAGE, ROOT, digest
from samples.three_hosts import three_hosts

from bootstrap.base.errors import UnreachableError
from bootstrap.base.process import Result
from bootstrap.health import View, images
from bootstrap.operations.restore import from_hosts
from bootstrap.topology import config
from bootstrap.topology import registry as names
from services.registry import stock

pytestmark = pytest.mark.services
CONFIG, PLAIN, PACKED = b'{"os": "linux"}', os.urandom(300_000), gzip.compress(b"of the containerd store")
DOCKER = '[ "$NODE" != admin-1 ] && [ "${@: -1}" = %s ] && { [ "$1" != save ] || cat %s; }'


def write_saved(path):
    """Write an archive like that of Docker 20.10, which links a repeated layer, and has the list last."""
    listed = [{"Config": "c.json", "RepoTags": None, "Layers": ["a/layer.tar", "b/layer.tar", "blobs/packed"]}]
    files = {"a/layer.tar": PLAIN, "blobs/packed": PACKED, "c.json": CONFIG}
    with tarfile.open(path, "w") as archive:
        link = tarfile.TarInfo("b/layer.tar")
        link.type, link.linkname = tarfile.SYMTYPE, "../a/layer.tar"
        archive.addfile(link)
        for name, content in (files | {"manifest.json": json.dumps(listed).encode()}).items():
            (entry := tarfile.TarInfo(name)).size = len(content)
            archive.addfile(entry, io.BytesIO(content))


class Nodes:
    """admin-1 is new, control-1 is away, and control-2 has the image."""

    def __init__(self, folder):
        self.folder = folder

    def run(self, node, command, *, stdin, on_line=None, **_):
        variables = {**os.environ, "NODE": node, "PATH": f"{self.folder}:{os.environ['PATH']}"}
        given = b"" if isinstance(stdin, str) else stdin.read()
        done = subprocess.run(
            ["sh", "-c", command], input=given, capture_output=True, env=variables, cwd=ROOT, check=False
        )
        for line in done.stdout.decode().splitlines() if on_line else ():
            on_line(line)
        return Result(node, done.returncode, "", done.stderr.decode())

    def run_all(self, command, nodes, **options):
        away = {"control-1": UnreachableError("no SSH")}
        return {node: away.get(node) or self.run(node, command, **options) for node in nodes}


@pytest.mark.parametrize("is_cut", [False, True])
def test_the_restore_and_status_name_the_step_that_helps(make_registry, tmp_path, monkeypatch, is_cut):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    registry, cluster, said = make_registry().start(), config.load(three_hosts(tmp_path)), []
    web, gone = (f"{names.of(cluster)['pull']}/shop/{name}@{digest(name.encode())}" for name in ("web", "gone"))
    apps = [
        {"id": f"/shop/{name}", "container": {"docker": {"image": image}}, "tasksRunning": 1}
        for name, image in (("web", web), ("gone", gone))
    ]
    write_saved(saved := tmp_path / "saved")
    if is_cut:
        os.truncate(saved, 100_000)
    (tmp_path / "docker").write_text("#!/bin/bash\n" + DOCKER % (web, saved))
    (tmp_path / "docker").chmod(0o755)
    store = [sys.executable, "-m", "services.registry", "--config", str(registry.folder / "config.json"), "--store"]
    monkeypatch.setattr(from_hosts, "_STORE", shlex.join(store))
    monkeypatch.setattr(images.sites, "check_of", lambda _role: lambda _view: [])
    monkeypatch.setattr(images.marathon, "applications", lambda _view: apps)
    monkeypatch.setattr(images, "_lacking", lambda _view, _node, each: set(stock.lacking(str(registry.folder), each)))

    def status():
        return [row.next_step for row in images.problems(View(cluster), cluster.with_role("registry"))]

    assert [step.startswith("bootstrap restore --part images") for step in status()] == [True]
    context = SimpleNamespace(cluster=cluster, hosts=Nodes(tmp_path), progress=lambda _, text, **__: said.append(text))
    lines, tag = from_hosts.complete(context), f"saved-{digest(b'web')[7:19]}"
    if is_cut:
        assert (status(), stock.has(str(registry.folder), "shop/web", tag)) == (["utopia deploy"], False)
        assert "cannot store shop/web" in said[-1]
        return
    assert status() == ["utopia deploy", f"utopia deploy --tag {tag}"]
    assert lines[1].endswith(f"release of shop/web: utopia deploy --tag {tag}")

    async def pull():
        async with registry.client(*AGENT) as client:
            async with client.get(f"/v2/shop/web/manifests/{tag}", headers={"Accept": IMAGE}) as answer:
                manifest = json.loads(await answer.read())
            for blob in (manifest["config"], *manifest["layers"]):
                async with client.get(f"/v2/shop/web/blobs/{blob['digest']}") as answer:
                    yield blob["mediaType"].rpartition(".")[2], await answer.read()

    async def pulled():
        return [each async for each in pull()]

    assert asyncio.run(pulled()) == [("v1+json", CONFIG), ("tar", PLAIN), ("tar", PLAIN), ("tar+gzip", PACKED)]
    assert stock.has(str(registry.folder), "shop/web", tag)
