"""Phase smoke: where the sample application is served it changes nothing."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest

from bootstrap.phases import smoke
from bootstrap.topology import config


class Proof:
    def __init__(self, holds: bool, drains=None) -> None:
        self._holds = holds
        self.marathon = SimpleNamespace(ask=lambda *_: drains)

    def holds(self) -> bool:
        return self._holds

    def show(self, _progress: object) -> str:
        return "shown"


@pytest.mark.parametrize(
    ("holds", "notes", "changes"),
    [(True, ["answers"], {}), (False, ["shown", "answers"], {"control-1": 1})],
)
def test_what_is_shown_is_a_change(
    monkeypatch: pytest.MonkeyPatch, holds: bool, notes: list[str], changes: dict[str, int]
) -> None:
    monkeypatch.setattr(smoke, "proof_of", lambda _context: Proof(holds))
    monkeypatch.setattr(smoke.sample, "url", lambda _cluster: "http://hello.localhost")
    context: Any = SimpleNamespace(cluster=config.load("local"), absent=(), progress=lambda *_: None)
    result = smoke.run(context, SimpleNamespace(name="smoke", nodes=["control-1"]))  # type: ignore[arg-type]
    assert [next(word for word in ("shown", "answers") if word in note) for note in result.notes] == notes
    assert result.changes == changes


@pytest.mark.parametrize("free", [0, 1])
def test_it_does_not_wait_for_agents_that_are_all_drained(monkeypatch, free):
    cluster = config.load("local")
    drains = {"drains": [{"host": node.name} for node in cluster.with_role("mesos-agent")[free:]]}
    monkeypatch.setattr(smoke, "proof_of", lambda _context: Proof(False, drains))
    result = smoke.run(SimpleNamespace(cluster=cluster, absent=()), SimpleNamespace(nodes=["edge-1"]))
    assert ("shown" in result.notes, "node resume" in "".join(result.warnings)) == (bool(free), not free)
