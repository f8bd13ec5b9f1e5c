"""The peer's side: one process of Nomad, as server and client, inside our agent's machine."""

from __future__ import annotations

import json
import time
from pathlib import Path
from typing import Any

from clients.marathon_api import Json
from real_servers.backup_servers import from_conda_forge

from beside_nomad.machines import HERE, IMAGE, LABEL, Agent, on_host, until

UNIT = "bench-nomad"
_FOLDER = f"/var/tmp/{UNIT}"
_ALLOCATION = "com.hashicorp.nomad.alloc_id"


def install() -> Path:
    """Return the program. Another version may probe more clouds than agent.hcl switches off."""
    return from_conda_forge("nomad=1.6.3", "nomad")


class Nomad:
    """Its commands return at once. Then its API says when the deployment has succeeded."""

    name = "nomad"

    def __init__(self, agent: Agent, program: Path) -> None:
        self._agent, self._program, self._cgroup = agent, program, ""

    def warm_up(self) -> None:
        """Start Nomad, and run the image once."""
        sh = self._agent.sh
        if used := sh("ss -Hltnp 'sport = :4646 or sport = :4647 or sport = :4648'"):
            raise RuntimeError(f"Nomad's ports on {self._agent.node} are in use:\n{used}")
        sh(f"mkdir {_FOLDER}")
        parent = sh("""awk -F: '$2 == "cpuset" { print $3 }' /proc/1/cgroup""").strip()
        self._cgroup = f"{parent.rstrip('/')}/{UNIT}" if parent else "nomad.slice"
        sh(f"cat >{_FOLDER}/agent.hcl", _filled("agent.hcl", folder=_FOLDER, cgroup=self._cgroup))
        on_host("docker", "cp", str(self._program), f"{self._agent.container}:{_FOLDER}/nomad")
        self._run("config", "validate", f"{_FOLDER}/agent.hcl")
        sh(
            f"systemd-run --quiet --collect --unit {UNIT} -E CHECKPOINT_DISABLE=1 -p TasksMax=infinity "
            f"-p TimeoutStopSec=20 -p StandardOutput=append:{_FOLDER}/log "
            f"{_FOLDER}/nomad agent -config {_FOLDER}/agent.hcl"
        )
        until("the start of Nomad", self._ready, 0.3)
        self.deploy(1, "v0")
        self._agent.prove(1, "v0")
        self.remove()

    def deploy(self, count: int, version: str, canaries: int = 1) -> None:
        """Deploy a version."""
        former = self._deployment().get("ID")
        job = _filled("job.hcl", count=count, version=version, canary=canaries, image=IMAGE)
        self._run("job", "run", "-detach", "-", text=job)
        until("Nomad's deployment", lambda: self._succeeded(former))

    def scale(self, count: int) -> None:
        """Set the number of instances."""
        former = self._deployment().get("ID")
        self._run("job", "scale", "-detach", "peer", str(count))
        if count:
            until("Nomad's deployment", lambda: self._succeeded(former))

    def recover(self) -> tuple[float, float]:
        """Kill a container. Return when, and when a check first passed after its replacement had started.

        Nomad restarts in place, so its check may never fail.
        """
        old = {container["Id"]: container for container in self._agent.containers()}
        victim = next(iter(old.values()))
        passed: dict[int, float] = {}  # Nomad's timestamp, in whole seconds -> when we first saw it
        started, polls = None, 0

        def healthy() -> float | None:
            nonlocal started, polls
            for result in self._get(f"/v1/client/allocation/{victim['Labels'][_ALLOCATION]}/checks").values():
                if result["Status"] == "success":
                    passed.setdefault(result["Timestamp"], time.time())
            polls += 1
            if started is None and polls % 10 == 0:  # rarely, because it slows the engine
                started = next((self._agent.started(c) for c in self._agent.containers() if c["Id"] not in old), None)
            return started and next((at for at in passed.values() if at > started), None)

        healthy()
        return self._agent.kill(victim), until("a passed check", healthy)

    def remove(self) -> None:
        """Remove the job."""
        self._run("job", "stop", "-purge", "-detach", "peer")
        self._agent.wait_for(0)
        until("the job's end", lambda: all(a["ClientStatus"] != "running" for a in self._get("/v1/allocations")))
        self._run("system", "gc")

    def close(self) -> None:
        """Stop Nomad, and remove its containers, files and control groups."""
        if self._cgroup:
            self._agent.sh(f"""
                if systemctl is-active {UNIT}; then systemctl stop {UNIT}; fi
                docker ps -aq --filter label={LABEL} --filter label={_ALLOCATION} | xargs -r docker rm -f
                awk '$2 ~ "^{_FOLDER}/" {{ print $2 }}' /proc/mounts | xargs -r umount
                rm -rf {_FOLDER}
                for group in /sys/fs/cgroup/{self._cgroup} /sys/fs/cgroup/*/{self._cgroup}; do
                    [ ! -d "$group" ] || find "$group" -depth -type d -exec rmdir {{}} +
                done""")

    def _ready(self) -> bool:
        self._agent.sh(f"systemctl is-active {UNIT} || {{ tail {_FOLDER}/log; exit 1; }}")
        try:
            return any(n["Status"] == "ready" and n["Drivers"]["docker"]["Healthy"] for n in self._get("/v1/nodes"))
        except (OSError, KeyError):
            return False

    def _succeeded(self, former: str | None) -> bool:
        found = self._deployment()
        if not found or found["ID"] == former:
            return False
        if found["Status"] in ("failed", "cancelled"):
            raise RuntimeError(f"Nomad's deployment: {found['StatusDescription']}")
        return found["Status"] == "successful"

    def _deployment(self) -> Json:
        return self._get("/v1/job/peer/deployment") or {}

    def _get(self, path: str) -> Any:
        return json.loads(self._agent.ask("get", 4646, path))

    def _run(self, *words: str, text: str = "") -> None:
        self._agent.ask("run", [f"{_FOLDER}/nomad", *words], text)


def _filled(name: str, **values: object) -> str:
    text = (HERE / name).read_text()
    for key, value in values.items():
        text = text.replace(f"@{key.upper()}@", str(value))
    return text
