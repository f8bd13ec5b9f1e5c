"""Our side: the commands of `utopia`."""

from __future__ import annotations

import shutil
import subprocess
import sys
import time
from pathlib import Path

import yaml
from clients import marathon_api
from loads.steady_client import SteadyClient
from loads.steady_load import marathon_of

from beside_nomad.machines import HERE, IMAGE, LABEL, Machines, on_host, until

_SETTINGS = {
    "name": "peer",
    "team": "bench",
    "port": 8080,
    "memory": 32,
    "health": {"path": "/", "every": "1s"},
    "update": {"watch": 0},
}


class Utopia:
    """`said` has each line of the commands, with its time."""

    name = "utopia"

    def __init__(self, machines: Machines, folder: Path) -> None:
        self._cluster, self._agent, self._folder = machines.cluster, machines.agent, folder
        self._tag, self._deployed = str(int(time.time())), False
        self.said: list[tuple[float, str]] = []

    def warm_up(self) -> None:
        """Build the image of both tools, and run it once."""
        export = (
            f"id=$(docker create --pull never {marathon_api.IMAGE} true); docker export $id; docker rm $id >/dev/null"
        )
        (self._folder / "rootfs.tar").write_bytes(on_host("docker", "exec", self._agent.container, "sh", "-ec", export))
        for name in ("Dockerfile", "serve"):
            shutil.copy(HERE / name, self._folder)
        self._deploy("v0", "--build")
        self._agent.sh(f"docker tag {self._agent.prove(1, 'v0')[0]['ImageID']} {IMAGE}")
        self.remove()

    def deploy(self, count: int, version: str, canaries: int = 1) -> None:
        """Deploy a version. The count stays as `scale` has set it, and one instance always goes first."""
        self._deploy(version, "--no-build")

    def scale(self, count: int) -> None:
        """Set the number of instances."""
        self._run("scale", str(count))

    def recover(self) -> tuple[float, float]:
        """Kill a container. Return when, and when the scheduler called its replacement healthy."""
        api = marathon_of(self._cluster)
        leader = api.leader()
        api.hosts.sort(key=lambda host: host != leader)

        def healthy() -> set[str]:
            tasks = [task for task in api.get("/v2/apps/bench/peer/tasks")["tasks"] if task["state"] == "TASK_RUNNING"]
            return {task["id"] for task in tasks if any(r["alive"] for r in task.get("healthCheckResults", []))}

        before = healthy()
        began = self._agent.kill(self._agent.containers()[0])
        until("a healthy replacement", lambda: healthy() - before)
        return began, time.time()

    def client(self) -> SteadyClient:
        """Return a client that sends some 20 requests a second through the edge."""
        return SteadyClient(str(self._cluster.with_role("ingress")[0].address), 80, "peer.localhost", pause=0.2)

    def remove(self) -> None:
        """Remove the application."""
        self._run("remove", "--yes")
        self._deployed = False
        self._agent.wait_for(0)

    def close(self) -> None:
        """Remove the application and its image."""
        try:
            if self._deployed:
                self.remove()
        finally:
            self._remove_images()

    def _remove_images(self) -> None:
        images = f"docker images -q --filter label={LABEL} | sort -u | xargs -r docker rmi -f"
        self._agent.sh(f"docker container prune -f --filter label={LABEL}; {images}")
        on_host("sh", "-ec", images)

    def _deploy(self, version: str, build: str) -> None:
        settings = _SETTINGS | {"config": {"VERSION": version}}
        if len(self._cluster.with_role("mesos-agent")) > 1:
            settings["place"] = {"only": {"host": self._agent.node}}
        (self._folder / "utopia.yaml").write_text(yaml.safe_dump(settings))
        self._deployed = True
        self._run("deploy", "--no-verdict", "--tag", self._tag, build)

    def _run(self, *words: str) -> None:
        command = [str(Path(sys.executable).with_name("utopia")), *words, "-e", self._cluster.env]
        with subprocess.Popen(
            command, cwd=self._folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        ) as process:
            lines = [(time.time(), line.strip()) for line in process.stdout if line.strip()]
        if process.returncode:
            output = "\n".join(line for _, line in lines)
            raise RuntimeError(f"utopia {words[0]} exited with {process.returncode}:\n{output}")
        self.said += [*lines, (time.time(), "(the command ends)")]
