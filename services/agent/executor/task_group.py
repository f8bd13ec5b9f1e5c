"""The control group of a task, which limits it and counts what it was refused."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

MEGABYTE = 1 << 20
UNLIMITED = 1 << 60  # with v1, groups without a limit have some such number
CGROUPS = Path("/sys/fs/cgroup")
PROC = Path("/proc")


@dataclass(frozen=True)
class Excess:
    """A limit that a task exceeded: a sentence for people, and Mesos's reason."""

    message: str
    reason: str


class TaskGroup:
    """With cgroup v2, all limits of a task; with v1, only that of its processes. Without `folder`, there is no limit.

    `mesos-container-group` creates the group of a command: `<container>/task`, next to `<container>/executor` of this
    process. `memory`: with v1, the group that limits the memory of a command and its executor.
    """

    def __init__(self, folder: Path | None, memory: Path | None = None) -> None:
        self._folder = folder
        self._memory = memory

    @classmethod
    def own(cls, cgroups: Path = CGROUPS, proc: Path = PROC) -> TaskGroup:
        """Return the group of the command that this process starts."""
        executor, memory = group_of("self", cgroups, proc), groups_of("self", proc).get("memory")
        folder = executor.parent / "task" if executor and executor.name == "executor" else None
        return cls(folder if folder and folder.is_dir() else None, cgroups / "memory" / memory if memory else None)

    @classmethod
    def of_process(cls, pid: int, cgroups: Path = CGROUPS, proc: Path = PROC) -> TaskGroup:
        """Return the group of a container, which has a process with this id."""
        return cls(group_of(str(pid), cgroups, proc))

    @contextmanager
    def entered(self) -> Iterator[None]:
        """Start processes in the group: a child begins where its parent is, so the executor enters for that moment."""
        if self._folder is None:
            yield
            return
        (self._folder / "cgroup.procs").write_text("0")
        try:
            yield
        finally:
            (self._folder.parent / "executor/cgroup.procs").write_text("0")

    def kill(self) -> None:
        """Kill all processes of the task, also those in a session of their own. With v1, the agent does this."""
        if self._folder is not None and (self._folder / "cgroup.kill").exists():
            (self._folder / "cgroup.kill").write_text("1")

    def out_of_memory(self) -> Excess | None:
        """Return whether the kernel ended the task because of its memory limit.

        With v1 the agent reports this too. But the end of the task may be known before.
        """
        if self._memory is not None:
            user, events, most = "the task and its executor", "memory.oom_control", "memory.limit_in_bytes"
        else:
            user, events, most = "the task", "memory.events", "memory.max"
        folder = self._memory or self._folder
        limit = _read(folder, most).strip()
        if _count(folder, events, "oom_kill") == 0 or limit == "max" or int(limit) >= UNLIMITED:
            return None
        megabytes = int(limit) // MEGABYTE
        message = f"Memory limit exceeded: {user} may use {megabytes} MB, and the kernel ended it when it wanted more"
        return Excess(message, "REASON_CONTAINER_LIMITATION_MEMORY")

    def too_many_processes(self) -> Excess | None:
        """Return whether the kernel refused a new process because of the limit."""
        limit = _read(self._folder, "pids.max").strip()
        if _count(self._folder, "pids.events", "max") == 0 or limit in ("", "max"):
            return None
        message = f"Process limit exceeded: the task may have {limit} processes and threads, and wanted more"
        return Excess(message, "REASON_CONTAINER_LIMITATION")


def _count(folder: Path | None, file: str, event: str) -> int:
    events = dict(line.split() for line in _read(folder, file).splitlines())
    return int(events.get(event, 0))


def _read(folder: Path | None, file: str) -> str:
    """Return the content of a file, or "" if there is none. A group disappears with its container."""
    if folder is None:
        return ""
    try:
        return (folder / file).read_text()
    except OSError:
        return ""


def groups_of(process: str, proc: Path) -> dict[str, str]:
    """Return controllers -> the group of a process. With v2, the only key is "". Return {} if the process is gone."""
    try:
        lines = [line.split(":", 2) for line in (proc / process / "cgroup").read_text().splitlines()]
    except (FileNotFoundError, ProcessLookupError):
        return {}
    return {controllers: path.lstrip("/") for _, controllers, path in lines}


def group_of(process: str, cgroups: Path, proc: Path) -> Path | None:
    """Return the group that limits the number of a process's siblings, or None if the process is gone."""
    groups = groups_of(process, proc)
    if "pids" in groups:  # version 1 has a tree for each controller
        return cgroups / "pids" / groups["pids"]
    return cgroups / groups[""] if "" in groups else None
