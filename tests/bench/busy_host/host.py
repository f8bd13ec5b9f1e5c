"""Create or join a single host, and measure it."""

from __future__ import annotations

import argparse
import http.client
import json
import signal
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from kazoo.exceptions import NoNodeError
from labs import lab

from bootstrap.base.errors import OperatorError
from bootstrap.contracts.zookeeper_session import session
from bootstrap.drivers.docker_cli import docker
from bootstrap.state.secrets import Secrets
from bootstrap.topology import config
from busy_host.growth import Usage

_HERE = Path(__file__).parent
BUSY = _HERE / "busy"


class Host:
    """The only node of an environment of containers."""

    def __init__(self, spec: str) -> None:
        self.spec, self.cluster = spec, config.load(spec)
        self.address = str(self.cluster.nodes[0].address)
        self.container = lab.container(self.cluster.env, self.cluster.nodes[0].name)

    def usage(self) -> dict[str, Usage]:
        """Return the usage of each unit."""
        found = docker("exec", self.container, "python3", "-c", (_HERE / "inside.py").read_text(), timeout=120)
        return {unit: Usage(**used) for unit, used in json.loads(found).items()}

    def nodes(self) -> list[str]:
        """Return the paths of all nodes in ZooKeeper."""
        found, level = [], [""]
        with session(self.cluster, f"super:{Secrets(self.cluster.env).value('zookeeper-super')}") as client:
            while level:
                asked, level = {path: client.get_children_async(path or "/") for path in level}, []
                for path, answer in asked.items():
                    try:
                        level += [f"{path}/{name}" for name in answer.get(timeout=30)]
                    except NoNodeError:
                        continue  # it has just been deleted
                found += level
        return found

    def page(self, app: str) -> str:
        """Return the first word of an application's page through the edge, or the error."""
        try:
            with closing(http.client.HTTPConnection(self.address, timeout=10)) as connection:
                connection.request("GET", "/", headers={"Host": f"{app}.localhost"})
                answer = connection.getresponse()
                return answer.read().decode().partition(" ")[0] if answer.status == 200 else f"HTTP {answer.status}"
        except (OSError, http.client.HTTPException) as error:
            return repr(error)

    def status(self) -> str:
        """Return the problems that `bootstrap status` finds, or an empty text."""
        run = lab.bootstrap("status", "--env", self.spec, timeout=300)
        problems = (run.out + run.err).split(f"\n{self.cluster.env}: ")[-1].partition("\nnext:")[0]
        return f"exit {run.status}: {problems}" if run.status else ""


def add_option(parser: argparse.ArgumentParser) -> None:
    """Add `--env`, whose value is a Host."""

    def running(spec: str) -> Host:
        try:
            host = Host(spec)
        except OperatorError as error:
            parser.error(str(error))
        if host.cluster.driver != "docker" or len(host.cluster.nodes) != 1:
            parser.error(f"{spec} must have one node, and the driver docker")
        return host

    parser.add_argument("--env", type=running, metavar="PATH", help="a running single host (default: create one)")


@contextmanager
def opened(running: Host | None, spec: Path = BUSY) -> Iterator[Host]:
    """Yield the running host. Without one, create a host, and destroy it afterwards."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    host = running or Host(str(spec))
    with ExitStack() as stack:
        if not running:
            stack.callback(subprocess.run, [*lab.BOOTSTRAP, "destroy", "--env", host.spec], check=True)
            subprocess.run([*lab.BOOTSTRAP, "cluster", "--env", host.spec], check=True)
        yield host
