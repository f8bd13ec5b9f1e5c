"""Test the refresh of the base image. The builder packs a file system that has only dpkg's database."""

from __future__ import annotations

import itertools
import runpy
import tarfile

import pytest

from bootstrap.artifacts import base_image, builders
from bootstrap.artifacts.store import Store

BUILD = runpy.run_path(str(builders.BUILDERS[base_image.NAME].script))


@pytest.fixture
def debian(monkeypatch):
    """Return the versions that Debian has today."""
    today, builds = {"openssl": "1"}, itertools.count()

    def build(_name, _sources, folder, _progress):
        system, layer = folder / "system", folder / "layer"
        tarfile.open(system, "w").close()
        BUILD["add"](system, "./var/log/dpkg.log", f"build {next(builds)}".encode())
        BUILD["add"](system, "./var/lib/dpkg/status", f"Package: openssl\nVersion: {today['openssl']}\n".encode())
        BUILD["pack"](folder / BUILD["FILE"], layer, BUILD["compress"](system, layer))
        return folder / BUILD["FILE"]

    monkeypatch.setattr(builders, "build", build)
    return today


def test_only_new_packages_give_a_new_image(tmp_path, debian):
    store, quiet = Store(tmp_path), lambda *_event: None
    old = store.ensure([base_image.NAME], quiet)[base_image.NAME]
    digest = base_image.digest(old.path)
    assert not base_image.refresh(store, quiet)
    debian["openssl"] = "2"
    assert not base_image.refresh(store, quiet, older_than=3600)
    assert store.find(base_image.NAME) == old
    assert base_image.refresh(store, quiet)
    new = store.ensure([base_image.NAME], quiet)[base_image.NAME]
    assert base_image.packages(new.path) == ["Package: openssl", "Version: 2"]
    assert base_image.digest(new.path) != digest
    assert not old.path.exists()
