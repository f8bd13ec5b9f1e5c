"""Read the resources and the user of a container from the file that the agent writes before it starts one."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path

from services.agent.executor.protobuf import double, fields
from services.agent.executor.sent_limits import Limits, sent


@dataclass
class Resources:
    """Requested amounts and limits by name (cpus, mem in MB). A limit can be infinite."""

    requests: dict[str, float] = field(default_factory=dict)
    limits: dict[str, float] = field(default_factory=dict)

    def limit(self, name: str) -> float:
        """Return the limit, which is the request unless the framework set one."""
        return self.limits.get(name, self.requests.get(name, 0.0))

    def add_request(self, message: bytes) -> None:
        """Add a Resource: name = 1, scalar = 3. A name can occur twice: reserved and unreserved."""
        parts = dict(fields(message))
        if 3 in parts:
            name = parts[1].decode()
            self.requests[name] = self.requests.get(name, 0.0) + _scalar(parts[3])

    def add_limit(self, message: bytes) -> None:
        """Add an entry of a map<string, Value.Scalar>."""
        parts = dict(fields(message))
        self.limits[parts[1].decode()] = _scalar(parts[2])


@dataclass
class ContainerConfig:
    """`container`: executor and task together. `task`: only the task."""

    user: str = ""
    container: Resources = field(default_factory=Resources)
    task: Resources = field(default_factory=Resources)
    most: Limits = field(default_factory=Limits)


def read(file: Path) -> ContainerConfig:
    """Read a ContainerConfig: user = 4, task_info = 9, resources = 13, limits = 16. Its size comes first."""
    found = ContainerConfig()
    for number, content in fields(file.read_bytes()[4:]):
        if number == 4:
            found.user = content.decode()
        elif number == 9:
            _read_task(content, found)
        elif number == 13:
            found.container.add_request(content)
        elif number == 16:
            found.container.add_limit(content)
    return found


def _read_task(message: bytes, found: ContainerConfig) -> None:
    """Read a TaskInfo: resources = 4, data = 6, limits = 15."""
    for number, content in fields(message):
        if number == 4:
            found.task.add_request(content)
        elif number == 6:
            found.most = sent(content)
        elif number == 15:
            found.task.add_limit(content)


def _scalar(message: bytes) -> float:
    return double(dict(fields(message))[1])
