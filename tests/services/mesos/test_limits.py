"""Tasks that use more than they were given. Executors measure every 15 seconds, so all tasks are launched first."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
from harness.waiting import eventually

from bootstrap.contracts.mesos_framework import MesosFramework
from bootstrap.drivers.docker_cli import docker

AGENT = "127.0.0.1"


@pytest.fixture(scope="module")
def tasks(framework: MesosFramework, image: str, limited: Callable[..., str]) -> dict[str, str]:
    """Return kind -> the id of its task."""

    def command(value: str, data: str = "", mem: float = 64) -> str:
        return framework.launch(AGENT, {"command": {"value": value, "user": "nobody"}, "data": data}, mem=mem)

    def container(value: str, *parameters: dict[str, str], data: str = "") -> str:
        docker_info = {"image": image, "network": "NONE", "parameters": parameters}
        task = {"command": {"value": value}, "container": {"type": "DOCKER", "docker": docker_info}, "data": data}
        return framework.launch(AGENT, task)

    many = "for number in $(seq 40); do sleep 100 & done"
    return {
        "container's disk": container("dd if=/dev/zero of=/big bs=1M count=30; exec sleep 100", data=limited(disk=10)),
        "container's processes": container(f"({many}); exec sleep 100", {"key": "pids-limit", "value": "20"}),
        "disk": command("head -c 30M /dev/zero >big; exec sleep 100", limited(disk=10)),
        "processes": command(many, limited(processes=20)),
        "memory": command("tail /dev/zero", mem=48),
    }


@pytest.mark.nightly
def test_a_container_that_used_too_much_goes_when_its_log_has_been_read(
    framework: MesosFramework, tasks: dict[str, str]
) -> None:
    """One that fails again and again would fill the disk of its host."""
    failed = framework.wait(tasks["container's disk"], "TASK_FAILED", timeout=120)
    name = f"mesos-{failed['container_status']['container_id']['value']}"

    def exists() -> bool:
        return name in docker("ps", "--all", "--format={{.Names}}")

    with Path(docker("inspect", "--format={{.LogPath}}", name)).open() as log:  # as a log shipper does
        assert exists()
        assert "records" in log.read()
        eventually(lambda: not exists(), 60, "the container is still there")


def test_memory(framework: MesosFramework, tasks: dict[str, str]) -> None:
    failed = framework.wait(tasks["memory"], "TASK_FAILED")
    assert failed["reason"] == "REASON_CONTAINER_LIMITATION_MEMORY"
    assert "Memory limit exceeded" in failed["message"]


@pytest.mark.parametrize("kind", ["processes", "container's processes"])
def test_processes(framework: MesosFramework, tasks: dict[str, str], kind: str) -> None:
    failed = framework.wait(tasks[kind], "TASK_FAILED", timeout=120)
    assert failed["message"].startswith("Process limit exceeded: the task may have 20 processes")


@pytest.mark.parametrize("kind", ["container's disk", "disk"])
def test_disk_space(framework: MesosFramework, tasks: dict[str, str], kind: str) -> None:
    failed = framework.wait(tasks[kind], "TASK_FAILED", timeout=120)
    assert failed["reason"] == "REASON_CONTAINER_LIMITATION_DISK"
    assert failed["message"].startswith("Disk limit exceeded: the task may use 10 MB")
