"""Define the input of a check, and its findings."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Literal

from bootstrap.base import paths
from bootstrap.drivers import routes
from bootstrap.health.net import SECONDS, Login
from bootstrap.topology.config import env_option
from bootstrap.topology.model import Cluster
from utopia_lib.messages.host_report import HostReport

# `unasked`: unknown, because it cannot be queried from outside. `firing`: an alert, or a warning.
# `unknown`: it should be known, but this computer gets no answer. `affected`: an effect of a dead host.
State = Literal["ok", "degraded", "failed", "unasked", "firing", "unknown", "affected"]
STOPPED, DEAD = "its machine does not run", "it is dead or cut off"  # how the only finding about such a node starts


@dataclass(frozen=True, slots=True)
class Health:
    """One finding. `node` is "" if it is about the whole role. `next_step` is a command. Alerts have a `severity`.

    `follows`: nodes or applications (TEAM/NAME) whose loss alone would explain it.
    """

    role: str
    node: str
    state: State
    detail: str
    next_step: str = ""
    severity: str = ""
    follows: tuple[str, ...] = field(default=(), compare=False)

    @property
    def wrong(self) -> bool:
        """Return whether someone must act."""
        return self.state in ("degraded", "failed", "unknown") or self.severity == "critical"


@dataclass(frozen=True)
class View:
    """The input of checks. `operator` is the login for Mesos, None if the environment was never set up.

    `logins`: name of a secret -> the operator's login with it, if the secret exists.
    `hosts`: what the nodes report about themselves. The check of `base` fills it, so each node is queried once.
    `witnesses`: node -> another service -> whether that still has the node. The checks fill it.
    """

    cluster: Cluster
    operator: Login | None = None
    seconds: float = SECONDS
    logins: Mapping[str, Login] = field(default_factory=dict)
    hosts: dict[str, HostReport] = field(default_factory=dict, compare=False, repr=False)
    witnesses: dict[str, dict[str, bool]] = field(default_factory=dict, compare=False, repr=False)

    def __post_init__(self) -> None:
        routes.use(self.cluster)

    def witness(self, service: str, nodes: Iterable[str], *, has_them: bool) -> None:
        """Record whether a service on other hosts still has these nodes."""
        for node in nodes:
            self.witnesses.setdefault(node, {})[service] = has_them

    def journal(self, node: str, unit: str) -> str:
        """Return the command that shows the log of a unit."""
        return f"bootstrap ssh --env {self._env} {node} -- journalctl -n 50 -u {unit}"

    def unit(self, role: str) -> str:
        """Return the unit that provides the role, whatever the provider."""
        return self.cluster.roles[role].unit

    @property
    def ca(self) -> Path:
        """Return the file of the environment's CA. It is missing before the first run."""
        return paths.state_dir(self.cluster.env) / "ca" / "ca.crt"

    @property
    def converge(self) -> str:
        """Return the command that repairs what differs from the files."""
        return self.command("cluster")

    def command(self, name: str) -> str:
        """Return one of our commands for this environment."""
        return f"bootstrap {name} --env {self._env}"

    @cached_property
    def _env(self) -> str:
        """Return the value of `--env`. It takes a look at the disk, and thousands of findings need it."""
        return env_option(self.cluster)


Check = Callable[[View], list[Health]]
