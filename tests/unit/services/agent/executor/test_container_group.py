"""Limits of a container: from the agent's note about it to the kernel's files."""

from __future__ import annotations

import json
import math
import os
import pwd
import struct
from pathlib import Path

import pytest

from services.agent.executor import container_config, container_group, protobuf
from services.agent.executor.protobuf import DamagedError

USER = pwd.getpwuid(os.getuid()).pw_name


def field(number: int, content: bytes | str | float | int) -> bytes:
    """Return one field as protobuf writes it. All numbers here are below 128."""
    if isinstance(content, float):
        return bytes([number << 3 | 1]) + struct.pack("<d", content)
    if isinstance(content, int):
        return bytes([number << 3, content])
    data = content.encode() if isinstance(content, str) else content
    key = bytes([number << 3 & 0x7F | 2]) if number < 16 else bytes([number << 3 & 0x7F | 0x82, number >> 4])
    size = bytes([len(data)]) if len(data) < 128 else bytes([len(data) & 0x7F | 0x80, len(data) >> 7])
    return key + size + data


def resource(name: str, value: float) -> bytes:
    return field(1, name) + field(2, 0) + field(3, field(1, value)) + field(6, "*")


def limit(name: str, value: float) -> bytes:
    return field(1, name) + field(2, field(1, value))


PORTS = field(1, "ports") + field(2, 1) + field(4, b"ranges")
TASK = b"".join(field(4, r) for r in (resource("cpus", 0.5), resource("mem", 64.0), PORTS))
CONTAINER = [resource("cpus", 0.5), resource("mem", 64.0), resource("cpus", 0.1), resource("mem", 32.0), PORTS]
CONFIG = field(4, USER) + field(9, TASK) + b"".join(field(13, r) for r in CONTAINER)


class Kernel:
    """Folders with the files that the kernel would create in a control group, by default of version 2."""

    def __init__(self, root: Path) -> None:
        self.groups, self.runtime = root / "groups", root / "run/containers/first"
        self.groups.mkdir()
        (self.groups / "cgroup.controllers").touch()
        self.runtime.mkdir(parents=True)

    def write(self, config: bytes) -> None:
        (self.runtime / "config").write_bytes(b"size" + config)

    def read(self, path: str) -> str:
        return (self.groups / "first" / path).read_text()


@pytest.fixture
def kernel(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Kernel:
    real = Path.mkdir

    def mkdir(path: Path, *arguments: object, **options: bool) -> None:
        real(path, *arguments, **options)  # type: ignore[arg-type]
        for name in ("cgroup.procs", "cgroup.kill"):
            (path / name).touch()

    made = Kernel(tmp_path)
    monkeypatch.setattr(Path, "mkdir", mkdir)
    return made


def test_limits_of_container_and_task(kernel: Kernel) -> None:
    kernel.write(CONFIG)
    container_group.enter(kernel.groups, kernel.runtime, 4321)
    assert kernel.read("cpu.max") == "60000 100000"
    assert kernel.read("cpu.weight") == "60"
    assert kernel.read("memory.max") == str((64 + 32 + container_group.EXECUTOR_MEGABYTES) << 20)
    assert kernel.read("task/cpu.max") == "50000 100000"
    assert kernel.read("task/memory.max") == str(64 << 20)
    assert kernel.read("task/memory.oom.group") == "1"
    assert kernel.read("task/pids.max") == "4096"
    assert kernel.read("executor/cgroup.procs") == "4321"


def test_limits_above_the_request(kernel: Kernel) -> None:
    limits = field(15, limit("cpus", math.inf)) + field(15, limit("mem", 128.0))
    kernel.write(field(9, TASK + limits) + field(16, limit("cpus", math.inf)) + field(16, limit("mem", math.inf)))
    container_group.enter(kernel.groups, kernel.runtime, 1)
    assert kernel.read("task/cpu.max") == "max 100000"
    assert kernel.read("task/cpu.weight") == "50"
    assert kernel.read("task/memory.max") == str(128 << 20)
    assert kernel.read("memory.max") == "max"


def test_a_tiny_task_can_start(kernel: Kernel) -> None:
    kernel.write(field(9, field(4, resource("cpus", 0.001)) + field(4, resource("mem", 1.0))))
    container_group.enter(kernel.groups, kernel.runtime, 1)
    assert kernel.read("task/cpu.max") == "1000 100000"
    assert kernel.read("task/memory.max") == str(32 << 20)


def test_a_session_shares_the_limits_of_its_task(kernel: Kernel) -> None:
    kernel.write(CONFIG)
    container_group.enter(kernel.groups, kernel.runtime, 1)
    container_group.enter(kernel.groups, kernel.runtime / "containers/session", 77)
    assert kernel.read("task/cgroup.procs") == "77"
    assert [group.name for group in kernel.groups.iterdir() if group.is_dir()] == ["first"]


def test_version_1_limits_only_processes(kernel: Kernel) -> None:
    """The library's isolators do the rest there."""
    (kernel.groups / "cgroup.controllers").unlink()
    data = json.dumps({"disk": 0, "processes": 100})
    kernel.write(field(4, USER) + field(9, TASK + field(6, data)))
    container_group.enter(kernel.groups, kernel.runtime, 4321)
    assert kernel.read("task/pids.max") == "100"
    assert kernel.read("pids.max") == str(100 + container_group.EXECUTOR_PROCESSES)
    assert kernel.read("executor/cgroup.procs") == "4321"
    assert not list(kernel.groups.glob("**/memory*")) + list(kernel.groups.glob("**/cpu*"))


def test_a_session_of_a_task_from_before_the_limits(kernel: Kernel) -> None:
    kernel.write(CONFIG)
    container_group.enter(kernel.groups, kernel.runtime / "containers/session", 77)
    assert not (kernel.groups / "first").exists()


def test_no_limit_of_processes(kernel: Kernel) -> None:
    kernel.write(field(9, TASK + field(6, json.dumps({"disk": 0, "processes": 0}))))
    container_group.enter(kernel.groups, kernel.runtime, 1)
    assert not list(kernel.groups.glob("**/pids.max")), "the kernel's default is no limit"


def test_groups_of_forgotten_containers_go(tmp_path: Path) -> None:
    groups, containers = tmp_path / "groups", tmp_path / "containers"
    for folder in ("alive/task", "gone/task", "gone/executor", "keeper"):
        (groups / folder).mkdir(parents=True)
    (containers / "alive").mkdir(parents=True)
    container_group.remove_old(groups, containers)
    assert sorted(group.name for group in groups.iterdir()) == ["alive", "keeper"]


def test_no_task_without_its_limits(
    kernel: Kernel, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("UTOPIA_TASK_GROUPS", str(kernel.groups))
    monkeypatch.setenv("MESOS_CONTAINERIZER_RUNTIME_DIRECTORY", str(kernel.runtime))
    kernel.write(CONFIG[:-3])
    assert container_group.main() == 1
    assert "no limits for" in capsys.readouterr().err
    kernel.write(CONFIG)
    assert container_group.main() == 0
    assert kernel.read("executor/cgroup.procs") == str(os.getppid())


def test_a_resource_that_occurs_twice_is_added(kernel: Kernel) -> None:
    kernel.write(CONFIG)
    found = container_config.read(kernel.runtime / "config")
    assert found.user == USER
    assert found.container.requests == {"cpus": 0.6, "mem": 96.0}
    assert found.task.requests == {"cpus": 0.5, "mem": 64.0}


@pytest.mark.parametrize("message", [b"\x80", b"\xff" * 12, b"\x0a\x05abc", b"\x09abc", b"\x0b"])
def test_damaged_messages(message: bytes) -> None:
    with pytest.raises(DamagedError):
        list(protobuf.fields(message))
