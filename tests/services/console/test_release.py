"""The console as nodes run it: from a packed release. It needs no ZooKeeper to offer the command line `utopia`."""

from __future__ import annotations

import json
import ssl
import subprocess
import sys
import urllib.request
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness.free_ports import free_port, listens
from harness.waiting import eventually
from samples.self_signed import certificate

from bootstrap.base import paths


@pytest.fixture
def url(tmp_path: Path) -> Iterator[str]:
    """Yield the URL of a console whose ZooKeeper does not exist."""
    packing = [sys.executable, str(paths.CHECKOUT / "packaging/services/release.py"), f"--output={tmp_path}"]
    packed = subprocess.run(packing, capture_output=True, text=True, check=True).stdout.strip()
    (tmp_path / "release").mkdir()
    subprocess.run(["tar", "-xf", packed, "-C", tmp_path / "release"], check=True)
    port = free_port()
    (tmp_path / "tls").write_bytes(certificate("localhost"))
    (tmp_path / "login").write_text("console:secret")
    files = {"certificate": "tls", "key": "tls", "zookeeper_login_file": "login", "operator_password_file": "login"}
    settings = {
        "environment": "local",
        "domain": "local.utopia",
        "bind": f"127.0.0.1:{port}",
        "url": f"https://localhost:{port}",
        "apps_url": "http://{name}.localhost",
        "zookeeper": [f"127.0.0.1:{free_port()}"],
        "marathon": {"urls": []},
        "router": {"urls": []},
        **{key: str(tmp_path / name) for key, name in files.items()},
    }
    (tmp_path / "config.json").write_text(json.dumps(settings))
    program = [sys.executable, "-P", str(tmp_path / "release/bin/utopia-console")]
    with (tmp_path / "log").open("wb") as log:
        process = subprocess.Popen([*program, f"--config={tmp_path / 'config.json'}"], cwd="/", stdout=log, stderr=log)
    try:
        eventually(lambda: listens(port), 60, (tmp_path / "log").read_text)
        yield settings["url"]  # type: ignore[misc]
    finally:
        process.terminate()
        assert process.wait(60) == 0, (tmp_path / "log").read_text()


def test_pip_installs_utopia_from_the_console(url: str, tmp_path: Path) -> None:
    trusting = ssl.create_default_context(cafile=tmp_path / "tls")

    def fetched(path: str) -> bytes:
        with urllib.request.urlopen(url + path, timeout=60, context=trusting) as answer:
            return bytes(answer.read())

    wheel = json.loads(fetched("/v1/about"))["wheel"]
    assert f"pip install {wheel}" in fetched("/").decode()
    pip = [sys.executable, "-m", "pip", "install", "--no-index", "--no-deps", f"--target={tmp_path / 'site'}"]
    # An empty environment: REQUESTS_CA_BUNDLE would take precedence over --cert.
    done = subprocess.run(
        [*pip, f"--cert={tmp_path / 'tls'}", wheel], env={}, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    command = [sys.executable, str(tmp_path / "site/bin/utopia"), "--help"]
    environment = {"PYTHONPATH": str(tmp_path / "site")}
    shown = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
    assert (shown.returncode, "deploy" in shown.stdout) == (0, True), shown.stderr
