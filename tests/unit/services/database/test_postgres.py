"""A copy of PostgreSQL that cannot fit is not begun."""

import shutil
from contextlib import nullcontext
from unittest.mock import Mock

import pytest

from services.database import postgres
from services.database.engine import FailedError


@pytest.mark.parametrize(("free", "fits"), [(0, False), (48, False), (49, True)])
def test_a_copy_leaves_space_for_commits(tmp_path, monkeypatch, free, fits):
    live = tmp_path / "15_1"
    not_copied = ("base/5/20", "base/5/20.1", "base/5/20_init", "base/5/t3_30", "base/pgsql_tmp/1", "pg_wal/1")
    for name in ("base/5/10", *not_copied):
        (live / name).parent.mkdir(parents=True, exist_ok=True)
        (live / name).write_bytes(bytes(600_000))
    monkeypatch.setattr(shutil, "disk_usage", lambda _: Mock(free=free << 20))
    monkeypatch.setattr(postgres.Postgres, "_ask", lambda *_: [str(live)])
    monkeypatch.setattr(postgres, "run", run := Mock())
    with nullcontext() if fits else pytest.raises(FailedError, match=f"has {free} MiB"):
        postgres.Postgres("15", 64, "x").copy(tmp_path / "copy")
    assert run.called == fits


@pytest.mark.parametrize("available", [["postgis"], []])
def test_only_a_wrong_image_lets_an_extension_prevent_the_start(tmp_path, monkeypatch, capsys, available):
    def ask(_self, _place, sql, database="postgres"):
        if database == "app":
            raise FailedError("no schema has been selected to create in")
        reached.append(database)
        return available if "pg_available_extensions" in sql else ["app", "queue"]

    reached = []
    monkeypatch.setattr(postgres, "LIVE", tmp_path)
    monkeypatch.setattr(postgres, "run", Mock())
    monkeypatch.setattr(postgres.Postgres, "private", lambda *_: nullcontext(tmp_path))
    monkeypatch.setattr(postgres.Postgres, "_ask", ask)
    with nullcontext() if available else pytest.raises(FailedError, match="lacks the extension postgis"):
        postgres.Postgres("15", 64, "x", further=("queue",), extensions=("postgis",)).server(tmp_path, tmp_path)
    assert ("queue" in reached) == ("postgis to app" in capsys.readouterr().err) == bool(available)
