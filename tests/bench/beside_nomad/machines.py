"""Look into the cluster's machines, and at the containers of the benchmark's image."""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Callable
from datetime import datetime
from pathlib import Path
from typing import Any
from urllib.parse import quote

from clients.marathon_api import Json
from labs import lab

from bootstrap.topology.model import Cluster

HERE = Path(__file__).parent
IMAGE = "bench-nomad:1"
LABEL = "bench-nomad=yes"  # as in the Dockerfile
_OURS = "filters=" + quote(json.dumps({"label": [LABEL]}))


def on_host(*words: str) -> bytes:
    """Return the output of a program on this computer."""
    return subprocess.run(words, stdout=subprocess.PIPE, timeout=600, check=True).stdout


def until(what: str, probe: Callable[[], Any], every: float = 0.05) -> Any:
    """Return the first true answer. Both tools are asked equally often."""
    return lab.wait_for(what, probe, within=120, every=every)


class Machine:
    """A node, through inside.py."""

    def __init__(self, env: str, node: str) -> None:
        self.node, self.container = node, lab.container(env, node)
        self._inside: subprocess.Popen[str] | None = None

    def ask(self, *request: object) -> Any:
        """Call a function of inside.py. Raise OSError."""
        if self._inside is None:
            words = ["docker", "exec", "-i", self.container, "python3", "-c", (HERE / "inside.py").read_text()]
            self._inside = subprocess.Popen(
                words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, start_new_session=True
            )
        try:
            print(json.dumps(request), file=self._inside.stdin, flush=True)
            reply = json.loads(self._inside.stdout.readline() or '{"error": "no answer; does the machine run?"}')
        except KeyboardInterrupt:
            self.close()  # or the clean-up would read this request's answer
            raise
        if "error" in reply:
            raise OSError(f"{self.node}: {reply['error']}")
        return reply["value"]

    def sh(self, script: str, text: str = "") -> str:
        """Return the output of a script that reads `text`."""
        return self.ask("run", ["sh", "-ec", script], text)

    def close(self) -> None:
        """End inside.py."""
        if self._inside:
            self._inside.communicate()
        self._inside = None


class Agent(Machine):
    """The node whose engine both tools use. Only one of them has containers at a time."""

    def containers(self) -> list[Json]:
        """Return those that run."""
        return json.loads(self.ask("docker", "GET", f"/containers/json?{_OURS}"))

    def wait_for(self, count: int) -> None:
        """Wait until exactly so many run."""
        until(f"{count} containers", lambda: len(self.containers()) == count, 0.1)

    def started(self, container: Json) -> float:
        """Return when the engine started it."""
        state = json.loads(self.ask("docker", "GET", f"/containers/{container['Id']}/json"))["State"]
        return datetime.fromisoformat(state["StartedAt"]).timestamp()

    def kill(self, container: Json) -> float:
        """Kill it, and return when."""
        began = time.time()
        self.ask("docker", "POST", f"/containers/{container['Id']}/kill")
        return began

    def events(self, began: float, ended: float) -> list[Json]:
        """Return what the engine did in that time."""
        text = self.ask("docker", "GET", f"/events?since={began:.9f}&until={ended:.9f}&{_OURS}")
        return [json.loads(line) for line in text.splitlines()]

    def prove(self, count: int, version: str) -> list[Json]:
        """Ask each container for its version, and return them."""
        found = self.containers()
        ports = [next(p["PublicPort"] for p in c["Ports"] if p.get("PublicPort") and p["Type"] == "tcp") for c in found]
        pages = [self.ask("get", port, "/").strip() for port in ports]
        if pages != [version] * count:
            raise RuntimeError(f"expected {count} times {version}, but found {pages}")
        return found


class Machines:
    """All nodes. `agent` and `control` are the first of their kind."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.agent = Agent(cluster.env, cluster.with_role("mesos-agent")[0].name)
        self.all = {node.name: Machine(cluster.env, node.name) for node in cluster.nodes}
        self.all[self.agent.node] = self.agent
        self.control = self.all[cluster.with_role("marathon")[0].name]

    def close(self) -> None:
        """Leave them."""
        for machine in self.all.values():
            machine.close()
