"""Which services yield when processors are short."""

import re

from bootstrap.base import paths

SLICE = "utopia_background.slice"
UNITS = {path.name: path.read_text() for path in paths.SALT.glob("*/files/*") if path.suffix in (".service", ".slice")}


def weight(name):
    return int((re.findall(r"^CPUWeight=(\d+)$", UNITS[name], re.MULTILINE) or [100])[-1])


def test_logs_yield_to_backups_and_monitoring_and_all_of_them_to_requests():
    found = {name.removesuffix(".service"): weight(name) for name, text in UNITS.items() if f"Slice={SLICE}" in text}
    logs = [found[name] for name in ("elasticsearch", "rsyslog", "fluentd", "fluentd-aggregator")]
    monitoring = [found[name] for name in ("prometheus", "node-exporter", "elasticsearch-exporter", "utopia-exporter")]
    assert max(logs) < found["utopia-backup"] < min(monitoring)
    assert found.keys().isdisjoint(("haproxy", "utopia-router", "utopia-links", "container-names", "mesos-tasks"))
    assert 10 * weight(SLICE) <= weight("haproxy.service")
