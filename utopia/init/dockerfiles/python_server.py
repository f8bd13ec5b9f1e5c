"""Choose the server of a Python application. The project's settings and dependencies come before our default."""

from __future__ import annotations

import re
import shlex

from utopia.init.dockerfiles.project import Project, is_plain, search
from utopia.init.dockerfiles.python_managers import Manager

STARTS = {
    "gunicorn": "gunicorn --bind 0.0.0.0:$PORT",
    "uvicorn": "uvicorn --host 0.0.0.0 --port $PORT",
    "daphne": "daphne --bind 0.0.0.0 --port $PORT",
}
_FOLDER = {"gunicorn": "--chdir", "uvicorn": "--app-dir"}
_OTHERS = ("hypercorn", "granian", "waitress", "uwsgi", "cheroot")


def of_django(project: Project, manager: Manager, root: str) -> str:
    """Return the command, or an empty text. `root`: the folder of manage.py, with its slash."""
    settings = project.text(*project.having(f"{root}*/settings.py", f"{root}*/settings/*.py"))
    wsgi, asgi = (_application(project, root, settings, protocol) for protocol in ("wsgi", "asgi"))
    if asgi and re.search("uvicorn|asgi", search(r"^worker_class *=(.*)", project.text("gunicorn.conf.py"))):
        return command(project, manager, "gunicorn", asgi, root)
    named = [name for name in ("daphne", "uvicorn") if name in manager.packages]
    has_channels = "channels" in manager.packages
    is_asked = has_channels or search("^(ASGI_APPLICATION)", settings) or (named and "gunicorn" not in manager.packages)
    if asgi and (is_asked or not wsgi):
        return command(project, manager, [*named, "daphne" if has_channels else "uvicorn"][0], asgi, root)
    return command(project, manager, "gunicorn", wsgi, root) if wsgi else ""


def _application(project: Project, root: str, settings: str, protocol: str) -> tuple[str, str] | None:
    """Return the file and the name of Django's application. Only wsgi.py and asgi.py load the settings."""
    module, _, name = search(rf"""^{protocol.upper()}_APPLICATION *= *["']([\w.]+)""", settings).rpartition(".")
    file = f"{root}{module.replace('.', '/')}.py"
    if module.endswith(protocol) and is_plain(file) and project.having(file):
        return file, name
    return next(((each, "application") for each in project.having(f"{root}*/{protocol}.py") if is_plain(each)), None)


def command(project: Project, manager: Manager, server: str, application: tuple[str, str], root: str) -> str:
    """Return the command that serves an application: a file, and a name in it. `root`: where its imports start."""
    file, name = application
    module = file.removeprefix(root).removesuffix(".py").removesuffix("/__init__").replace("/", ".")
    start, target, folder = STARTS[server], shlex.quote(f"{module}:{name}"), root.rstrip("/")
    if server == "gunicorn":  # an option would beat the project's file
        own = re.findall(r"(?m)^(\w+) *=", project.text("gunicorn.conf.py"))
        start = start if {"worker_class", "threads"} & {*own} else start.replace(" ", f" {_worker(manager)} ", 1)
        target = "" if "wsgi_app" in own else target
    if folder:
        start = f"{start} {_FOLDER[server]} {folder}" if server in _FOLDER else f"PYTHONPATH={folder} {start}"
    return f"{start} {target}".rstrip()


def _worker(manager: Manager) -> str:
    """Return Gunicorn's options. The edge passes on a body as it arrives, so a slow upload blocks the usual worker."""
    if manager.packages.isdisjoint({"flask-socketio", "python-socketio", "flask-sock"}):
        return "--threads 8"
    if "eventlet" in manager.packages:  # Socket.IO chooses its mode by what is installed, in this order
        return "--worker-class eventlet"
    if "gevent-websocket" in manager.packages:
        return "--worker-class geventwebsocket.gunicorn.workers.GeventWebSocketWorker"
    return "--worker-class gevent" if "gevent" in manager.packages else "--threads 100"


def passed_over(manager: Manager, server: str) -> list[str]:
    """Return a note if the dependencies name another server than the chosen one."""
    helper = {"gunicorn"} if server == "uvicorn" and server in manager.packages else set()  # it only runs Uvicorn
    others = sorted(manager.packages & {*STARTS, *_OTHERS} - {server, *helper})
    note = f"your dependencies name {' and '.join(others)}, but the Dockerfile starts {server}"
    return [f"{note}; to use your server, change the line CMD"] if others and server in STARTS else []
