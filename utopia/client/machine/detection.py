"""Start an image, and find out its port, protocol, health path, data folder and memory use."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from utopia.base.errors import Exit, UtopiaError
from utopia.client.machine import container, local, probes
from utopia.client.machine.container import Container, Options
from utopia.model.definition import Application, health_request
from utopia.model.definition.values import TCP_PORTS

PORT = 8080  # in the variable PORT, which many applications read
PATHS = ("/health", "/healthz", "/ping", "/health/", "/healthz/", "/")
START_SECONDS = 30.0
_SETTLE_SECONDS = 1.0  # after the first answer, for the memory
_REJECTED = (400, 421)  # statuses for an unknown host name
_SMALLEST = 64  # MiB
_FOR_DATABASES = Application("", "").memory  # an empty one says little about its needs


@dataclass(frozen=True, slots=True)
class Detected:
    """`port` is None for a worker. `used` is in MiB, and `seconds` the time until it was measured.

    `tcp` is a port of the edges if the application does not speak HTTP. `notes` has what a person must check.
    """

    port: int | None
    path: str
    status: int
    used: int
    seconds: float
    tcp: int | None = None
    data: str = ""
    notes: tuple[str, ...] = ()
    more_data: tuple[str, ...] = ()  # further folders

    @property
    def memory(self) -> int:
        """Return a limit with free space above the used memory: a power of two."""
        limit = _FOR_DATABASES if self.tcp else _SMALLEST
        while limit < 1.5 * self.used:
            limit *= 2
        return limit


def detect(image: str, host: str = "localhost", config: Mapping[str, str] | None = None, command: str = "") -> Detected:
    """Return what the application does. Raise UtopiaError if it ends, or only listens on loopback.

    `host` is its future host name, `config` has its variables, and `command` replaces that of the image.
    This starts one container with outside access. `init` uses the closed trial in `utopia.init.trial` instead.
    """
    exposed = container.exposed(image)
    first = _try(image, exposed or [PORT], host, config or {}, command)
    found = first if isinstance(first, Detected) else _try(image, [first], host, config or {}, command)  # another port
    if not isinstance(found, Detected):
        raise UtopiaError(f"the application changes its port: {first}, then {found}", Exit.PROBLEM)
    volumes, notes = container.volumes(image), list(found.notes)
    if exposed and found.port is None:
        notes.append(f"nothing answered on the image's port {exposed[0]}; for a slow server, add `port: {exposed[0]}`")
    if found.port in exposed and (others := [str(each) for each in exposed if each != found.port]):
        notes.append(f"the image also exposes {', '.join(others)}; to open one, add `ports: {{NAME: {others[0]}}}`")
    data = data_among(volumes)
    notes += [loss(each, data) for each in volumes if each not in data]
    if found.tcp and not volumes:
        notes.append("the image has no VOLUME; if the application stores files, add `data: FOLDER`")
    return replace(found, data=data[0] if data else "", more_data=tuple(data[1:]), notes=tuple(notes))


def data_among(volumes: Sequence[str]) -> list[str]:
    """Return the volumes that likely have data. Folders in `data` cannot contain each other."""
    lasting = sorted(filter(is_lasting, volumes), key=len)
    return [each for each in lasting if not any(each.startswith(f"{other}/") for other in lasting)]


def loss(volume: str, folders: Sequence[str]) -> str:
    """Return the warning for a volume that is none of the folders in `data`."""
    advice = f"`data: {volume}` keeps them"
    if near := [each for each in folders if volume.startswith(f"{each}/") or each.startswith(f"{volume}/")]:
        advice = f"if you need them, store them in {near[0]}, outside this VOLUME"
    elif folders:
        advice = f"`data: [{', '.join(folders)}, {volume}]` keeps them"
    return f"files that the program writes to the image's VOLUME {volume} are lost at a restart; {advice}"


def is_temporary(volume: str) -> bool:
    """Return whether the path suggests logs or temporary files."""
    return bool({"log", "logs", "run", "tmp", "cache"} & set(volume.split("/")))


def is_lasting(volume: str) -> bool:
    """Return whether the path suggests data, and not logs, settings or temporary files."""
    return not is_temporary(volume) and "etc" not in volume.split("/")


def _try(image: str, published: Sequence[int], host: str, config: Mapping[str, str], command: str) -> Detected | int:
    """Return what was detected, or the port that must be published first."""
    usual = local.options(Application("app", "team", port=published[0], config=config, command=command or ()))
    options = Options(
        ports=dict.fromkeys(published, 0), variables=usual.variables, command=usual.command, more=usual.more
    )
    with container.started(image, options) as running:
        try:
            return _observe(running, published, host)
        except UtopiaError:
            _check_running(running)  # its end explains more than the step that failed
            raise


def _observe(running: Container, published: Sequence[int], host: str) -> Detected | int:
    started = time.monotonic()
    port = _port(running, published, started + START_SECONDS)
    if port is not None and port not in published:
        return port
    found = protocol(port, running.port(port), host) if port else Detected(None, "", 0, 0, 0.0)
    if port is None and running.listening() is None:
        found = replace(found, notes=("its ports cannot be listed; a server needs EXPOSE and must listen on 0.0.0.0",))
    time.sleep(_SETTLE_SECONDS)
    _check_running(running)
    return replace(found, used=running.memory(), seconds=time.monotonic() - started)


def _check_running(running: Container) -> None:
    if (status := running.exit_status) is not None:
        raise UtopiaError(
            f"the container ended with exit status {status}",
            Exit.PROBLEM,
            lines=running.last_lines(),
            next_steps=[
                "if it needs variables: utopia init --config .env   a file; its values are not written to utopia.yaml",
                "or, for one that is no secret: utopia init --config NAME=VALUE",
            ],
        )


def _port(running: Container, published: Sequence[int], deadline: float) -> int | None:
    """Wait until the application listens. Return None if it never does."""
    hidden: list[int] = []
    while time.monotonic() < deadline:
        _check_running(running)
        ports, hidden = running.listening() or ([each for each in published if probes.is_open(running.port(each))], [])
        if ports:
            return next((port for port in published if port in ports), ports[0])
        time.sleep(0.2)
    if hidden:
        raise UtopiaError(
            f"the application listens on 127.0.0.1:{hidden[0]}, where no one else can reach it",
            Exit.PROBLEM,
            next_steps=[
                "let it listen on 0.0.0.0, then run `utopia init` again",
                "if another command does that: utopia init --command TEXT",
            ],
        )
    return None


def protocol(port: int, outside: int, host: str) -> Detected:
    """Return the health path or `tcp` for a port of the container. `outside` leads to it."""
    root = probes.request(outside, "/", host, START_SECONDS)  # some servers listen before they have loaded their code
    answers = {} if root.is_late else {path: probes.request(outside, path, host) for path in PATHS}
    notes = [root.hint] if root.hint else []
    if not any(answer.status for answer in answers.values()):
        if root.is_late:
            notes.append(f"no answer to HTTP within {START_SECONDS:g} s; for a web server, remove `private`")
        return Detected(port, "", 0, 0, 0.0, tcp=edge_port(port), notes=tuple(notes))
    statuses = {path: answer.status for path, answer in answers.items()}
    # A redirect to HTTPS or to a login comes for paths that do not exist, too.
    path = _failing(statuses, outside, host) or next((path for path in PATHS if 200 <= statuses[path] < 300), "/")
    if answers[path].is_page and answers["/"].status == statuses[path] == 200:
        is_fallback = probes.request(outside, "/no-such-page", host).status == 200  # of a single-page application
        path = "/" if is_fallback else path
    status = statuses[path]
    rejects_all = all(each in _REJECTED for each in statuses.values())
    if health_request.passes(status) or rejects_all or _is_error(status):  # a check of the port would hide a failure
        return Detected(port, path, status, 0, 0.0, notes=tuple(notes))
    notes.append(f"no usual health path works (/ returned {status}), so only the port is checked; add `health: PATH`")
    return Detected(port, "", 0, 0, 0.0, notes=tuple(notes))


def edge_port(port: int) -> int:
    """Return a value for `tcp` that resembles the container's port."""
    return TCP_PORTS[0] + port % 1000


def _failing(statuses: Mapping[str, int], outside: int, host: str) -> str:
    """Return the application's own health path, if it reports an error. A route for all paths is none."""
    path = next((path for path in PATHS[:-1] if 200 <= statuses[path] < 300 or _is_error(statuses[path])), "")
    is_failing = path and _is_error(statuses[path])
    return path if is_failing and probes.request(outside, "/no-such-page", host).status != statuses[path] else ""


def _is_error(status: int) -> bool:
    """501 only means that the server has no GET."""
    return status >= 500 and status != 501
