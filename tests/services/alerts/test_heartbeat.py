"""The heartbeat, with the rendered files, the real Prometheus and Alertmanager, and a monitor on loopback."""

from __future__ import annotations

import asyncio
import json
import queue
import re
import shlex
import subprocess
import threading
import urllib.request
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, HTTPServer
from types import SimpleNamespace

import jinja2
import pytest
import yaml
from harness.free_ports import free_port
from harness.waiting import eventually
from labs import alert_rules
from samples.more_topologies import one_host
from stand_ins.small_console import small_console

from bootstrap.base import engine, paths
from bootstrap.health import alerts
from bootstrap.health.net import Answer
from bootstrap.topology import config, plan
from services.console.platform import alerts as dashboard

KEY = "5b1e-only-the-monitor-knows"
OTHER = {"alert": "Other", "expr": "vector(1)", "labels": {"severity": "warning"}}
OTHER["annotations"] = {"summary": "s", "runbook": "r"}


@contextmanager
def monitor():
    """Yield its URL and its calls. It rejects the heartbeat, so that Alertmanager logs the failure."""
    calls = queue.Queue()

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            self.send_response(404 if KEY in self.path else 200)
            self.end_headers()
            calls.put((self.path, [alert["labels"]["alertname"] for alert in body["alerts"]]))

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}", calls
        finally:
            server.shutdown()


@contextmanager
def running(words, log):
    with log.open("wb") as output, subprocess.Popen(words, stdout=output, stderr=output) as process:
        try:
            yield
        finally:
            process.kill()


def rendered(name, pillar):
    environment = jinja2.Environment(loader=jinja2.FileSystemLoader(paths.SALT), autoescape=False)
    environment.filters["json"] = json.dumps
    template = environment.get_template(f"alertmanager/files/{name}")
    return template.render(pillar=pillar, alertmanager=pillar["settings"]["alertmanager"])


def alertmanager(folder, pillar, address):
    """Return the unit's command with its files in `folder`, and without TLS."""
    (folder / "am.yml").write_text(
        rendered("alertmanager.yml.jinja", pillar).replace('"1m"', '"1s"').replace("50s", "1s")
    )
    line = re.search(r"^ExecStart=(.*)", rendered("alertmanager.service", pillar), re.MULTILINE)[1]
    words = [
        word for word in shlex.split(line.replace("$$", "$")) if not word.startswith(("--web", "--config", "--sto"))
    ]
    return [*words, f"--config.file={folder}/am.yml", f"--storage.path={folder}", f"--web.listen-address={address}"]


def prometheus(folder, pillar, address, receiver):
    rules = [rule for rule in alert_rules.rendered(pillar) if rule["alert"] == "Heartbeat"]
    (folder / "rules.yml").write_text(yaml.safe_dump({"groups": [{"name": "all", "rules": [*rules, OTHER]}]}))
    own = {"global": {"evaluation_interval": "1s"}, "rule_files": ["rules.yml"]}
    own["alerting"] = {"alertmanagers": [{"static_configs": [{"targets": [receiver]}]}]}
    (folder / "p.yml").write_text(yaml.safe_dump(own))
    files = [f"--config.file={folder}/p.yml", f"--storage.tsdb.path={folder}/data", "--rules.alert.resend-delay=1s"]
    return ["prometheus", *files, f"--web.listen-address={address}"]


def shown(address, monkeypatch):
    """Return the names of the alerts in `status` and in the dashboard."""
    with urllib.request.urlopen(f"http://{address}/api/v1/alerts", timeout=30) as answer:
        body = answer.read()
    assert b"Heartbeat" in body

    async def request(*_, **__):
        return SimpleNamespace(status=200, document=json.loads(body))

    monkeypatch.setattr(alerts, "_get", lambda *_: Answer(200, {}, body))
    in_dashboard = asyncio.run(dashboard.alerts(replace(small_console(), metrics=SimpleNamespace(request=request))))
    in_status = alerts._firing(SimpleNamespace(seconds=1))
    return [row.detail.split()[0] for row in in_status], [each["name"] for each in in_dashboard]


@pytest.mark.timeout(180)
def test_only_the_monitor_gets_the_heartbeat_and_it_ends_with_prometheus(tmp_path, monkeypatch):
    programs = {name: name for name in ("prometheus", "prometheus-alertmanager")}
    engine.install(programs, lambda _node, _text: None, why="the heartbeat is tested with the real programs")
    first, second = (f"127.0.0.1:{free_port()}" for _ in range(2))
    log = tmp_path / "alertmanager.log"
    with monitor() as (url, calls), ExitStack() as stack:
        route = {"receiver": "people", "group_wait": "0s", "routes": [{"receiver": "people"}]}
        own = {"route": route, "receivers": [{"name": "people", "webhook_configs": [{"url": f"{url}/people"}]}]}
        made = plan.make(config.load(one_host(tmp_path, settings={"alertmanager": {"heartbeat": True, "config": own}})))
        assert "given-heartbeat-url" in made.secrets["admin-1"]
        pillar = alert_rules.pillar_of(made) | {"secrets": {"given-heartbeat-url": f"{url}/{KEY}?a=1&b=2"}}
        stack.enter_context(running(alertmanager(tmp_path, pillar, first), log))
        with running(prometheus(tmp_path, pillar, second, first), tmp_path / "prometheus.log"):
            seen, beat, other = [], (f"/{KEY}?a=1&b=2", ["Heartbeat"]), ("/people", ["Other"])
            while seen.count(beat) < 3 or other not in seen:
                seen.append(calls.get(timeout=90))
                assert seen[-1] in (beat, other)
            assert shown(second, monkeypatch) == (["Other"], ["Other"])
        eventually(lambda: "404" in log.read_text(), 30, log.read_text)
        assert KEY not in log.read_text()

        def firing():
            with urllib.request.urlopen(f"http://{first}/api/v2/alerts/groups", timeout=30) as answer:
                return any(group["alerts"] for group in json.load(answer))

        eventually(lambda: not firing(), 60, "the heartbeat outlives Prometheus")
