"""Derive the applications in Marathon that run the `processes` of a file. The worker W of TEAM/NAME is TEAM/NAME.W."""

from __future__ import annotations

from dataclasses import replace

from utopia.definition.application import Application, Edge

MAIN = "web"  # the name of the main process, as in a Procfile


def worker(app: Application, name: str) -> Application:
    """Return a process as an application. It shares everything that is not about requests or about running once."""
    process = app.processes[name]
    return replace(
        app,
        name=f"{app.name}.{name}",
        command=process.command,
        instances=process.instances,
        cpu=process.cpu or app.cpu,
        cpu_capped=app.cpu_capped or process.cpu is not None,
        memory=process.memory or app.memory,
        health=process.health,
        port=None,
        ports={},
        routes=(),
        edge=Edge(),
        tcp=None,
        release=None,
        jobs={},
        processes={},
    )


def scaled(app: Application, name: str, instances: int) -> Application:
    """Return the application with another number of instances of one process."""
    return replace(app, processes={**app.processes, name: replace(app.processes[name], instances=instances)})
