"""Limit a container with control groups.

With version 1, the library's isolators limit CPU and memory, and this the number of processes. With version 2, this
does everything. `mesos-containerizer launch` runs this as root, before it becomes the executor.

    <container>/            limits of executor and task together
    <container>/executor    `mesos-containerizer`, later the executor
    <container>/task        limits of the task; the executor starts the task here
"""

from __future__ import annotations

import math
import os
import pwd
import sys
from pathlib import Path

from services.agent.executor import container_config
from services.agent.executor.container_config import Resources
from services.agent.executor.protobuf import DamagedError

MEGABYTE = 1 << 20
EXECUTOR_MEGABYTES = 64  # on top of the 32 MB that Mesos adds for an executor: ours needs Python
LEAST_MEGABYTES = 32  # as in the library's isolator: with less, no program starts
PERIOD = 100_000  # microseconds
LEAST_QUOTA = 1000
EXECUTOR_PROCESSES = 64  # with threads, so that it can still stop a task that has reached its own limit
CONTROLLERS = "+cpu +memory +pids"


def main() -> int:
    """Create the groups of the container that is being launched, and move our parent into them."""
    groups = Path(os.environ["UTOPIA_TASK_GROUPS"])
    runtime = Path(os.environ["MESOS_CONTAINERIZER_RUNTIME_DIRECTORY"])
    try:
        enter(groups, runtime, os.getppid())
    except (OSError, DamagedError, KeyError) as error:
        print(f"mesos-container-group: no limits for {runtime}: {type(error).__name__}: {error}", file=sys.stderr)
        return 1
    return 0


def enter(groups: Path, runtime: Path, process: int) -> None:
    """Move `process` into the group of the container with the folder `runtime`. Create the group if needed."""
    if (runtime.parents[1] / "config").exists():  # a session in a running task: it shares the limits of the task
        group = groups / runtime.parents[1].name / "task"
        if not group.exists():  # the task is older than the limits of version 1
            return
    else:
        groups.mkdir(parents=True, exist_ok=True)
        remove_old(groups, runtime.parent)
        group = create(groups / runtime.name, runtime / "config") / "executor"
    (group / "cgroup.procs").write_text(str(process))


def create(group: Path, config: Path) -> Path:
    """Create the groups of one container. The limits stay root's."""
    found = container_config.read(config)
    is_v2 = (group.parent / "cgroup.controllers").exists()
    group.mkdir(exist_ok=True)
    if is_v2:
        limit(group, found.container, EXECUTOR_MEGABYTES)
        (group / "cgroup.subtree_control").write_text(CONTROLLERS)
    for part in ("executor", "task"):
        (group / part).mkdir(exist_ok=True)
    if is_v2:
        limit(group / "task", found.task, 0)
        (group / "task/memory.oom.group").write_text("1")  # end the whole task, not one of its processes
    if found.most.processes:
        (group / "pids.max").write_text(str(found.most.processes + EXECUTOR_PROCESSES))
        (group / "task/pids.max").write_text(str(found.most.processes))
    if found.user:
        user = pwd.getpwnam(found.user)
        # The executor moves processes within its container, and ends the task.
        for file in ("cgroup.procs", "executor/cgroup.procs", "task/cgroup.procs", *(["task/cgroup.kill"] * is_v2)):
            os.chown(group / file, user.pw_uid, user.pw_gid)
    return group


def limit(group: Path, resources: Resources, more_megabytes: int) -> None:
    """Write the limits of one group."""
    cpus, memory = resources.limit("cpus"), resources.limit("mem")
    quota = "max" if math.isinf(cpus) else str(max(LEAST_QUOTA, round(cpus * PERIOD)))
    megabytes = max(memory, LEAST_MEGABYTES) + more_megabytes
    weight = round(resources.requests.get("cpus", 0.0) * 100)  # 100 is the kernel's default
    (group / "cpu.max").write_text(f"{quota} {PERIOD}")
    (group / "cpu.weight").write_text(str(min(max(weight, 1), 10_000)))
    (group / "memory.max").write_text("max" if math.isinf(megabytes) else str(round(megabytes * MEGABYTE)))


def remove_old(groups: Path, containers: Path) -> None:
    """Remove the groups of containers that the agent has forgotten."""
    for group in groups.iterdir():
        if (group / "task").is_dir() and not (containers / group.name).exists():
            for folder in (group / "task", group / "executor", group):
                try:
                    folder.rmdir()
                except OSError:  # a process still ends, or another launch removes it: the next launch tries again
                    break
