"""The executor's side of control groups."""

from __future__ import annotations

from pathlib import Path

import pytest

from services.agent.executor.task_group import TaskGroup

EVENTS = "low 0\nhigh 0\nmax 7\noom {0}\noom_kill {0}\noom_group_kill {0}\n"


@pytest.fixture
def container(tmp_path: Path) -> Path:
    """Create a container's group and the executor's /proc/self/cgroup."""
    folder = tmp_path / "tree/mesos-tasks.service/first"
    for part in ("executor", "task"):
        (folder / part).mkdir(parents=True)
    (tmp_path / "self").mkdir()
    (tmp_path / "self/cgroup").write_text("5:freezer:/mesos-1/first\n0::/mesos-tasks.service/first/executor\n")
    (folder / "task/cgroup.kill").touch()
    (folder / "task/memory.max").write_text(f"{64 << 20}\n")
    (folder / "task/memory.events").write_text(EVENTS.format(0))
    return folder


@pytest.fixture
def group(tmp_path: Path, container: Path) -> TaskGroup:
    return TaskGroup.own(tmp_path / "tree", tmp_path)


def test_the_executor_is_in_the_group_only_while_it_starts_the_task(group: TaskGroup, container: Path) -> None:
    with pytest.raises(OSError, match="no such program"), group.entered():
        assert (container / "task/cgroup.procs").read_text() == "0"
        assert not (container / "executor/cgroup.procs").exists()
        raise OSError("no such program")
    assert (container / "executor/cgroup.procs").read_text() == "0"


def test_all_processes_are_killed(group: TaskGroup, container: Path) -> None:
    group.kill()
    assert (container / "task/cgroup.kill").read_text() == "1"


def test_out_of_memory_has_a_reason(group: TaskGroup, container: Path) -> None:
    assert group.out_of_memory() is None
    (container / "task/memory.events").write_text(EVENTS.format(1))
    excess = group.out_of_memory()
    assert excess
    assert excess.message.startswith("Memory limit exceeded: the task may use 64 MB")
    assert excess.reason == "REASON_CONTAINER_LIMITATION_MEMORY"


def test_out_of_memory_with_version_1(tmp_path: Path) -> None:
    """The agent also reports this. The first report must have the reason."""
    folder = tmp_path / "memory/mesos/first"
    folder.mkdir(parents=True)
    (tmp_path / "self").mkdir()
    (tmp_path / "self/cgroup").write_text("8:pids:/mesos/first/executor\n4:memory:/mesos/first\n")
    (folder / "memory.limit_in_bytes").write_text(f"{80 << 20}\n")
    group = TaskGroup.own(tmp_path, tmp_path)
    (folder / "memory.oom_control").write_text("oom_kill_disable 0\nunder_oom 0\noom_kill 0\n")
    assert group.out_of_memory() is None
    (folder / "memory.oom_control").write_text("oom_kill_disable 0\nunder_oom 0\noom_kill 1\n")
    excess = group.out_of_memory()
    assert excess
    assert excess.message.startswith("Memory limit exceeded: the task and its executor may use 80 MB")
    assert excess.reason == "REASON_CONTAINER_LIMITATION_MEMORY"
    (folder / "memory.limit_in_bytes").write_text("9223372036854771712\n")  # another process of the machine was ended
    assert group.out_of_memory() is None


@pytest.mark.parametrize(
    ("most", "refused", "message"),
    [("100", 0, ""), ("100", 3, "Process limit exceeded: the task may have 100 processes"), ("max", 3, "")],
)
def test_too_many_processes(tmp_path: Path, most: str, refused: int, message: str) -> None:
    """A container is in a group of its own, with version 1 in one per controller."""
    group = tmp_path / "pids/docker/abc"
    group.mkdir(parents=True)
    (tmp_path / "77").mkdir()
    (tmp_path / "77/cgroup").write_text("8:pids:/docker/abc\n4:memory:/docker/abc\n0::/elsewhere\n")
    (group / "pids.max").write_text(f"{most}\n")
    (group / "pids.events").write_text(f"max {refused}\n")
    excess = TaskGroup.of_process(77, tmp_path, tmp_path).too_many_processes()
    assert (excess.message if excess else "").startswith(message)
    assert bool(excess) is bool(message)
    assert TaskGroup.of_process(78, tmp_path, tmp_path).too_many_processes() is None


@pytest.mark.parametrize("groups", ["5:freezer:/docker/abc/mesos/first\n0::/init.scope\n", "4:memory:/\n"])
def test_without_a_group_there_is_no_limit(tmp_path: Path, groups: str) -> None:
    (tmp_path / "self").mkdir()
    (tmp_path / "self/cgroup").write_text(groups)
    group = TaskGroup.own(tmp_path, tmp_path)
    with group.entered():
        group.kill()
    assert group.out_of_memory() is group.too_many_processes() is None
    assert [path.name for path in tmp_path.iterdir()] == ["self"]
