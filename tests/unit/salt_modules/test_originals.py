"""Copies of the owner's files."""

import pytest


@pytest.fixture
def copies(load, tmp_path):
    folder, store = tmp_path / "etc", tmp_path / "store"
    folder.mkdir()

    def run(test=False, **files):
        for name, text in files.items():
            (folder / name).write_text(text)
        entry = {"replaced": [f"{folder}/main"], "folder": str(folder)}
        ret = load("_states/originals", test=test).kept(str(store), [entry])
        assert ret["result"] and not ret["changes"]
        assert test or store.stat().st_mode & 0o777 == 0o700
        return {file.name: file.read_text() for file in store.rglob("[!.]*") if file.is_file()}

    return run


def test_each_version_of_the_owner_stays_and_no_secret_of_ours(copies):
    first = {"main": "one", "users": "theirs"}
    assert copies(test=True, **first) == {}
    assert copies() == copies() == first
    assert copies(main="# managed by Salt", users="our secret") == first
    assert copies(main="two") == copies() == first | {"main.1": "two"}


def test_nothing_of_an_older_release_is_copied(copies):
    assert copies(main="# managed by Salt", users="our secret") == {}
