"""Test what is reported if libvirt's daemon does not answer. A script replaces virsh."""

from __future__ import annotations

from pathlib import Path

import pytest

from bootstrap.base import engine
from bootstrap.base.errors import EngineError
from bootstrap.drivers import libvirt


@pytest.mark.parametrize(
    ("uri", "step"), [("qemu:///system", "sudo adduser $USER libvirt"), ("test:///own", "unset LIBVIRT_DEFAULT_URI")]
)
def test_the_error_names_the_next_step(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, uri: str, step: str) -> None:
    (tmp_path / "virsh").write_text('#!/bin/sh\necho "no $2" >&2; exit 1\n')
    (tmp_path / "virsh").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("LIBVIRT_DEFAULT_URI", uri)
    monkeypatch.setattr(engine, "missing_packages", lambda _programs: [])
    monkeypatch.setattr(engine, "privilege", lambda: None)
    with pytest.raises(EngineError) as failure:
        libvirt.ensure(lambda *_: None)
    assert list(failure.value.lines) == [f"no {uri}"]
    assert step in failure.value.next_step
