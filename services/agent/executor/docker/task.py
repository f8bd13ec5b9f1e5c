"""Run Docker tasks: a container whose output goes to the sandbox of this executor."""

from __future__ import annotations

import base64
import json
import math
import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from services.agent.executor import database_settings, envelope, probes
from services.agent.executor.database_checks import Sparing
from services.agent.executor.docker import attach, create, data, fence, files, gate, links, private, stop, trees
from services.agent.executor.docker import check as docker_check
from services.agent.executor.docker import log as docker_log
from services.agent.executor.docker.client import CLIENT_FAILED, DockerClient
from services.agent.executor.docker.disk import may_have_quotas, places, quota
from services.agent.executor.docker.run import RunSettings, compose, network_of
from services.agent.executor.sent_limits import disk_limit
from services.agent.executor.survival import Guard
from services.agent.executor.task import DEFAULT_GRACE, Outcome, Running, Task, TaskError, Traces
from services.agent.executor.task_group import TaskGroup
from services.agent.values import Json, grace_period, log
from utopia_lib.readers.docker import Container

POLL_SECONDS = 0.05
SLOW_POLL_SECONDS = 1.0
# How long the daemon may stay silent after the container's first process exited.
SILENT_DAEMON_SECONDS = 60.0
_NAMING = ("MESOS_TASK_ID", "MESOS_CONTAINER_NAME", "MESOS_SANDBOX", "MARATHON_APP_ID", "MARATHON_APP_VERSION")
_KEEPER = "services.agent.kept.main"
_Client = subprocess.Popen[bytes] | attach.Started


class DockerTask(Task):
    """`stop_timeout`: seconds between TERM and KILL for tasks without a kill policy."""

    def __init__(self, info: Json, docker: DockerClient, settings: RunSettings, stop_timeout: float) -> None:
        self._info = info
        self._docker = docker
        self._settings = settings
        limit = disk_limit(info)
        limited = (
            replace(settings, disk_quota=quota(limit, docker.engine())) if limit and may_have_quotas() else settings
        )
        sealed = envelope.opened(info)
        compose(info, limited, sealed)  # an impossible task creates no folder
        setup = sealed.setup if sealed else {}
        trees.pull(docker, setup)
        data.announce(info)
        self._has_data = data.is_written(info["container"])
        with ExitStack() as stack:
            stack.enter_context(data.turn(info["container"]))
            container = data.prepare(info["container"], docker, setup=setup)
            self._trees, copies = trees.place(container, docker, settings.sandbox, setup)
            self._has_writable_trees = any(each["mode"] == "RW" for each in copies)
            container["volumes"] += copies
            self._placed = files.place(container, docker, settings, setup)
            container["volumes"] += self._placed.volumes
            self._line = compose({**info, "container": container}, limited, sealed)
            self._turn = stack.pop_all()
        self._ended, self._stopping = threading.Event(), threading.Event()
        self._deadline = math.inf  # of a stop; after it, the status 137 is from our own kill
        self._guard: Guard | None = None
        self._first_stop = threading.Lock()  # never released: the fence may also stop the container
        self._unfenced: TaskError | None = None
        self._is_gated = gate.is_gated(self._line.options)
        self.default_grace = stop_timeout or DEFAULT_GRACE

    def run(self, started: Callable[[Running], None]) -> Outcome:
        grace = grace_period(self._info.get("kill_policy"))
        seconds = math.ceil(self.default_grace if grace is None else grace)
        name = self._settings.container
        guard = Guard(self._docker.command("stop", "-t", str(seconds), name), stop.script(self._docker, name, seconds))
        self._guard = guard
        line = self._line
        try:
            with (
                self._turn,
                private.provided(
                    line.lines,
                    line.files | self._placed.files,
                    private.ROOT / self._settings.container,
                    self._placed.access,
                ) as more,
            ):
                try:
                    client = self._start([*line.options, *more])
                except OSError as error:
                    raise TaskError(f"Failed to run docker: {error}") from error
                state = self._watch_start(client)
            if state is not None:
                if self._has_data and state.pid and state.networks:
                    threading.Thread(target=self._keep_fence, args=(state, seconds), name="fence", daemon=True).start()
                started(self._running(state))
            status = client.wait()
            if self._is_gated and status:  # `docker start` has the status 1 for its own errors
                status = self._ask_daemon(now) if (now := state or self._docker.inspect()) else status
            elif status == CLIENT_FAILED and state is not None:
                log("docker run lost its daemon; asking what became of the container")
                status = self._ask_daemon(state)
            if self._unfenced:
                raise self._unfenced
            return self._outcome(status, started=state is not None)
        finally:
            self._ended.set()
            guard.dismiss()
            if self._has_writable_trees:
                self._keep_files(f"--copies={self._trees}")
            else:
                trees.remove(self._trees)

    def stop(self, grace: float) -> None:
        """The container may not have started yet, or the daemon may be restarting."""
        if not self._first_stop.acquire(blocking=False):
            return
        self._stopping.set()
        while not (state := self._docker.inspect()) or not state.running:
            if self._ended.wait(POLL_SECONDS * 2):
                return
        self._deadline = deadline = time.monotonic() + grace
        if self._guard:
            self._guard.note_signal()
        stop.signal_once(self._docker, state, grace)
        self._ended.wait(max(0.0, deadline - time.monotonic()))
        while not self._ended.is_set():
            self._docker.stop(0)
            self._ended.wait(POLL_SECONDS * 2)

    def discard(self) -> None:
        """Remove the container and its files as soon as its log has been read. The agent would keep them for longer."""
        state = self._docker.inspect()
        written = state.log if state else ""
        command = self._docker.command("rm", "--volumes", self._settings.container)
        self._keep_files(then=[sys.executable, "-I", docker_log.__file__, written, *command])

    def _keep_fence(self, state: Container, grace: float) -> None:
        try:
            fence.keep(state.pid, state.networks[0].mac, self._ended)
        except TaskError as error:
            self._unfenced = error
            self.stop(min(grace, fence.LEASE_SECONDS))

    def _keep_files(self, *options: str, then: Sequence[str] = ()) -> None:
        """Keep what the container wrote, in a process that outlives this one. So no deployment waits for it."""
        subprocess.Popen(
            [sys.executable, "-Esm", _KEEPER, *options, self._docker.socket_path, self._settings.container, *then],
            cwd=Path(__file__).parents[4],  # has our modules
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )

    def _start(self, options: list[str]) -> _Client:
        program, environment = self._line.program, os.environ | self._line.environment
        options = links.linked(options, network_of(self._info["container"]), self._stopping)
        arguments = [*options, *program]
        if self._is_gated:
            arguments = gate.prepare(self._docker, options, program, environment, self._stopping)
        elif self._docker.direct and not attach.needs_client(options):
            container = create.create(self._docker, options[1:], program, environment)
            if not container:
                raise TaskError(self._outcome(CLIENT_FAILED, started=False).message)
            if self._stopping.is_set():
                raise TaskError("killed before it was started")
            return attach.Started(self._docker.socket_path, container)
        return self._docker.start(arguments, environment)

    def _watch_start(self, client: _Client) -> Container | None:
        """Wait until the daemon reports the start. Return None if the container never started."""
        if isinstance(client, attach.Started):
            state = self._docker.inspect()
            while state is None and client.is_attached():  # it runs, and the daemon is slow
                time.sleep(POLL_SECONDS)
                state = self._docker.inspect()
            return state if state is not None and state.started else None
        while True:
            over = client.poll() is not None  # before the query to the daemon, because a short task has started, too
            state = self._docker.inspect()
            if state is not None and (state.running or state.started):
                return state
            if over:
                return None
            try:
                client.wait(POLL_SECONDS)
            except subprocess.TimeoutExpired:
                continue

    def _running(self, state: Container) -> Running:
        container = self._info["container"]
        address = state.networks[0].address if state.networks else ""
        details: Json = {}
        shown = without_variables([state.document])
        first: Json = {"data": base64.b64encode(json.dumps(shown).encode()).decode()}
        if address:
            network: Json = {
                "ip_addresses": [{"ip_address": address, "protocol": "IPv6" if ":" in address else "IPv4"}]
            }
            if container["docker"].get("network") == "USER":
                network["name"] = network_of(container)
            mappings = container["docker"].get("port_mappings", [])
            if mappings:
                network["port_mappings"] = mappings
            details["container_status"] = {"network_infos": [network]}
            first["labels"] = {"labels": [{"key": "Docker.NetworkSettings.IPAddress", "value": address}]}
        pid = state.pid if network_of(container) != "host" else None
        prober = _Prober(self._docker, state.id, pid, is_database=data.is_database(self._info))
        written = (Path(self._settings.sandbox), *places(state).values())
        return Running(prober, Traces(written, TaskGroup.of_process(state.pid)), details, first)

    def _ask_daemon(self, state: Container) -> int:
        """Return the exit code of a container that was running when the client lost its daemon."""
        silent_since: float | None = None
        while True:
            now = self._docker.inspect()
            if now is None:
                # Without a daemon, the first process shows whether the container lives (live-restore).
                silent_since = None if Path(f"/proc/{state.pid}").exists() else silent_since or time.monotonic()
                if silent_since is not None and time.monotonic() - silent_since > SILENT_DAEMON_SECONDS:
                    log("the Docker daemon is silent and the container's process is gone")
                    return CLIENT_FAILED
                time.sleep(SLOW_POLL_SECONDS)
            elif now.running:
                silent_since = None
                try:
                    attach.follow(self._docker, self._settings.container)
                except OSError as error:
                    log(f"cannot read the container's output: {error}")
                    time.sleep(SLOW_POLL_SECONDS)
                time.sleep(POLL_SECONDS)  # the output ends a moment before the state changes
            else:
                return now.exit_code

    def _outcome(self, status: int, *, started: bool) -> Outcome:
        if not started:
            return Outcome(status or CLIENT_FAILED, f"docker run failed with status {status}; see the sandbox's stderr")
        state = self._docker.inspect()
        if state is not None and state.out_of_memory and time.monotonic() < self._deadline:
            return Outcome(status, f"Container exited with status {status}: it ran out of memory")
        return Outcome(status, f"Container exited with status {status}")


def without_variables(inspected: list[Any]) -> list[Any]:
    """Keep only the variables that name the task. The framework receives the daemon's answer, without encryption."""
    config = inspected[0].get("Config", {})
    kept = [variable for variable in config.get("Env") or [] if variable.partition("=")[0] in _NAMING]
    return [{**inspected[0], "Config": {**config, "Env": kept}}, *inspected[1:]]


class _Prober:
    """Probes the loopback address in the container's network. Commands run in the container."""

    def __init__(self, docker: DockerClient, container: str, pid: int | None, *, is_database: bool) -> None:
        self._docker = docker
        self._container = container
        self._pid = pid
        self._sparing = Sparing() if is_database else None
        self._lacks_settings = is_database

    def http(self, scheme: str, port: int, path: str, timeout: float) -> probes.Answer:
        self._enter()
        return probes.http_get(scheme, port, path, timeout)

    def tcp(self, port: int, timeout: float) -> None:
        self._enter()
        probes.tcp_connect(port, timeout)

    def command(self, command: Json, timeout: float) -> int:
        inside = ["sh", "-c", command.get("value", "")]
        if not command.get("shell", True):
            inside = [command["value"], *command.get("arguments", [])[1:]]
        check = partial(docker_check.exit_status, self._docker.socket_path, self._container, inside, timeout)
        status = self._sparing.status(check) if self._sparing else check()
        if status == 0 and self._lacks_settings:  # before the database is healthy, and so before a release command
            self._lacks_settings = False
            database_settings.apply(self._docker.socket_path, self._container)
        return status

    def _enter(self) -> None:
        """Enter the container's network. Every check has its own thread."""
        if self._pid is not None:
            probes.enter_network_of(self._pid)
