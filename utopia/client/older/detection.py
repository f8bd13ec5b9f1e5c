"""Start an image, and find out its port, protocol, health path, data folder and memory use."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import replace

from utopia.base.errors import Exit, UtopiaError
from utopia.client.machine import container, detection, local, probes
from utopia.client.machine.container import Container, Options
from utopia.client.machine.detection import Detected
from utopia.model.definition import Application

_SETTLE_SECONDS = 1.0  # after the first answer, for the memory


def detect(image: str, host: str = "localhost", config: Mapping[str, str] | None = None, command: str = "") -> Detected:
    """Return what the application does. Raise UtopiaError if it ends, or only listens on loopback.

    `host` is its future host name, `config` has its variables, and `command` replaces that of the image.
    This starts one container with outside access. `init` uses the closed trial in `utopia.init.trial` instead.
    """
    exposed = container.exposed(image)
    first = _try(image, exposed or [detection.PORT], host, config or {}, command)
    found = first if isinstance(first, Detected) else _try(image, [first], host, config or {}, command)  # another port
    if not isinstance(found, Detected):
        raise UtopiaError(f"the application changes its port: {first}, then {found}", Exit.PROBLEM)
    volumes, notes = container.volumes(image), list(found.notes)
    if exposed and found.port is None:
        notes.append(f"nothing answered on the image's port {exposed[0]}; for a slow server, add `port: {exposed[0]}`")
    if found.port in exposed and (others := [str(each) for each in exposed if each != found.port]):
        notes.append(f"the image also exposes {', '.join(others)}; to open one, add `ports: {{NAME: {others[0]}}}`")
    data = detection.data_among(volumes)
    notes += [detection.loss(each, data) for each in volumes if each not in data]
    if found.tcp and not volumes:
        notes.append("the image has no VOLUME; if the application stores files, add `data: FOLDER`")
    return replace(found, data=data[0] if data else "", more_data=tuple(data[1:]), notes=tuple(notes))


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
    port = _port(running, published, started + detection.START_SECONDS)
    if port is not None and port not in published:
        return port
    found = detection.protocol(port, running.port(port), host) if port else Detected(None, "", 0, 0, 0.0)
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
