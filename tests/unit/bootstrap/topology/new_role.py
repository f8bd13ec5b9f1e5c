"""Use the role `ledger` of the table in the given folder. This is a program, because a process reads the table once."""

# ruff: noqa: E402
import importlib.util
import ssl
import sys
import threading
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, HTTPServer
from ipaddress import IPv4Address
from pathlib import Path
from types import SimpleNamespace

import yaml

from bootstrap.base import paths

FOLDER = Path(sys.argv[1])
paths.PILLAR, paths.SALT = FOLDER, FOLDER / "salt"

from bootstrap import health
from bootstrap.base.errors import RefusedError
from bootstrap.operations.node import wiping
from bootstrap.operations.rotation import table
from bootstrap.phases import Context, role_restart
from bootstrap.phases.live import members, safety
from bootstrap.topology import config, plan
from bootstrap.topology.model import Door
from bootstrap.topology.pinned import changes

# The paths that answer 200 on each member.
PAGES = {"127.0.0.1": {"/ready", "/leader"}, "127.0.0.2": {"/ready"}, "127.0.0.3": {"/ready"}}
NAMES = ("control-1", "control-2", "control-3")


class Member(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(200 if self.path in PAGES[self.server.server_address[0]] else 503)
        self.send_header("Content-Length", "0")
        self.end_headers()


def check_plan(made):
    assert next(phase.nodes for phase in made.phases if phase.name == "ledger") == NAMES
    assert tuple(made.pillar["roles"]["ledger"]["members"]) == NAMES
    assert {"path": "/ledger", "owner": "ledger"} in made.pillar["zookeeper"]["trees"]
    assert made.pillar["firewall"]["ports"]["ledger"][0]["from"] == ["ledger", "operator"]
    assert made.node_pillar["control-1"]["monitoring"]["health"]["ledger"].endswith("/ready")
    assert changes.wanted(made.cluster)["ledger.data_dir"] == "/var/lib/ledger"
    rotated = {name: table.password(name) for name in table.expand(made, ["passwords"])}
    assert rotated["ledger-operator"].doors == (Door("ledger", "https", "/accounts", tls=True),)
    assert "zookeeper-ledger" in rotated
    script = wiping.script(made, made.cluster.with_role("ledger")[0])
    assert script.index("stop mesos-master") < script.index("stop ledger") < script.index("stop zookeeper")
    assert {"/etc/ledger", "/var/lib/ledger/keys"} <= set(script.split())


def on_loopback(made):
    """Return the context of a cluster with only the three members, which now run."""
    pairs = zip(made.cluster.with_role("ledger"), PAGES, strict=True)
    nodes = tuple(replace(node, address=IPv4Address(address), roles=("ledger",)) for node, address in pairs)
    context = Context(replace(made, cluster=replace(made.cluster, nodes=nodes)), print)
    (FOLDER / "node.pem").write_bytes(b"".join(context.authority.issue("ledger", [], PAGES)))
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(FOLDER / "node.pem")
    for address in PAGES:
        server = HTTPServer((address, made.cluster.port("ledger", "https")), Member)
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
    return context


def restarted(context):
    """Return the order of a roll. The nodes' own probe answers in place of their minions."""
    spec = importlib.util.spec_from_file_location("readiness", paths.SALT / "_modules/readiness.py")
    spec.loader.exec_module(readiness := importlib.util.module_from_spec(spec))
    readiness.CA, readiness.TIMEOUT, order = context.authority.ca_path, 60, []
    readiness.__salt__ = {"pace.slowness": lambda: 1}

    def ask(nodes, function, name, *_, **__):
        values = {}
        for node in nodes if function == "readiness.probe" else ():
            readiness.__pillar__ = {**context.plan.pillar, "node": {"address": list(PAGES)[NAMES.index(node)]}}
            values[node] = readiness.probe(name)
        return SimpleNamespace(values=values, failed={}, silent=())

    role_restart.role_states.apply = lambda _context, _phase, batch, *_, **__: order.extend(batch) or {}
    with_minions = SimpleNamespace(**{**vars(context), "salt": SimpleNamespace(ask=ask), "progress": print, "dead": {}})
    phase = next(phase for phase in context.plan.phases if phase.name == "ledger")
    role_restart.Restart(with_minions, phase, "ledger").run(NAMES, "1", ())
    return order


def refusal(context):
    try:
        safety.refuse_loss(context, ["control-1"], for_good=False)
    except RefusedError as error:
        return list(error.lines)
    return []


def check_members(context):
    assert members.leaders(context) == {"control-1"}
    assert restarted(context) == ["control-2", "control-3", "control-1"]
    assert refusal(context) == []
    PAGES["127.0.0.3"].clear()
    assert refusal(context) == ["ledger: 1 of 3 would serve, and it needs 2: repair control-3 first"]
    found = health.checks()["ledger"](health.View(context.cluster, seconds=30))
    assert [each.state for each in found] == ["ok", "ok", "failed"]


assert not config.load("prod").with_role("ledger")
topology = yaml.safe_load((FOLDER / "env/prod/cluster.yaml").read_text())
(FOLDER / "bank").mkdir()
(FOLDER / "bank/cluster.yaml").write_text(yaml.safe_dump(topology | {"settings": {"ledger": {"currency": "EUR"}}}))
PLAN = plan.make(config.load(str(FOLDER / "bank")))
check_plan(PLAN)
check_members(on_loopback(PLAN))
