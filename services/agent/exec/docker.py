"""Start a command in the container of a task, with Docker's exec API."""

from __future__ import annotations

import http.client
import json
import select
import socket
import struct
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from services.agent.exec.processes import Processes
from services.agent.exec.request import RefusedError, Request
from services.agent.executor.docker.client import Daemon
from services.agent.values import Json

SHELLS = ("bash", "sh", "/bin/sh")  # the first one that the image has
START_SECONDS = 30.0
END_SECONDS = 10.0  # between the end of the output and the exit status
POLL_SECONDS = 0.005
MOST_BUFFERED = 32 * 1024 * 1024  # of output, at the start and after the exit of the command
# Docker always has such keys, and holds back the first one until the next. Its default starts with Ctrl-P.
DETACH_KEYS = ",".join(["ctrl-^", "ctrl-@", "ctrl-_", "ctrl-]"] * 4)
PIECE_HEAD = struct.Struct(">BxxxI")  # of a piece of output without a terminal: 1 or 2, and its size
_MISSING = ("executable file not found", "no such file or directory")


class DockerError(OSError):
    """Docker does not answer, or reports an error."""

    def __init__(self, text: str, status: int = 0) -> None:
        super().__init__(text)
        self.status = status


class Command:
    """One exec instance. `stream` takes its input and has its output; `buffered` is what was read from it."""

    def __init__(self, docker_socket: str, container: str, request: Request, words: list[str]) -> None:
        self._docker, self._container, self._request = docker_socket, container, request
        self._words = words
        self.terminal = bool(request.term)
        self.buffered = bytearray()
        self.output_ended = False
        self._piece = (0, 0)  # the stream of the current piece, and the number of its bytes that are still to come
        self._open()
        try:
            self.processes = Processes(self._started(), container)
        except BaseException:
            self.stream.close()
            raise

    def read(self) -> None:
        """Add the output that has arrived to `buffered`."""
        try:
            data = self.stream.recv(256 * 1024)
        except BlockingIOError:
            return
        except ConnectionResetError:  # follows the last output if the command has not read all of its input
            data = b""
        self.buffered += data
        self.output_ended = not data

    def take(self, most: int) -> tuple[int, bytes]:
        """Remove up to `most` bytes of output from `buffered`. Return them with their stream: 1 or 2."""
        if self.terminal:
            self._piece = (1, most)
        while not self._piece[1] and len(self.buffered) >= PIECE_HEAD.size:
            self._piece = PIECE_HEAD.unpack_from(self.buffered)
            del self.buffered[: PIECE_HEAD.size]
        number, left = self._piece
        data = bytes(self.buffered[: min(most, left)])
        del self.buffered[: len(data)]
        self._piece = (number, left - len(data))
        return number, data

    def resize(self, rows: int, columns: int) -> None:
        """Set the size of the terminal. Raise DockerError."""
        try:
            call(self._docker, "POST", f"{self._path}/resize?h={rows}&w={columns}")
        except DockerError:
            if self.processes.running():
                raise

    def exit_status(self) -> int:
        """Return the exit status, after the end of the output. Raise DockerError."""
        end = time.monotonic() + END_SECONDS
        while (status := call(self._docker, "GET", f"{self._path}/json")["ExitCode"]) is None:
            if time.monotonic() > end:
                raise DockerError("Docker has closed the connection to the command")
            time.sleep(10 * POLL_SECONDS)
        return int(status)

    def abandon(self, *, begun: bool, whole: bool) -> None:  # noqa: ARG002 - they matter for a run
        """Handle the loss of the client. `begun` and `whole`: it has sent some, and all of the input."""
        self.processes.stop()

    def _open(self) -> None:
        created = call(self._docker, "POST", f"/containers/{self._container}/exec", self._definition())
        self._path = f"/exec/{created['Id']}"
        self.stream = attached(self._docker, f"{self._path}/start", {"Detach": False, "Tty": self.terminal})

    def _definition(self) -> Json:
        """Without `User`, the command has the user of the container."""
        request = self._request
        definition = {"Cmd": self._words, "Privileged": False, "Tty": self.terminal}
        definition |= dict.fromkeys(("AttachStdin", "AttachStdout", "AttachStderr"), True)
        if self.terminal:
            size = [request.rows, request.columns]  # Docker 20.10 ignores it
            definition |= {"Env": [f"TERM={request.term}"], "ConsoleSize": size, "DetachKeys": DETACH_KEYS}
        return definition

    def _started(self) -> int:
        """Return the process id. Raise RefusedError if the command cannot start: then Docker's message is the output.

        Read meanwhile. If a quick command has exited, Docker answers only after its output is read, or dropped.
        """
        with ThreadPoolExecutor(1) as pool:
            asking = pool.submit(pid_of, self._docker, self._path)
            while not asking.done() and not self.output_ended and len(self.buffered) < MOST_BUFFERED:
                self._wait_for_output(POLL_SECONDS)
            if pid := asking.result():
                return pid
        end = time.monotonic() + END_SECONDS
        while not self.output_ended and time.monotonic() < end:
            self._wait_for_output(1.0)
        message = self.take(4096)[1].decode(errors="replace").strip()
        reason = "no program" if any(text in message for text in _MISSING) else "cannot start"
        raise RefusedError(422, reason, message.rpartition("exec: ")[2].removesuffix(": unknown"))

    def _wait_for_output(self, seconds: float) -> None:
        if select.select([self.stream], [], [], seconds)[0]:
            self.read()


def pid_of(docker_socket: str, path: str) -> int:
    """Wait for the start of an exec instance. Return 0 if it has failed. Raise DockerError."""
    end = time.monotonic() + START_SECONDS
    while time.monotonic() < end:
        state = call(docker_socket, "GET", f"{path}/json")
        if state["Pid"] or state["ExitCode"] is not None:
            return int(state["Pid"])
        time.sleep(POLL_SECONDS)
    raise DockerError(f"Docker has not started the command within {START_SECONDS:g} s")


def start(docker_socket: str, request: Request) -> Command:
    """Start the command, or a shell. Raise RefusedError and DockerError."""
    try:
        container = container_of(docker_socket, request)
        if request.command:
            return Command(docker_socket, container, request, request.command)
        return _shell(docker_socket, container, request)
    except DockerError as error:
        if error.status in (http.HTTPStatus.NOT_FOUND, http.HTTPStatus.CONFLICT):  # it has just stopped, or is paused
            raise RefusedError(404, "no container", str(error)) from error
        raise


def variables_of_users(docker_socket: str, folder: Path) -> Iterator[dict[str, str]]:
    """Yield the variables of each running container that has this folder of the host. Raise DockerError."""
    for listed in call(docker_socket, "GET", "/containers/json"):
        sources = (Path(mount.get("Source") or "/").resolve() for mount in listed.get("Mounts") or ())
        if any(source.is_relative_to(folder.resolve()) for source in sources):
            try:
                found = call(docker_socket, "GET", f"/containers/{listed['Id']}/json")
            except DockerError as error:
                if error.status == http.HTTPStatus.NOT_FOUND:  # it has just ended
                    continue
                raise
            yield dict(each.partition("=")[::2] for each in found["Config"]["Env"] or ())


def _shell(docker_socket: str, container: str, request: Request) -> Command:
    for shell in SHELLS:
        try:
            return Command(docker_socket, container, request, [shell])
        except RefusedError as error:
            if error.reason != "no program":
                raise
    raise RefusedError(422, "no shell", f"it has none of {', '.join(SHELLS)}")


def container_of(docker_socket: str, request: Request) -> str:
    """Return the id of the task's container, if the task belongs to the application.

    Any application can give its container any label. Only the scheduler sets these two variables.
    """
    query = urlencode({"all": int(request.attach), "filters": json.dumps({"label": [f"MESOS_TASK_ID={request.task}"]})})
    wanted = {f"MARATHON_APP_ID={request.app}", f"MESOS_TASK_ID={request.task}"}
    for listed in call(docker_socket, "GET", f"/containers/json?{query}"):
        found = call(docker_socket, "GET", f"/containers/{listed['Id']}/json")
        own = {each for each in found["Config"]["Env"] or () if each.startswith(("MARATHON_APP_ID=", "MESOS_TASK_ID="))}
        if own == wanted and found["Name"].startswith("/mesos-"):
            if found["HostConfig"]["Privileged"]:
                raise RefusedError(403, "privileged", "a command in it would have all rights on the host")
            return str(found["Id"])
    raise RefusedError(404, "no container", "no running Docker container belongs to this task of the application")


def call(docker_socket: str, method: str, path: str, document: Json | None = None) -> Any:
    """Return the document of Docker's answer. Raise DockerError."""
    daemon = Daemon(docker_socket)
    try:
        daemon.request(method, path, document and json.dumps(document), {"Content-Type": "application/json"})
        response = daemon.getresponse()
        body = response.read()
    except (OSError, http.client.HTTPException) as error:
        raise DockerError(f"Docker does not answer: {error}") from error
    finally:
        daemon.close()
    if response.status >= http.HTTPStatus.BAD_REQUEST:
        raise DockerError(
            f"Docker answered {response.status}: {body.decode(errors='replace').strip()}", response.status
        )
    return json.loads(body) if body.strip() else None


def attached(docker_socket: str, path: str, document: Json | None) -> socket.socket:
    """Return a connection that has become the command's stream, and does not block. Raise DockerError."""
    daemon = Daemon(docker_socket)
    headers = {"Content-Type": "application/json", "Connection": "Upgrade", "Upgrade": "tcp"}
    head = b""
    try:
        daemon.request("POST", path, document and json.dumps(document), headers)
        # Byte by byte: http.client would read ahead, and keep the first output.
        while not head.endswith(b"\r\n\r\n") and (byte := daemon.sock.recv(1)):
            head += byte
    except OSError as error:
        daemon.close()
        raise DockerError(f"Docker does not answer: {error}") from error
    if not head.startswith(b"HTTP/1.1 101 "):
        daemon.close()
        raise DockerError(f"Docker does not start the command: {head[:40]!r}")
    stream: socket.socket = daemon.sock
    stream.setblocking(False)
    return stream
