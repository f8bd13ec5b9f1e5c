"""This computer and the node's own probe agree on each kind of health, against real servers on loopback."""

import os
import subprocess
import threading
from dataclasses import replace
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from ipaddress import IPv4Address

import pytest
from harness import salt_module
from samples.own_roles import write

from bootstrap.health import View, exits, own_roles
from bootstrap.topology import config, plan


@pytest.fixture
def server(tmp_path):
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path)) as running:
        threading.Thread(target=running.serve_forever, args=(0.01,)).start()
        yield running
        running.shutdown()


@pytest.mark.parametrize(
    ("health", "expected"),
    [
        ({"port": "http", "ready": "/"}, {"node-1": False}),
        ({"port": "http", "ready": "/", "leads": "/own/"}, {"node-1": True}),
        ({"port": "http", "ready": "/", "leads": "/missing"}, {"node-1": False}),
        ({"port": "http", "ready": "/missing"}, {}),
        ({"port": "http"}, {"node-1": False}),
        ({"command": "test \"$ADDRESS\" = '127.0.0.1'"}, {"node-1": False}),
        ({"command": "echo ready; exit 3"}, {}),
        (None, {"node-1": False}),
    ],
)
def test_both_sides_agree_also_after_a_stop(tmp_path, monkeypatch, server, health, expected):
    cluster = config.load(
        write(tmp_path, health=health, leader="majority", ports={"http": f"{server.server_port}/tcp"})
    )
    cluster = replace(cluster, nodes=(cluster.nodes[0], replace(cluster.nodes[1], address=IPv4Address("127.0.0.1"))))
    made, unit, systemctl = plan.make(cluster), {"ActiveState": "active"}, tmp_path / "systemctl"
    systemctl.touch(mode=0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setattr(exits, "over_ssh", lambda _view, _node, words, _seconds: subprocess.getoutput(" ".join(words)))
    salt = {"units.show": lambda _: unit, "cmd.retcode": lambda words, env, **_: subprocess.call(words, env=env)}
    readiness = salt_module.load("_modules/readiness", salt=salt, pillar={**made.pillar, **made.node_pillar["node-1"]})
    readiness.TIMEOUT = 60
    monkeypatch.setattr(own_roles.health, "SECONDS", 60)

    def both():
        answer = readiness.probe("ledger")
        on_node = {"node-1": answer["mode"] == "leader"} if answer["ready"] else {}
        return own_roles.serving(View(cluster, seconds=30), cluster.roles["ledger"]), on_node

    assert both() == (expected, expected)
    server.shutdown()
    server.server_close()
    systemctl.write_text("exit 3")
    unit["ActiveState"] = "failed"
    assert both() == ({}, {})


@pytest.mark.parametrize(
    ("command", "why"), [("sleep 100 | cat", "does not finish in time"), ("exit 3", "exits with status 3")]
)
def test_a_command_is_blamed_and_leaves_no_process(tmp_path, monkeypatch, command, why):
    def run(_view, _node, words, _seconds):  # a process that stays would keep descriptor 3 open
        return subprocess.check_output(" ".join([*words, "3>&1"]), shell=True, text=True, timeout=60).strip()

    monkeypatch.setattr(exits, "over_ssh", run)
    monkeypatch.setattr(own_roles.health, "SECONDS", 0.2 if "sleep" in command else 60)
    cluster = config.load(write(tmp_path, health={"command": command}))
    role = replace(cluster.roles["ledger"], restart={})
    assert own_roles.problem(View(cluster), role, cluster.nodes[1]) == f"its health command {why}"
