"""Run a container on this machine, and find out what the application in it does."""

from __future__ import annotations

import ipaddress
import os
import re
import socket
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import Any

from utopia.client.machine import container_files, data_owner, docker, image_settings, tree_volumes
from utopia.client.screen import redrawing
from utopia_lib.model.definition.application import Access

_LISTENS = "0A"  # state of a socket in /proc/net/tcp
_LOOPBACK = re.compile(r"(0{16}FFFF0000)?.{6}7F|0{24}01000000")  # 127.0.0.0/8, also as IPv6, and ::1
_RESOLVER = "0B00007F"  # 127.0.0.11, where Docker itself listens in a network of its user
_OF_CLIENT = re.compile(r"(DOCKER|CONTAINERS?|PODMAN|XDG|SSL|SSH)_.*|.*_PROXY|HOME|TMPDIR|GO[A-Z]+", re.IGNORECASE)
_STAMPED = re.compile(r"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)[.\d]*(Z|[+-]\d\d:\d\d) ?(.*)")


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """How to start a container. `ports`: port in the container -> port on this machine, or 0 for any free one."""

    ports: Mapping[int, int]
    variables: Mapping[str, str] = field(repr=False)
    memory: int = 0  # MiB
    cpu: float = 0.0  # cores
    command: Sequence[str] = ()
    more: Sequence[str] = ()  # options of `docker run`
    files: Mapping[str, bytes] = field(default_factory=dict, repr=False)  # by their path in the container
    access: Mapping[str, Access] = field(default_factory=dict)  # for some of the files
    owned: Sequence[str] = ()  # folders that the container's user gets
    data: Sequence[str] = ()  # folders that the image's user gets if they are new
    prepare: Callable[[str], None] | None = None  # gets the container's id before the start
    trees: Mapping[str, tree_volumes.Copy] = field(default_factory=dict, repr=False)  # the folders of `files`


@dataclass(frozen=True, slots=True)
class Container:
    """A container that was started here."""

    id: str

    @property
    def exit_status(self) -> int | None:
        """Return the exit status, or None while it runs."""
        state = self._state()
        return None if state["Running"] else int(state["ExitCode"])

    @property
    def is_out_of_memory(self) -> bool:
        """Return whether it was killed at its memory limit."""
        state = self._state()  # Docker sets OOMKilled also if only a child was killed
        return bool(state.get("OOMKilled")) and state["ExitCode"] == 137

    def port(self, inside: int, *, udp: bool = False) -> int:
        """Return the port on this machine that leads to a port of the container."""
        named = f"{inside}/{'udp' if udp else 'tcp'}"
        output = docker.run(["port", self.id, named], what=f"port {inside} is not published")
        return int(output.splitlines()[0].rpartition(":")[2])

    def listening(self) -> tuple[list[int], list[int]] | None:
        """Return the TCP ports that others can reach, and those only open inside the container.

        Return None if they cannot be read: the engine is on another machine, and the image has no `cat`.
        """
        return ports_in(self._sockets())

    def _sockets(self) -> str:
        process = Path(f"/proc/{self._state()['Pid']}")
        with suppress(OSError):  # not Linux, or the engine runs in a virtual machine
            if self.id.encode() in (process / "cgroup").read_bytes():
                return "".join(table.read_text(encoding="ascii") for table in (process / "net").glob("tcp*"))
        return docker.attempt(["exec", self.id, "cat", "/proc/net/tcp", "/proc/net/tcp6"]).stdout

    def _state(self) -> dict[str, Any]:
        return dict(docker.inspect("container", self.id, what="the container is gone")["State"])

    def memory(self) -> int:
        """Return the memory of its processes in MiB, rounded up."""
        columns = ["pid", "rss"] if docker.is_podman() else ["-eo", "pid,rss"]
        output = docker.run(["top", self.id, *columns], what="the memory of the container cannot be measured")
        return sum(map(int, re.findall(r"^ *\d+[ \t]+(\d+)", output, re.MULTILINE))) // 1024 + 1

    def last_lines(self, number: int = 10) -> list[str]:
        """Return the end of its log."""
        return redrawing.of(docker.start(["logs", "--tail", str(number), self.id]).communicate()[0])[-number:]

    def follow(self) -> Iterator[tuple[float, str]]:
        """Yield the lines of its log with their Unix times, until it ends."""
        with docker.start(["logs", "--follow", "--timestamps", self.id]) as process:
            try:
                for line in process.stdout or ():
                    if found := _STAMPED.match(line):
                        at = datetime.strptime(found[1] + found[2], "%Y-%m-%dT%H:%M:%S%z").timestamp()
                        text = found[3].rstrip("\r")
                        yield at, redrawing.last_state(text) if "\r" in text else text  # other lines keep their colours
                    else:  # a message of the engine
                        yield time.time(), line.rstrip("\n")
            finally:
                process.terminate()

    def stop(self, seconds: int) -> None:
        """Stop it, and kill it if it does not end in time."""
        docker.attempt(["stop", "-t", str(seconds), self.id])


@contextmanager
def started(image: str, options: Options) -> Iterator[Container]:
    """Run a container for the time of the block."""
    inner = {path: content for path, content in options.files.items() if tree_volumes.holds(options.trees, path)}
    others = {path: content for path, content in options.files.items() if path not in inner}
    user = [each for each in options.more if each.startswith("--user=")]
    add = partial(container_files.copy, files=inner, access=options.access, owned=())
    with (
        tree_volumes.filled(image, options.trees, user, add) as mounts,
        _started(image, replace(options, files=others, more=[*options.more, *mounts])) as container,
    ):
        yield container


@contextmanager
def _started(image: str, options: Options) -> Iterator[Container]:
    words = ["create"]  # a failed `run` would leave a container behind
    words += [f"--publish=127.0.0.1:{outside or ''}:{inside}" for inside, outside in options.ports.items()]
    if options.memory:  # without swap, as on the platform
        words += [f"--memory={options.memory}m", f"--memory-swap={options.memory}m"]
    if options.cpu:
        words.append(f"--cpus={options.cpu}")
    with _variables(options.variables) as (named, environment):
        command = [*words, *named, *options.more, image, *options.command]
        container = Container(
            docker.run(command, what="the container cannot be started", environment=environment).strip()
        )
    try:
        data_owner.give(container.id, options.data)
        if options.files or options.owned:
            container_files.copy(container.id, options.files, options.access, options.owned)
        tree_volumes.fill_data(container.id, options.trees)
        if options.prepare:
            options.prepare(container.id)
        docker.run(["start", container.id], what="the container cannot be started")
        yield container
    finally:
        docker.attempt(["rm", "--force", "--volumes", *(["--time=0"] if docker.is_podman() else []), container.id])


@contextmanager
def _variables(variables: Mapping[str, str]) -> Iterator[tuple[list[str], dict[str, str]]]:
    """Yield options and environment for `docker`. No value is an argument, which every user of the machine can read.

    A variable that `docker` itself would obey goes through a private file. Such a file cannot hold several lines.
    """
    filed = {
        name: value
        for name, value in variables.items()
        if (name in os.environ or _OF_CLIENT.fullmatch(name)) and not re.search("[\n\r]", value)
    }
    environment = {name: value for name, value in variables.items() if name not in filed}
    with tempfile.TemporaryDirectory(prefix="utopia-") as folder:
        file = Path(folder, "variables")
        file.write_bytes("".join(f"{name}={value}\n" for name, value in filed.items()).encode())
        yield [*(f"--env={name}" for name in environment), *([f"--env-file={file}"] if filed else [])], environment


def ports_in(table: str) -> tuple[list[int], list[int]] | None:
    """Return the reachable and the hidden ports in /proc/net/tcp. Return None for other text, such as an error."""
    if "local_address" not in table:
        return None
    rows = [line.split() for line in table.splitlines() if re.match(r"\s*\d+:", line)]
    sockets = [row[1].partition(":") for row in rows if row[3] == _LISTENS and not row[1].startswith(_RESOLVER)]
    reachable = {int(port, 16) for address, _, port in sockets if not _LOOPBACK.fullmatch(address)}
    return sorted(reachable), sorted({int(port, 16) for _, _, port in sockets} - reachable)


def volumes(image: str) -> list[str]:
    """Return the folders that the image names with VOLUME."""
    return sorted({f"/{folder.strip('/')}" for folder in image_settings.of(image).config.get("Volumes") or {}})


def exposed(image: str) -> list[int]:
    """Return the ports that the image names with EXPOSE."""
    config = image_settings.of(image).config
    return sorted(int(port.partition("/")[0]) for port in config.get("ExposedPorts") or {} if port.endswith("/tcp"))


def is_free(port: int, address: str = "127.0.0.1") -> bool:
    """Return whether a port of this machine is free."""
    with socket.socket() as probe:
        if sys.platform == "linux":  # other systems would share the port with its user
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((address, port))
        except OSError:
            return False
    return True


def shared_address() -> str:
    """Return where to publish a port for other containers. Docker Desktop leads them to the loopback address."""
    if docker.is_podman():
        return "127.0.0.1"
    address = gateway()
    return address if is_free(0, address) else "127.0.0.1"


def gateway() -> str:
    """Return the address of this machine in the containers' network."""
    network = docker.inspect("network", "bridge", what="Docker has no network `bridge`")
    config = network["IPAM"]["Config"][0]
    return str(config.get("Gateway") or next(ipaddress.ip_network(config["Subnet"]).hosts()))
