"""Two alerts nodes on loopback: the rendered files, the real Prometheus, Alertmanager and exporter, and a webhook."""

from __future__ import annotations

import asyncio
import json
import re
import shlex
import socket
import ssl
import subprocess
import sys
import threading
import time
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from ipaddress import IPv4Address

import jinja2
import pytest
import yaml
from harness.free_ports import free_port
from harness.limits import stretched
from harness.waiting import eventually
from labs import alert_rules
from labs.lab import say
from samples.three_hosts import three_hosts
from stand_ins.small_console import small_console

from bootstrap.base import engine, paths
from bootstrap.contracts import test_alerts as contract
from bootstrap.health import View, alerts, net
from bootstrap.state.certificates import Authority
from bootstrap.topology import config, plan
from services.console.platform import alerts as dashboard
from services.console.platform.service import Service

SERVERS, LOGIN = ("admin-1", "control-1"), net.Login("operator", "unchecked")
TEXTS = {"labels": {"severity": "warning"}, "annotations": {"summary": "s", "runbook": "r"}}
OTHER = {"alert": "Other", "expr": "vector(1)", **TEXTS}


@contextmanager
def webhook():
    """Yield its URL, and the time and the alert of each call."""
    calls = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            calls.extend((time.monotonic(), alert) for alert in body["alerts"])
            self.send_response_only(200)
            self.end_headers()

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}", calls
        finally:
            server.shutdown()


class Server:
    """One node. Its files are those of the states, below `folder`, but its programs ask for no login."""

    def __init__(self, made, node, folder, url):
        self.made, self.node, self.folder, self.processes = made, node, folder, []
        self.ca = paths.state_dir(made.env) / "ca/ca.crt"
        self.pillar = {**made.pillar, **made.node_pillar[node.name], "secrets": {"given-heartbeat-url": url}}
        folder.mkdir()
        certificate, key = Authority(made.env).issue(node.name, [node.name], [str(node.address)])
        rules = [each for each in alert_rules.rendered(self.pillar) if each["alert"] in ("Heartbeat", "NodeDown")]
        tls = {"certificate": f"{folder}/node.crt", "key": f"{folder}/node.key"}
        exporter = {"bind": f"{node.address}:{made.cluster.port('monitoring', 'exporter')}", **tls}
        exporter |= {"login_file": f"{folder}/login", "hosts": f"{folder}/hosts.json"}
        files = {
            **{"node.crt": certificate.decode(), "node.key": key.decode(), "login": "prometheus:unchecked"},
            **{"operator-password": "unchecked", "scrape-password": "unchecked", "exporter": json.dumps(exporter)},
            "web.yml": json.dumps({"tls_server_config": {"cert_file": tls["certificate"], "key_file": tls["key"]}}),
            "hosts.json": json.dumps(self.pillar["alerts"]["hosts"]),
            "rules.yml": yaml.safe_dump({"groups": [{"name": "all", "rules": [*rules, OTHER]}]}),
            "prometheus.yml": self._rendered("prometheus/files/prometheus.yml.jinja"),
            "alertmanager.yml": self._rendered("alertmanager/files/alertmanager.yml.jinja"),
            "gossip.yml": self._rendered("alertmanager/files/gossip.yml"),
        }
        for name, text in files.items():
            (folder / name).write_text(text)

    def start(self, stack, program):
        if program == "exporter":
            words = [sys.executable, "-m", "services.exporter", f"--config={self.folder}/exporter"]
        else:
            unit = self._rendered(f"{program}/files/{program}.service")
            words = shlex.split(re.search(r"^ExecStart=(.*)", unit, re.MULTILINE)[1].replace("$$", "$"))
        log = stack.enter_context((self.folder / f"{program}.log").open("wb"))
        process = stack.enter_context(subprocess.Popen(words, stdout=log, stderr=log, cwd=paths.CHECKOUT))
        stack.callback(process.kill)
        self.processes.append(process)

    def die(self, stack):
        """Kill the programs, and drop all packets to their ports, as Linux does if a queue is full."""
        for process in self.processes:
            process.kill()
            process.wait()
        roles = self.made.cluster.roles
        for port in (*roles["alerts"].ports, *roles["monitoring"].ports):
            target = str(self.node.address), port.number
            stack.enter_context(socket.create_server(target, backlog=0))
            with suppress(TimeoutError):  # another caller has filled it
                stack.enter_context(socket.create_connection(target, 1))

    def ask(self, service, path, body=None):
        where = str(self.node.address), self.made.cluster.port("alerts", service)
        return net.send("POST" if body else "GET", *where, path, body=body, ca=self.ca, seconds=30)

    def peers(self):
        with suppress(net.UnansweredError):
            return len(self.ask("alertmanager", "/api/v2/status").json()["cluster"]["peers"])
        return 0

    def log(self):
        return "".join(file.read_text()[-2000:] for file in self.folder.glob("*.log"))

    def _rendered(self, name):
        environment = jinja2.Environment(loader=jinja2.FileSystemLoader(paths.SALT), autoescape=False)
        environment.filters["json"] = json.dumps
        text = environment.get_template(name).render(pillar=self.pillar, **self.pillar["settings"])
        text = text.replace("/etc/utopia/ca.crt", str(self.ca))
        return re.sub(r"/(etc|var/lib)/(prometheus|alertmanager)", str(self.folder), text)


def on_loopback(cluster):
    nodes = tuple(replace(node, address=IPv4Address("127.73.0.1") + n) for n, node in enumerate(cluster.nodes))
    roles = {
        name: replace(role, ports=tuple(replace(port, number=free_port()) for port in role.ports))
        for name, role in cluster.roles.items()
        if name in ("alerts", "monitoring")
    }
    return replace(cluster, nodes=nodes, roles={**cluster.roles, **roles})


def in_dashboard(cluster, ca):
    urls = [f"https://{node.address}:{cluster.port('alerts', 'prometheus')}" for node in cluster.with_role("alerts")]

    async def read():
        service = Service("Prometheus", urls, ca=str(ca))
        try:
            return sorted(each["name"] for each in await dashboard.alerts(replace(small_console(), metrics=service)))
        finally:
            await service.close()

    return asyncio.run(read())


def refuses_a_caller_without_a_certificate(server):
    target = str(server.node.address), server.made.cluster.port("alerts", "gossip")
    context = ssl.create_default_context(cafile=server.ca)
    with (
        socket.create_connection(target, 30) as plain,
        pytest.raises(ssl.SSLError, match=r"BAD_CERTIFICATE|CERTIFICATE_REQUIRED"),
        context.wrap_socket(plain, server_hostname=target[0]) as connection,
    ):
        connection.recv(1)


@pytest.mark.nightly
@pytest.mark.timeout(600)
@pytest.mark.parametrize("lost", SERVERS)
def test_each_alert_arrives_once_also_the_loss_of_one_of_them(tmp_path, monkeypatch, lost):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    programs = {name: name for name in ("prometheus", "prometheus-alertmanager")}
    engine.install(programs, lambda _node, _text: None, why="alerts are tested with the real programs")
    with webhook() as (url, calls), ExitStack() as stack:
        own = {"route": {"receiver": "people"}, "receivers": [{"name": "people", "webhook_configs": [{"url": url}]}]}
        cluster = on_loopback(config.load(three_hosts(tmp_path, alertmanager={"heartbeat": True, "config": own})))
        made = plan.make(cluster)
        servers = [Server(made, node, tmp_path / node.name, url) for node in cluster.with_role("alerts")]
        dead, other = sorted(servers, key=lambda server: server.node.name != lost)
        view = View(cluster, seconds=stretched(5), logins={alerts.SECRET: LOGIN})

        def times(name):
            return [at for at, alert in calls if alert["labels"]["alertname"] == name]

        def in_status():
            return sorted((row.node, row.state, row.detail.split()[0]) for row in alerts.check(view))

        for program in ("exporter", "alertmanager"):
            for server in servers:
                server.start(stack, program)
        eventually(lambda: dead.peers() == other.peers() == 2, 90, other.log)
        refuses_a_caller_without_a_certificate(other)
        contract_of = lambda server, living: contract.test_alertmanager(server.ask, living, made)  # noqa: E731
        for server in servers:
            server.start(stack, "prometheus")
        eventually(lambda: len(times("Heartbeat")) == 2, 180, other.log)
        first, second = times("Heartbeat")
        assert (len(times("Other")), second - first > 45) == (1, True)
        assert in_status() == [("", "firing", "Other"), *((name, "ok", "collects") for name in SERVERS)]
        contract_of(other, cluster)
        silence = {
            "matchers": [{"name": "alertname", "value": "X", "isRegex": False}],
            "createdBy": "a",
            "comment": "b",
        }
        silence |= {"startsAt": "2020-01-01T00:00:00Z", "endsAt": "2100-01-01T00:00:00Z"}
        assert dead.ask("alertmanager", "/api/v2/silences", silence).status == 200
        eventually(lambda: other.ask("alertmanager", "/api/v2/silences").json(), 90, "the silence stays on one node")

        dead.die(stack)
        loss = time.monotonic()
        eventually(lambda: times("NodeDown") and times("Heartbeat")[-1] > loss, 180, other.log)
        say(f"NodeDown arrived {times('NodeDown')[0] - loss:.0f} s after the loss")
        [alert] = (alert for _, alert in calls if alert["labels"]["alertname"] == "NodeDown")
        assert alert["annotations"]["summary"].startswith(f"{lost} is dead, hangs or is cut off")
        assert len(times("Other")) == 1
        failed = [(lost, "failed", name) for name in ("alertmanager", "prometheus")]
        firing = [("", "firing", "Other"), (lost, "firing", "NodeDown")]
        assert in_status() == sorted([*failed, *firing, (other.node.name, "ok", "collects")])
        assert alerts.query(view, 'up{job="utopia"}', seconds=30)[lost] == 0
        assert in_dashboard(cluster, other.ca) == ["NodeDown", "Other"]
        contract_of(other, replace(cluster, nodes=tuple(node for node in cluster.nodes if node.name != lost)))
        assert other.ask("alertmanager", "/api/v2/silences", silence).status == 200
