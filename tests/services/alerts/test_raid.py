"""The alert about software RAID, with the metrics of Debian's node exporter."""

import subprocess
import urllib.request

from harness.free_ports import free_port
from harness.waiting import eventually
from labs import alert_rules
from samples.mdstat import ARRAYS, WHOLE

from bootstrap.base import engine
from bootstrap.topology import config, plan

PROGRAM = "prometheus-node-exporter"


def series(address):
    try:
        with urllib.request.urlopen(f"http://{address}/metrics", timeout=30) as answer:
            lines = answer.read().decode().splitlines()
    except OSError:
        return {}
    return dict(f"{line}x20".split() for line in lines if line.startswith("node_md_"))


def test_only_a_missing_or_failed_disk_raises_it(tmp_path):
    engine.install({PROGRAM: PROGRAM}, lambda *_: None, why="an alert is tested with its metrics")
    rules = alert_rules.rendered(alert_rules.pillar_of(plan.make(config.load("small"))))
    rules = [rule for rule in rules if rule["alert"] == "RaidDegraded"]
    address, raised = f"127.0.0.1:{free_port()}", []
    options = ["--collector.disable-defaults", "--collector.mdadm", f"--path.procfs={tmp_path}"]
    with subprocess.Popen([PROGRAM, *options, f"--web.listen-address={address}"]) as exporter:
        try:
            for name, text in (*enumerate(WHOLE), *ARRAYS.items()):
                (tmp_path / "mdstat").write_text(text)
                eventually(lambda: series(address), 60, f"no metrics of {name}")
                raised += [name] * len(alert_rules.started(rules, series(address), step=60, every=60, until=600))
        finally:
            exporter.kill()
    assert raised == ["md0 has 1 of 2 disks", "md0 has 2 of 3 disks", "md0 has a failed disk"]
