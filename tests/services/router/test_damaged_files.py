"""Damage each file that the router generates: the edge serves again without help."""

from __future__ import annotations

import random
import re
import shlex
import signal
import subprocess

import pytest
from router_lab import task, until, vhost
from samples.company_ca import CA, issue
from tls_lab import shows, with_tls

from bootstrap.base import paths

pytestmark = pytest.mark.services

HOST = "cart.corp.example"
FIRST = """global
    stats socket {0.folder}/admin.sock level admin expose-fd listeners
frontend edge
    mode http
    timeout client 30s
    bind :{0.http}
    http-request return status 503
"""
DAMAGE = {
    "empty": lambda path: path.write_bytes(b""),
    "missing": lambda path: path.unlink(),
    "garbage": lambda path: path.write_bytes(random.Random(65).randbytes(2000)),
    "other words": lambda path: path.write_text("a;b c\nsome#key value\n"),
}
QUICK = {("empty", "maps/**/*")}
CASES = [
    pytest.param(kind, files, marks=() if (kind, files) in QUICK else pytest.mark.nightly)
    for kind in DAMAGE
    for files in ("maps/**/*", "maps/*.map", "maps/certificates/*", "edge.cfg")
]


@pytest.fixture
def served(make_edge, marathon, tasks, tmp_path):
    """Return an edge with a route, and the fingerprint of the company's certificate for it."""
    company, settings = issue(CA, HOST), with_tls(tmp_path)
    (tmp_path / "topology" / "company.pem").write_text(company.pem)
    marathon.put(vhost("/shop/cart", HOST, [task("cart", tasks.start("cart"))]))
    edge = make_edge(**settings)
    edge.more["haproxy_config"] = str(edge.folder / "edge.cfg")
    (edge.folder / "start.cfg").write_text(FIRST.format(edge))
    edge.start().serves(HOST)
    until(lambda: HOST in (edge.folder / "maps/hosts.map").read_text(), "the files do not follow")
    return edge, company.sha256


def contents(edge, files):
    found = {path: path.read_bytes() for path in edge.folder.glob(files) if path.is_file() and path.name[0] != "."}
    assert found
    return found


def prepare(edge):
    """Run the step of HAProxy's unit that chooses the configuration."""
    unit = (paths.SALT / "haproxy/files/haproxy.service").read_text()
    command = shlex.split(re.search(r"^ExecStartPre=(.*start\.cfg.*)", unit, re.MULTILINE)[1])
    return subprocess.run(command, cwd=edge.folder, capture_output=True, errors="replace", check=False)


@pytest.mark.parametrize("boot", [True, False], ids=["boot", "only HAProxy"])
@pytest.mark.parametrize(("kind", "files"), CASES)
def test_a_start_with_damaged_files(served, kind, files, boot):
    edge, certificate = served
    edge.router.send_signal(signal.SIGSTOP)  # or it would repair the files first
    try:
        edge.stop_haproxy(signal.SIGKILL)
        for path in contents(edge, files):
            DAMAGE[kind](path)
        assert prepare(edge).returncode == 0
        edge.start_haproxy()
    finally:
        edge.router.send_signal(signal.SIGKILL if boot else signal.SIGCONT)
    if boot:
        edge.router.wait()
        edge.write_initial()
        edge.start_router()
    edge.serves(HOST)
    shows([edge], HOST, certificate)
    check = ["haproxy", "-c", "-q", "-f", edge.settings["haproxy_config"]]
    until(lambda: subprocess.run(check, check=False).returncode == 0, "the files stay damaged")


@pytest.mark.nightly
def test_a_running_router_writes_damaged_files_again_without_a_reload(served):
    edge, _ = served
    reloads, whole = edge.settled()["reloads"], contents(edge, "maps/**/*") | contents(edge, "edge.cfg")
    for damage in DAMAGE.values():
        for path in whole:
            damage(path)
        until(lambda: all(path.exists() and path.read_bytes() == whole[path] for path in whole), lambda: edge.log)
    assert edge.settled()["reloads"] == reloads


@pytest.mark.nightly
def test_the_routes_stay_if_the_first_configuration_is_rejected_too(served, tmp_path):
    edge, _ = served
    edge.stop()
    (edge.folder / "start.cfg").write_text("nonsense\n")
    (tmp_path / "tls/edge.pem").write_text("")
    before, done = contents(edge, "edge.cfg"), prepare(edge)
    assert (done.returncode, "edge.pem" in done.stderr, contents(edge, "edge.cfg")) == (1, True, before)
