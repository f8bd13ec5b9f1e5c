"""`utopia exec` and `forward` on the cluster: through the edge, a console, and the sandboxed server of an agent."""

from __future__ import annotations

import json
import random
import subprocess
import sys
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

import pytest
import yaml
from clients.marathon_api import IMAGE
from harness.waiting import eventually

from bootstrap.topology.model import Cluster

pytestmark = pytest.mark.e2e

UTOPIA = str(Path(sys.executable).with_name("utopia"))
SERVERS = "for p in 8000 9000; do mkdir -p /tmp/$p; echo $p > /tmp/$p/port; httpd -p $p -h /tmp/$p; done; sleep 3000"
PORTS = {
    "command": ["sh", "-c", SERVERS],
    "port": 8000,
    "tcp": 15871,
    "ports": {"second": 9000},
    "routes": [
        {"route": "inside.example/second", "port": "second", "strip": True},
        {"route": "old.inside.example", "redirect": "inside.example"},
    ],
}


def get(address: str, port: int, path: str = "/port", host: str = "inside.example") -> tuple[int, str]:
    """Return the status, and the target of a redirect or else the body."""
    with closing(HTTPConnection(address, port, timeout=60)) as connection:
        connection.request("GET", path, headers={"Host": host})
        answer = connection.getresponse()
        return answer.status, answer.getheader("Location") or answer.read().decode().strip()


def check_ports(local: Cluster, folder: Path) -> None:
    edge, http = str(local.with_role("ingress")[0].address), local.port("ingress", "http")
    assert get(edge, http, "/second/port") == (200, "9000")
    assert get(edge, http, host="old.inside.example") == (301, "http://inside.example/port")
    assert get(edge, 15871) == (200, "8000")
    words = [UTOPIA, "forward", "inside", "0:9000", "--json"]
    with subprocess.Popen(words, stdout=subprocess.PIPE, cwd=folder) as forward:
        try:
            started = json.loads(forward.stdout.readline())
            assert "local" in started, started
            assert get("127.0.0.1", int(started["local"].partition(":")[2])) == (200, "9000")
        finally:
            forward.terminate()


def test_a_command_runs_and_a_lost_one_is_stopped(local: Cluster, tmp_path: Path) -> None:
    def utopia(*words: str, given: bytes = b"") -> tuple[int, bytes, bytes]:
        done = subprocess.run(
            [UTOPIA, *words], input=given, capture_output=True, cwd=tmp_path, timeout=180, check=False
        )
        return done.returncode, done.stdout, done.stderr

    settings = {"name": "inside", "team": "exec", "image": IMAGE, "cpu": 0.1, **PORTS}
    (tmp_path / "utopia.yaml").write_text(yaml.safe_dump({**settings, "memory": 32, "update": {"watch": 0}}))
    try:
        deployed = utopia("deploy")
        assert deployed[0] == 0, deployed
        data, script = random.Random(1).randbytes(3_000_000), "cat; echo $MARATHON_APP_ID >&2; exit 42"
        assert utopia("exec", "--", "sh", "-c", script, given=data) == (42, data, b"/exec/inside\n")

        words = [UTOPIA, "exec", "--", "sh", "-c", "echo $$; exec sleep 777"]
        with subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, cwd=tmp_path) as lost:
            pid = int(lost.stdout.readline())
            lost.kill()
        check = ("exec", "--", "test", "-e", f"/proc/{pid}")
        eventually(lambda: utopia(*check) == (1, b"", b""), 90, "the command of the lost session still runs")
        check_ports(local, tmp_path)
    finally:
        utopia("remove", "--yes")
