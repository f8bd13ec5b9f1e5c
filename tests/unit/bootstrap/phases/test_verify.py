"""Test phase verify: it reports how many checks passed, and how long the last canary took."""

from __future__ import annotations

import time
from types import SimpleNamespace
from typing import Any

import pytest

from bootstrap.contracts import verification
from bootstrap.health import log_probe
from bootstrap.phases import Options, Work, verify


def notes(monkeypatch: pytest.MonkeyPatch, with_logs: bool) -> tuple[str, ...]:
    verdict = SimpleNamespace(passed=313, ok=True, error=lambda: None, warnings=())
    cluster = SimpleNamespace(env="lab", with_role=lambda role: ["node"] if with_logs and role == "logs" else [])
    monkeypatch.setattr(verification, "verify", lambda _cluster, _tell, **_which: verdict)
    monkeypatch.setattr(verify, "_risks", lambda _cluster: [])
    context: Any = SimpleNamespace(
        cluster=cluster, options=Options(), work=Work(), dead={}, progress_of=lambda _phase: None
    )
    return verify.run(context, SimpleNamespace(name="verify")).notes  # type: ignore[arg-type]


@pytest.mark.parametrize(
    ("with_logs", "kept", "expected"),
    [
        (True, 0.42, ("313 checks passed", "the canary's line of 3 s ago was found after 0.4 s")),
        (True, None, ("313 checks passed",)),
        (False, 0.42, ("313 checks passed",)),
    ],
)
def test_notes(monkeypatch: pytest.MonkeyPatch, with_logs: bool, kept: float | None, expected: tuple[str, ...]) -> None:
    monkeypatch.setattr(log_probe, "kept", lambda _env: None if kept is None else (time.time() - 3, kept))
    assert notes(monkeypatch, with_logs) == expected
