"""Let the gate look again sooner."""

import pytest

from services.scheduler.recovery import gate


@pytest.fixture(autouse=True)
def quick_gate(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(gate, "LOOK_AGAIN", 0.01)
