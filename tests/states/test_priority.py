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


def test_systemd_waits_for_the_commands_of_a_service_that_yields():
    def limits(awaited, key):
        units = [text for text in UNITS.values() if f"Slice={SLICE}" in text and re.search(awaited, text)]
        return [int((re.findall(rf"\n{key}=(\d+)\n", text) or [90])[-1]) for text in units]

    assert min(limits(r"\n(ExecStartP|Type=notify)", "TimeoutStartSec")) >= 600
    assert min(limits(r"\nExecStop", "TimeoutStopSec")) >= 60
