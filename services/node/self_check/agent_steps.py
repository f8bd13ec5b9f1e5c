# managed by Salt - edit services/node/self_check/agent_steps.py
"""Do what an application needs from an agent: a pull, a container with a published port, names, a call from an edge."""

import base64
import http.client
import json
import random
import secrets
import time
from contextlib import closing, suppress
from typing import Any

from node_steps import ERRORS, SLOWNESS, Findings, Settings, UnprovenError, call

from utopia_lib.http import docker  # Salt installs this one file of the library here

CONNECT_SECONDS = 3 * SLOWNESS  # as HAProxy's `timeout connect`
_PING_SECONDS, _ENGINE_SECONDS, _SERVE_SECONDS = 15 * SLOWNESS, 60 * SLOWNESS, 12 * SLOWNESS
_LINKS_SETTINGS, _LINKS_STATUS = "/etc/utopia-links/config.json", "/run/utopia-links/status.json"
_RESTART_SECONDS, _STALE_SECONDS = 10 * SLOWNESS, 60 * SLOWNESS  # of utopia-links
# All that services/agent/executor/docker/fence.py needs of the kernel. It is only checked, and never in force.
_FENCE = """table inet only-checked {
  set lease { type nf_proto; timeout 20s; elements = { ipv4 }; }
  chain input { type filter hook input priority 0; iif != lo meta nfproto != @lease drop; }
}"""
_NAME = "utopia-proof"
_PULLED = "base/debian"  # the registry always has it
# Arguments: a token, and names. The limit ends a container that a stopped service left behind.
_SCRIPT = f"""
echo "$0" >/tmp/index.html
for name; do timeout {4 * SLOWNESS} nslookup -type=a "$name." | grep -q ^Name: && echo "$name"; done >>/tmp/index.html
httpd -p 8080 -h /tmp && exec sleep {120 * SLOWNESS}
"""


def run(settings: Settings, found: Findings) -> None:
    """Do the steps of an agent."""
    if settings.path(_LINKS_SETTINGS).exists():
        with found.step("links", "calls between applications do not follow changes"):
            _links(settings)
        with found.step("fence", "nft cannot load the rules that protect data while this host is cut off"):
            call(settings.path("/usr/sbin/nft"), "--check", _FENCE)
    try:
        _engine(settings, "GET /_ping", seconds=_PING_SECONDS)
    except docker.DockerError as error:
        found.problems["engine"] = str(error)
        return
    with found.step("network", "Docker's network is damaged"):
        call(settings.path("/usr/lib/utopia/docker-network"), "check")
    if settings.registry:
        with found.step("pull", "cannot pull an image"):
            _pull(settings)
    with found.step("container", "cannot run a container with a published port"):
        _remove(settings)
        try:
            _try_container(settings, found)
        finally:
            _remove(settings)


def stale_feed(settings: Settings) -> dict[str, str]:
    """Return the step `feed` if no scheduler answers utopia-links. The cause may be on another node."""
    with suppress(FileNotFoundError):  # the step `links` reports that
        status = json.loads(settings.path(_LINKS_STATUS).read_bytes())
        if status["silence"] and (age := time.monotonic() - status["heard"]) > _STALE_SECONDS:
            return {"feed": f"its rules for calls between applications are {age:.0f} s old: {status['silence']}"}
    return {}


def get(connection: http.client.HTTPConnection, path: str) -> str:
    """Return the start of a page, and close the connection. Raise one of ERRORS."""
    with closing(connection):
        connection.request("GET", path)
        response = connection.getresponse()
        if response.status != 200:
            raise OSError(f"status {response.status}")
        return response.read(4096).decode(errors="replace")


def page(settings: Settings, agent: str) -> str:
    """Return the page of an agent's test container, through its published port."""
    return get(http.client.HTTPConnection(agent, settings.container_port, CONNECT_SECONDS), "/")


def _links(settings: Settings) -> None:
    file, deadline = settings.path(_LINKS_STATUS), time.monotonic() + _RESTART_SECONDS
    while not file.exists():
        if time.monotonic() > deadline:
            raise OSError("utopia-links does not run")
        time.sleep(0.1 * SLOWNESS)
    status = json.loads(file.read_bytes())
    if (age := time.monotonic() - status["at"]) > _STALE_SECONDS:
        raise OSError(f"utopia-links has not checked its rules for {age:.0f} s")
    if status["faults"]:
        raise OSError("; ".join(status["faults"]))


def _try_container(settings: Settings, found: Findings) -> None:
    token = secrets.token_hex(8)
    # Two programs answer: dnsmasq for nodes, and edge-names for applications.
    names = [f"{name}.{settings.domain}" for name in (settings.name, *([_NAME] if settings.edges else []))]
    _load(settings)
    _start(settings, [token, *names])
    text = _await_page(settings)
    if token not in text:
        raise ValueError(f"another program answers at port {settings.container_port}")
    if unknown := [name for name in names if name not in text.split()]:
        found.problems["name"] = f"a container cannot resolve {unknown[0]}"
    if not settings.edges:
        return
    answers = _from_edges(settings, "/witness/container")
    if not answers:
        found.problems["edges"] = f"no edge answers it at port {settings.port}"
    elif not any(token in answer.get("page", "") for answer in answers):
        why = answers[0].get("error", "another program answers")
        found.problems["reach"] = (
            f"{answers[0]['edge']} cannot reach a container at port {settings.container_port}: {why}. "
            "If `bootstrap cluster` does not repair that, check other firewalls: "
            f"`nft list ruleset` on {settings.name}, and those of the network"
        )


def _load(settings: Settings) -> None:
    with docker.unless(docker.NOT_FOUND):  # `docker system prune` removes it, and does applications no harm
        _engine(settings, f"GET /images/{settings.image}/json")
        return
    _engine(settings, "POST /images/load", settings.path(settings.archive).read_bytes())


def _start(settings: Settings, arguments: list[str]) -> None:
    container = {
        "Image": settings.image,
        "Cmd": ["sh", "-c", _SCRIPT, *arguments],
        "User": "nobody",
        "ExposedPorts": {"8080/tcp": {}},
        "HostConfig": {
            "PortBindings": {"8080/tcp": [{"HostIp": settings.address, "HostPort": str(settings.container_port)}]},
            "LogConfig": {"Type": "none"},
            "Memory": 32 << 20,
            "CapDrop": ["ALL"],
        },
    }
    _engine(settings, f"POST /containers/create?name={_NAME}", container)
    _engine(settings, f"POST /containers/{_NAME}/start")


def _await_page(settings: Settings) -> str:
    deadline = time.monotonic() + _SERVE_SECONDS
    while True:
        try:
            return page(settings, settings.address)
        except ERRORS:
            if time.monotonic() > deadline:
                raise
        time.sleep(0.05 * SLOWNESS)


def _remove(settings: Settings) -> None:
    with docker.unless(docker.NOT_FOUND):
        _engine(settings, f"DELETE /containers/{_NAME}?force=1")


def _pull(settings: Settings) -> None:
    """Pull with the login of the Mesos agent. After a failure, an edge shows whose fault it is."""
    logins = json.loads(settings.path("/etc/mesos/registries/config.json").read_bytes()).get("auths", {})
    user, _, password = base64.b64decode(logins.get(settings.registry, {}).get("auth", "")).decode().partition(":")
    login = base64.urlsafe_b64encode(json.dumps({"username": user, "password": password}).encode()).decode()
    try:
        lines = _engine(settings, f"POST /images/create?fromImage={settings.registry}/{_PULLED}:latest", login=login)
        for line in lines.splitlines():
            if reason := json.loads(line).get("error"):
                raise OSError(reason)
    except ERRORS as error:
        if "manifest unknown" in str(error):
            raise UnprovenError(f"no pull, because the registry lacks {_PULLED}") from error
        if settings.edges and not any("page" in each for each in _from_edges(settings, "/witness/registry")):
            raise UnprovenError("no pull, and no edge reaches the registry either") from error
        raise


def _from_edges(settings: Settings, path: str) -> list[dict[str, Any]]:
    """Let edges try something, until one succeeds. Silent ones are left out."""
    answers = []
    for edge in random.sample(settings.edges, len(settings.edges)):
        connection = http.client.HTTPConnection(edge, settings.port, 2 * CONNECT_SECONDS, (settings.address, 0))
        with suppress(*ERRORS):
            answers.append(json.loads(get(connection, path)))
            if "page" in answers[-1] or len(answers) == 2:
                break
    return answers


def _engine(
    settings: Settings, request: str, body: Any = None, *, login: str = "", seconds: float = _ENGINE_SECONDS
) -> bytes:
    """Call Docker's API. Its client program would cost more than the container."""
    method, path = request.split()
    socket, headers = str(settings.path("/run/docker.sock")), {"X-Registry-Auth": login}
    with docker.answer(socket, method, path, body, seconds=seconds, headers=headers) as response:
        return response.read()
