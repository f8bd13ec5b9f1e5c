"""Find the counters of a container that boots systemd. Reading them costs the container nothing."""

import re
from pathlib import Path

from bootstrap.drivers.docker_cli import docker

CGROUPS = Path("/sys/fs/cgroup")


def cgroup_of(container: str) -> Path:
    """Return the cgroup v2 with all processes of a host. systemd also keeps that hierarchy beside cgroup v1."""
    top = CGROUPS / "unified" if (CGROUPS / "unified").exists() else CGROUPS
    pid = docker("inspect", "--format={{.State.Pid}}", container).strip()
    return top / re.findall(r"(?m)^0::/(.*)/init\.scope$", Path(f"/proc/{pid}/cgroup").read_text())[0]
