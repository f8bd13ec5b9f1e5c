"""Run agent-docker with a `docker` that answers as newer engines do."""

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

LIBEXEC = Path(__file__).parents[6] / "services/agent/libexec"


def inspect(folder: Path, answer: Any, *words: str, then: str = "") -> subprocess.CompletedProcess[str]:
    docker, wrapper = folder / "docker", folder / "agent-docker"
    docker.write_text(f"#!/bin/sh\ncat\n{then}\n")
    docker.chmod(0o755)
    script = (LIBEXEC / wrapper.name).read_text()
    wrapper.write_text(script.replace("/run/", f"{folder}/").replace("/usr/bin/docker", str(docker)))
    (folder / "agent-inspect").write_text(f'#!/bin/sh\nexec {sys.executable} {LIBEXEC}/agent-programs "$0" "$@"\n')
    (folder / "agent-inspect").chmod(0o755)
    command = ["sh", str(wrapper), "-H", "socket", "inspect", *words]
    return subprocess.run(command, input=json.dumps(answer), capture_output=True, text=True, check=False)


@pytest.mark.parametrize("fields", [{"Config": {}}, {"ContainerConfig": None}, {"Config": {"Env": ["A=ä", "A=2"]}}])
def test_an_image_has_both_keys_that_mesos_requires(tmp_path: Path, fields: dict[str, Any]) -> None:
    image = {"Id": "sha256:1", "RootFS": {"Type": "layers"}, **fields}
    found = json.loads(inspect(tmp_path, [image], "web:1").stdout)
    assert found == [image | {"ContainerConfig": {"Entrypoint": None, "Env": None}}]
    assert (tmp_path / "docker-images/wanted").read_text() == "web:1\n"


@pytest.mark.parametrize(
    ("settings", "address"),
    [
        ({"Networks": {"bridge": {"IPAddress": "172.17.0.2"}}}, "172.17.0.2"),
        ({"Networks": {"shop.net": {"IPAddress": "10.0.0.2"}}}, ""),
        ({"Networks": None}, ""),
        ({"IPAddress": "172.17.0.3", "Networks": {}}, "172.17.0.3"),
    ],
)
def test_a_container_has_the_address_of_older_engines(tmp_path: Path, settings: dict[str, Any], address: str) -> None:
    done = inspect(tmp_path, [{"Id": "1", "NetworkSettings": settings}], "--type=container", "mesos-1")
    assert json.loads(done.stdout) == [{"Id": "1", "NetworkSettings": settings | {"IPAddress": address}}]


def test_a_missing_image_fails_so_that_mesos_pulls_it(tmp_path: Path) -> None:
    done = inspect(tmp_path, [], "web:1", then="echo No such object >&2; exit 1")
    assert (done.returncode, done.stdout, done.stderr) == (1, "[]", "No such object\n")


def test_another_format_passes_unchanged(tmp_path: Path) -> None:
    assert inspect(tmp_path, 7, "--format={{.State.Pid}}", "mesos-1").stdout == "7"
