"""What a build leaves on the developer's machine, with a script as the engine."""

from unittest.mock import Mock

import pytest

from utopia.client.machine import docker, images


def test_an_interrupted_build_leaves_no_draft(engine, tmp_path, monkeypatch):
    calls = engine()
    (tmp_path / "Dockerfile").write_text("FROM scratch\n")
    monkeypatch.setattr(docker, "inspect", Mock(side_effect=KeyboardInterrupt))
    with pytest.raises(KeyboardInterrupt):
        images.build(tmp_path)
    *_, build, last = calls.read_text().splitlines()
    assert f"--tag={last.removeprefix('image rm ')} " in build
