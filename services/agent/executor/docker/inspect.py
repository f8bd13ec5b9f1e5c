"""Add what Mesos 1.11 requires to the output of `docker inspect`, so that it works with every version of Docker's API.

Mesos reads it in `Docker::Image::create` and `Docker::Container::create` (src/docker/docker.cpp).
"""

from __future__ import annotations

import json
import subprocess
import sys
from urllib.parse import quote

from services.agent.executor.docker.client import DockerClient
from services.agent.values import Json


def main() -> int:
    """Run the arguments, and print the completed output. Errors and the exit status are Docker's."""
    if answer := _from_daemon(sys.argv[1:]):
        print(json.dumps([_completed(json.loads(answer))]))
        return 0
    done = subprocess.run(sys.argv[1:], stdout=subprocess.PIPE, check=False)
    if done.returncode:
        sys.stdout.buffer.write(done.stdout)
        return done.returncode
    print(json.dumps([_completed(each) for each in json.loads(done.stdout)]))
    return 0


def _from_daemon(words: list[str]) -> bytes | None:
    """Return the object without starting `docker`. None leaves everything else to that program, also the errors."""
    match words:
        case [program, "-H", host, "inspect", *kind, name] if host.startswith("unix://"):
            path = f"/{'containers' if kind else 'images'}/{quote(name, safe='/:@')}/json"
            try:
                return DockerClient(program, host.removeprefix("unix://"), name).fetch("GET", path)
            except OSError:
                return None
    return None


def _completed(found: Json) -> Json:
    if "RootFS" in found:
        # Missing from API 1.45 on. The agent requires both keys, and uses neither value.
        # A copy of Config would fail: API 1.52 omits its empty keys, and Mesos rejects a variable that is set twice.
        return {**found, "ContainerConfig": {"Entrypoint": None, "Env": None}}
    if settings := found.get("NetworkSettings"):
        # Missing from API 1.52 on. It was the address in the default bridge. Without it, the agent does not recover
        # if a container's NetworkMode is no key of Networks, or has a dot.
        bridge = (settings.get("Networks") or {}).get("bridge") or {}
        return {**found, "NetworkSettings": {"IPAddress": bridge.get("IPAddress", ""), **settings}}
    return found
