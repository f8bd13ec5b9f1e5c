"""Store and read manifests."""

from __future__ import annotations

import contextlib
import json
import subprocess
import sys

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from bootstrap.base import paths
from utopia_lib.backups import manifest
from utopia_lib.backups.errors import DamagedError, NewerFormatError
from utopia_lib.backups.manifest import Manifest, Missing, Stream

NAME = "20260131-120000"
STREAM = Stream("data", "a/db", "a" * 64, 10, "b" * 64, NAME, 7, {"host": "agent-1"})
BACKUP = Manifest(NAME, "platform", "prod", "a1", "1.0", 1.5, 2, (STREAM,), (Missing("logs", "", "away"),))
VALUES = st.sampled_from([None, True, 1, 1.5, "", "x", [], [1], [{}], {}, {"a": 1}])


def test_a_manifest_comes_back_also_with_keys_of_later_releases() -> None:
    assert manifest.parse(json.dumps(BACKUP.as_json() | {"later": 1}).encode(), NAME) == BACKUP


def test_a_newer_format_is_refused() -> None:
    with pytest.raises(NewerFormatError, match=f"backup {NAME} has format 2"):
        manifest.parse(b'{"format": 2}', NAME)


@pytest.mark.parametrize("content", [b"", b"[]", b"\xff", b'{"format": 1}', b"[" * 100_000], ids=range(5))
def test_damaged_manifests(content: bytes) -> None:
    with pytest.raises(DamagedError):
        manifest.parse(content, NAME)


@settings(max_examples=100, derandomize=True, deadline=None, database=None)
@given(st.data())
def test_any_wrong_value_is_refused_or_usable(data: st.DataObject) -> None:
    document = BACKUP.as_json()
    part = data.draw(st.sampled_from([document, document["streams"][0], document["missing"][0]]))
    part[data.draw(st.sampled_from(sorted(part)))] = data.draw(VALUES)
    with contextlib.suppress(DamagedError, NewerFormatError):
        found = manifest.from_json(document)
        assert manifest.from_json(found.as_json()) == found


def test_reading_needs_only_the_standard_library() -> None:
    modules = "utopia_lib.backups.catalogue, utopia_lib.backups.lines, utopia_lib.backups.topology"
    done = subprocess.run([sys.executable, "-S", "-c", f"import {modules}"], cwd=paths.CHECKOUT, check=False)
    assert done.returncode == 0
