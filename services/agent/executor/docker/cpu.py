"""Read the processor time of tasks from Docker. Mesos has it only on hosts with cgroup v1."""

from __future__ import annotations

import http
import time
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor

from services.agent.exec.docker import DockerError, call
from services.agent.values import Json

_AT_ONCE = 32  # older versions of Docker answer once a second


def used(docker_socket: str, tasks: Collection[str]) -> Json:
    """Return the `seconds` that each running task has used, and when: `at`, on a steady clock. Raise DockerError."""

    def read(container: str) -> Json | None:
        try:
            stats = call(docker_socket, "GET", f"/containers/{container}/stats?stream=false&one-shot=true") or {}
        except DockerError as error:
            if error.status in (http.HTTPStatus.NOT_FOUND, http.HTTPStatus.CONFLICT):  # it has just stopped
                return None
            raise
        nanoseconds = stats.get("cpu_stats", {}).get("cpu_usage", {}).get("total_usage")
        return {"seconds": nanoseconds / 1e9, "at": time.monotonic()} if nanoseconds else None

    containers = {
        task: each["Id"]
        for each in call(docker_socket, "GET", "/containers/json")
        if (task := (each.get("Labels") or {}).get("MESOS_TASK_ID", "")) in tasks
    }
    with ThreadPoolExecutor(_AT_ONCE) as pool:
        found = zip(containers, pool.map(read, containers.values()), strict=True)
        return {task: each for task, each in found if each}
