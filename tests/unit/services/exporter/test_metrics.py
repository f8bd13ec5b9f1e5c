"""The exporter writes what prometheus_client would."""

from prometheus_client.exposition import generate_latest

from services.exporter.metrics import Metrics


def test_odd_texts_are_escaped() -> None:
    metrics, odd = Metrics(), 'a\\n "b"\nä'
    metrics.gauge("plain", odd, True)
    for app in (odd, ""):
        metrics.counter("things_total", "Things", 1e-9, {"node": "n", "app": app})
    assert metrics.text() == generate_latest(metrics)
