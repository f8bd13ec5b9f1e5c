"""The removal of truncated layers, in a store with Docker's layout."""

import gzip
import hashlib
import json
import os
import random

import pytest
from harness import salt_module

program = salt_module.load("docker/files/docker_layers")


def digest(text):
    return f"sha256:{hashlib.sha256(text.encode()).hexdigest()}"


class Store:
    """A layer is named by the letters of its stack: `ab` lies on `a`."""

    def __init__(self, root, *stacks):
        self.root = root
        for folder in ("overlay2/l", "image/overlay2/imagedb/content/sha256", "image/overlay2/layerdb/sha256"):
            (root / folder).mkdir(parents=True)
        for name in sorted({stack[: end + 1] for stack in stacks for end in range(len(stack))}):
            self._add(name)
        for stack in stacks:
            config = json.dumps({"rootfs": {"diff_ids": list(map(digest, stack))}})
            (root / "image/overlay2/imagedb/content/sha256" / stack).write_text(config)

    def chain(self, name):
        return digest(f"{self.chain(name[:-1])} {digest(name[-1])}") if name[:-1] else digest(name)

    def record(self, name):
        return self.root / "image/overlay2/layerdb" / self.chain(name).replace(":", "/")

    def cut(self, name, file="diff/program", size=0):
        os.truncate(self.root / "overlay2" / name / file, size)

    def left(self, pattern):
        return {each.name for each in self.root.glob(pattern)}

    def _add(self, name):
        folder, record = self.root / "overlay2" / name, self.record(name)
        (folder / "diff").mkdir(parents=True)
        for file, content in {"link": name, "lower": "l/x", "diff/program": "x" * 5000, "diff/twice": "x"}.items():
            (folder / file).write_text(content)
        (folder / "diff/empty").touch()
        (self.root / "overlay2/l" / name).symlink_to(f"../{name}/diff")
        record.mkdir()
        (record / "cache-id").write_text(name)
        if name[:-1]:
            (record / "parent").write_text(self.chain(name[:-1]))
        files = [("./program", 5000), ("twice", 9), ("./twice", 1), (".wh.gone", 3)]
        entries = [{"type": 1, "name": file, "size": size} for file, size in files]
        entries += [{"type": 2, "payload": ""}, {"type": 1, "name": "empty"}, {"type": 1, "name_raw": "/w=="}]
        lines = "".join(json.dumps(each, separators=(",", ":")) + "\n" for each in entries)
        (record / "tar-split.json.gz").write_bytes(gzip.compress(lines.encode()))


@pytest.mark.parametrize("seed", range(12))
def test_only_truncated_layers_and_what_builds_on_them_are_removed(tmp_path, seed):
    chance = random.Random(seed)
    stacks = {"".join(chance.choices("ab", k=chance.randint(1, 3))) for _ in range(5)}
    store = Store(tmp_path, *stacks)
    layers = store.left("overlay2/l/*")
    (tmp_path / "image/overlay2/imagedb/content/sha256" / (unfinished := max(stacks))).unlink()
    damaged = tuple(chance.sample(sorted(layers), seed % 3))
    for name in damaged:
        store.cut(name, *chance.choice([("link", 0), ("lower", 0), ("diff/program", 0), ("diff/program", 4096)]))

    program.repair(tmp_path)

    whole = {name for name in layers if not name.startswith(damaged)}
    assert store.left("overlay2/l/*") == store.left("overlay2/*") - {"l"} == whole
    assert store.left("image/overlay2/layerdb/*/*") == {store.record(name).name for name in whole}
    assert store.left("image/overlay2/imagedb/content/sha256/*") == (stacks & whole) - {unfinished}


def test_the_layers_of_a_container_stay(tmp_path, capsys):
    store = Store(tmp_path, "ab")
    mount = tmp_path / "image/overlay2/layerdb/mounts/0123"
    mount.mkdir(parents=True)
    (mount / "parent").write_text(store.chain("ab"))
    store.cut("a")
    before = store.left("**/*")
    program.repair(tmp_path)
    assert store.left("**/*") == before
    assert "docker rm 0123; systemctl restart docker" in capsys.readouterr().out


def test_layers_from_long_before_the_last_pull_are_not_read(tmp_path):
    store = Store(tmp_path, "a", "b")
    os.utime(store.record("a") / "cache-id", (0, 0))
    store.cut("a")
    store.cut("b")
    program.repair(tmp_path)
    assert store.left("overlay2/l/*") == {"a"}


def test_the_data_folder_comes_from_the_settings(tmp_path, monkeypatch):
    monkeypatch.setattr(program, "SETTINGS", tmp_path / "daemon.json")
    program.SETTINGS.write_text(json.dumps({"data-root": str(tmp_path / "data")}))
    assert program.main() == 0  # before Docker's first start
    store = Store(tmp_path / "data", "a")
    store.cut("a")
    assert (program.main(), store.left("overlay2/l/*")) == (0, set())
