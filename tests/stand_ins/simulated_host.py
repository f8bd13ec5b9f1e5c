"""Answer what a console asks the host of a simulated Mesos: sandboxes, `data` folders, written files and `exec`.

No command runs. `commands` lists each one with its application and its input, and its output is a fixed line.
"""

from __future__ import annotations

import asyncio
import base64
import contextlib
import json
import struct
import time
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs

from stand_ins.mesos_simulator import RUNS, MesosSimulator
from stand_ins.simulated_agent import Json, SimulatedTask

OUTPUT = b"the output\n"
_HEAD = struct.Struct(">cI")  # of a message of `exec`: kind and size
_DATA = "/var/lib/utopia-data/"


class SimulatedHost:
    """A run of `./slow` creates the file `started` in `signals`, and lasts until the file `finish` exists.

    A run of `false` fails, and so does an instance with the tag `broken`. `written`: the files of each instance.
    """

    def __init__(self, mesos: MesosSimulator, signals: Path, *, allows_exec: bool, written: list[str]) -> None:
        self._mesos, self._signals, self._allows_exec, self._written = mesos, signals, allows_exec, written
        self.commands: list[Json] = []
        self.folders: set[str] = set()
        mesos.behaviour = self._launch

    def _launch(self, mesos: MesosSimulator, task: SimulatedTask) -> None:
        self.folders |= _folders(task)
        command = task.info.get("command", {})
        variables = {each["name"]: each.get("value") for each in command.get("environment", {}).get("variables", ())}
        if ".instance-" in task.id:
            RUNS(mesos, task)
            if task.info.get("container", {}).get("docker", {}).get("image", "").endswith(":broken"):
                mesos.end_task(task.id, message="Container exited with status 1")
            return
        words = list(filter(None, [command.get("value"), *command.get("arguments", ())]))
        self.commands.append({"app": variables["MARATHON_APP_ID"], "run": words})
        mesos.update(task, "TASK_STARTING")
        if '"utopia-input"' not in json.dumps(task.info):
            mesos.update(task, "TASK_RUNNING")
            self._finish(task, words)

    def _finish(self, task: SimulatedTask, words: list[str]) -> None:
        if "./slow" in words and task.state == "TASK_RUNNING" and not (self._signals / "finish").exists():
            (self._signals / "started").touch()
            self._mesos.later(0.05, lambda: self._finish(task, words))
        else:
            state, status = ("TASK_FAILED", 1) if "false" in words else ("TASK_FINISHED", 0)
            self._mesos.update(task, state, message=f"Container exited with status {status}")

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Answer one request."""
        with contextlib.closing(writer), contextlib.suppress(ConnectionError, asyncio.IncompleteReadError):  # it left
            head = (await reader.readuntil(b"\r\n\r\n")).decode()
            method, target, _ = head.split(" ", 2)
            size = int(head.lower().partition("content-length:")[2].partition("\r")[0] or 0)
            body = json.loads(await reader.readexactly(size) or "{}")
            path, _, query = target.partition("?")
            if path == "/v1/exec" and self._allows_exec:
                await self._session(body, reader, writer)
                return
            status, document = self._answer(method, path, parse_qs(query), body)
            text = json.dumps(document)
            headers = f"Content-Type: application/json\r\nContent-Length: {len(text)}\r\nConnection: close"
            writer.write(f"HTTP/1.1 {status} -\r\n{headers}\r\n\r\n{text}".encode())

    def _answer(self, method: str, path: str, query: dict[str, list[str]], body: Json) -> tuple[int, Any]:
        match method, *path.split("/")[1:]:
            case "POST", "api", "v1" if wanted := body.get("read_file"):
                whole = OUTPUT if wanted["path"].endswith("stdout") else b""
                data = base64.b64encode(whole[wanted["offset"] :][: wanted["length"]]).decode()
                return 200, {"read_file": {"data": data, "size": len(whole)}}
            case "POST", "v1", "exec":
                return 403, {"reason": "off", "error": "exec is switched off on this agent"}
            case "GET", "v1", "written":
                files = [{"path": each, "is_database": False, "only_at_start": False} for each in self._written]
                return 200, {"tasks": {each: {"files": files, "complete": True, "image": {}} for each in query["task"]}}
            case "GET", "v1", "databases":
                report = json.dumps({"at": time.time(), "cause": "", "code": ""})
                return 200, {"databases": {each: {"report": report, "now": time.time()} for each in query["of"]}}
            case "GET", "v1", "data":
                starts = tuple(f"{each}/" for each in query.get("of", ())) or ("",)
                used = set().union(*map(_folders, self._mesos.tasks.values()))
                found = sorted(each for each in self.folders if f"{each}/".startswith(starts))
                return 200, {"folders": [{"app": each, "bytes": 4096, "in_use": each in used} for each in found]}
            case "DELETE", "v1", "data", team, name:
                if f"{team}/{name}" not in self.folders:
                    return 404, {"error": "there is no such folder"}
                self.folders.remove(f"{team}/{name}")
                return 200, {"finished": True}
            case _, "v1", "moves", _, _, "lost":
                return 200, {"lost": False}
        return 400, {"error": f"the simulated host does not know {method} {path}"}

    async def _session(self, request: Json, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        def send(kind: bytes, data: bytes) -> None:
            writer.write(_HEAD.pack(kind, len(data)) + data)

        seen = {key: request[key] for key in ("app", "command", "port") if request.get(key)} | {"input": ""}
        self.commands.append(seen)
        writer.write(b"HTTP/1.1 101 Switching Protocols\r\n\r\n")
        while True:
            kind, size = _HEAD.unpack(await reader.readexactly(_HEAD.size))
            data = await reader.readexactly(size)
            if kind == b"I":
                if not data:
                    break
                seen["input"] += data.decode()
                send(b"C", struct.pack(">I", size))
        if request.get("attach"):
            self._mesos.update(task := self._mesos.tasks[request["task"]], "TASK_RUNNING")
            self._finish(task, [])
        else:
            send(b"1", OUTPUT)
        send(b"X", json.dumps({"exitStatus": int(request["command"] == ["false"])}).encode())
        await reader.read()


def _folders(task: SimulatedTask) -> set[str]:
    paths = (each.get("host_path", "") for each in task.info.get("container", {}).get("volumes", ()))
    return {"/".join(each.removeprefix(_DATA).split("/")[:2]) for each in paths if each.startswith(_DATA)}
