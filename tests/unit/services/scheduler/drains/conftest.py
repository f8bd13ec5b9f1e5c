import pytest
from unit.services.scheduler.deployments.small_world import settle_fast


@pytest.fixture(autouse=True)
def fast(monkeypatch: pytest.MonkeyPatch) -> None:
    settle_fast(monkeypatch)
    monkeypatch.setattr("services.scheduler.drains.mover.LOOK_AGAIN", 0.01)
    monkeypatch.setattr("services.scheduler.drains.mover.SHARE", 0)
    monkeypatch.setattr("services.scheduler.drains.report.OFFER_SECONDS", 0.1)
    monkeypatch.setattr("services.scheduler.mesos.agents.FRESH_SECONDS", 0.0)
    monkeypatch.setattr("services.scheduler.deployments.actions._PROOF_SECONDS", 0.05)
