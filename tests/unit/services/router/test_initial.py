"""The first configuration replaces that of another provider."""

from __future__ import annotations

import asyncio
import json
from pathlib import Path

import pytest

from services.router import initial, settings
from services.router.haproxy.render import MANAGED


def test_a_file_that_only_root_can_read_is_replaced(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    config, read = tmp_path / "edge.cfg", Path.read_text
    config.write_text("of Bamboo")
    given = {"haproxy_config": str(config), "maps_dir": str(tmp_path / "maps"), "haproxy_binary": "/bin/true"}
    (tmp_path / "router.json").write_text(json.dumps(given | {"marathon_endpoints": ["http://127.0.0.1:1"]}))

    def as_the_router(path: Path, **options: str) -> str:  # tests may run as root
        if path == config:
            raise PermissionError(path)
        return read(path, **options)

    monkeypatch.setattr(Path, "read_text", as_the_router)
    assert asyncio.run(initial.write(settings.load(tmp_path / "router.json")))
    assert read(config).startswith(MANAGED)
