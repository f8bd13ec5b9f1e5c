"""Draft the Dockerfile of a Python project."""

from __future__ import annotations

import re
import shlex
from functools import partial

from utopia.init.dockerfiles import python_age, python_managers, python_server, versions
from utopia.init.dockerfiles.draft import Draft, layers, starting
from utopia.init.dockerfiles.project import Document, NoCommandError, Project, is_plain, search
from utopia.init.dockerfiles.python_managers import PIP, VENV, Manager
from utopia.init.dockerfiles.versions import Version

MAIN_FILES = ("main.py", "app.py", "server.py", "wsgi.py", "asgi.py", "application.py", "run.py", "bot.py", "worker.py")
_USUAL = ("3.13", "3.14", "3.12", "3.11", "3.10", "3.9", "3.8")
_COMPILED = "psycopg2|psycopg-c|mysqlclient|mariadb|uwsgi|pycairo"  # these have no wheels for Linux
_APPLICATION = re.compile(
    r"^(\w+)(?:, *\w+|: *[\w.]+)? *= *(?:\w+\.)?(Flask|Bottle|FastAPI|Starlette|Litestar|Quart|FastHTML|fast_app)\(",
    re.MULTILINE,
)


def draft(project: Project) -> Draft:
    """Return the draft. Raise UnclearError."""
    pyproject = project.toml("pyproject.toml")
    manager = python_managers.of(project, pyproject)
    version = _version(project, pyproject, manager)
    command = project.command or _command(project, pyproject, manager)
    lines = _base(manager, version)
    lines += layers("app", manager.needed, manager.install) + [f"RUN {each}" for each in manager.finish]
    server = Project(project.folder, command).program
    notes = [] if project.command else python_server.passed_over(manager, server)
    if server in python_server.STARTS.keys() - manager.packages:
        notes.append(
            f"your dependencies do not name {server}, so the Dockerfile installs it; add it to pin its version"
        )
        last = len(lines) if manager.finish or manager.needed is None else len(lines) - 2  # `uv sync` would remove it
        wanted = "'gunicorn<26'" if "eventlet" in command else server  # later ones lack that worker
        lines.insert(last, f"RUN {manager.add} {wanted}")
    if "whitenoise" in manager.packages and project.building.collects and (manage := project.below("manage.py", 1)):
        lines += ["# The build has no secrets and no database, so variables that your settings need get stand-ins."]
        lines += [project.building.run(f"python {manage[0]} collectstatic --no-input")]
    own = [name.partition("/")[0] for name in project.having("*/pyvenv.cfg") if is_plain(name)]
    ignored = dict.fromkeys([".venv", "venv", *own, "**/__pycache__", ".*_cache", ".tox", "db.sqlite3"])
    if not version.source and "==" in manager.listed:
        notes.append(
            f"no file names a version of Python, so the image has {version.tag}; "
            "if a pinned package fails to install, choose an older one in the Dockerfile's line FROM"
        )
    return Draft(
        f"Python {version} with {manager.name}", [*lines, *starting(command)], [*ignored], notes, command=command
    )


def _base(manager: Manager, version: Version) -> list[str]:
    """Return the lines up to an empty virtual environment of the user `app`."""
    reason = search(rf"(?i)(?:^|name = \"|^ *\"|[\[,] *\")({_COMPILED})(?![\w-])(?!.*extra)", manager.listed)
    reason = reason or search(r'\b(git)(?:\+\w+://| = ")', manager.listed)
    if "psycopg" in manager.packages and not re.search(r"psycopg(?:[-_]|\[[\w, ]*)binary(?! \()", manager.listed):
        reason = "psycopg"  # it loads libpq
    lines = [f"# The slim image lacks what {reason} needs."] if reason else []
    lines += [f"FROM python:{version.tag}{'' if reason else '-slim'}"]
    lines += [f"RUN {PIP} {shlex.quote(manager.tool)}"] if manager.tool else []
    lines += [f"RUN useradd --create-home app && install -d -o app -g app /app {VENV}", "USER app", "WORKDIR /app"]
    lines += [f"ENV {manager.variables}" if manager.variables else f"RUN python -m venv {VENV}"]  # uv creates its own
    return [*lines, f"ENV VIRTUAL_ENV={VENV} PATH={VENV}/bin:$PATH PYTHONUNBUFFERED=1"]


def _version(project: Project, pyproject: Document, manager: Manager) -> Version:
    if pin := next(versions.pins(project, (".python-version", "runtime.txt"), "python"), None):
        return versions.exact(pin, "3")
    if manager.name == "Pipenv" and (named := project.toml("Pipfile").get(str, "requires", "python_version")):
        return versions.exact(Version(named, "Pipfile"), "3")
    wanted = pyproject.get(str, "tool", "poetry", "dependencies", "python")  # if both exist, this one is narrower
    wanted = wanted or pyproject.get(str, "project", "requires-python")
    newest, package = python_age.newest(manager.listed)
    usual = sorted(_USUAL, key=lambda tag: bool(package) and int(tag.partition(".")[2]) > newest)
    found = versions.within(wanted, pyproject.name, usual, pads=True)
    return Version(found.tag, f"the age of {package}") if package and found.tag == usual[0] else found


def _command(project: Project, pyproject: Document, manager: Manager) -> str:
    for manage in project.below("manage.py", 1):
        if command := python_server.of_django(project, manager, manage.removesuffix("manage.py")):
            return command
    files = [name for each in (*MAIN_FILES, "__init__.py") for name in project.below(each, 2)]
    files = [name for name in (*files, *project.below("*.py", 0)) if not re.match("test|conftest|example|docs/", name)]
    for file in sorted(files, key=lambda name: name.count("/")):
        if command := _of_framework(project, file, manager):
            return command
    scripts = [*pyproject.get(dict, "project", "scripts"), *pyproject.get(dict, "tool", "poetry", "scripts")]
    if len(scripts) == 1 and manager.tool:
        return shlex.quote(scripts[0])
    if main := project.having(*MAIN_FILES, "src/main.py"):
        return f"python {main[0]}"
    raise NoCommandError("found Python, but no web framework, no single script in pyproject.toml, and no main.py")


def _of_framework(project: Project, file: str, manager: Manager) -> str:
    """Return the command that serves the application in this file, or an empty text."""
    text = project.text(file)
    is_root = file.startswith("src/") and not re.search(
        r"^from (src|\.)" if file.count("/") == 1 else "^from src", text, re.MULTILINE
    )
    root = "src/" if is_root and not project.having("src/__init__.py") else ""
    served = partial(python_server.command, project, manager)
    if found := _APPLICATION.search(text):
        return served("gunicorn" if found[2] in ("Flask", "Bottle") else "uvicorn", (file, found[1]), root)
    if manager.packages & {"flask", "fastapi"}:
        server = "uvicorn" if "fastapi" in manager.packages else "gunicorn"
        if name := search(r"^(app|application) *= *(?:create|make|get)_app\w*\(", text):
            return served(server, (file, name), root)
        if server == "gunicorn" and (name := search(r"^def (create_app|make_app)\(", text)):
            return served(server, (file, f"{name}()"), root)
    if search(r"^(import streamlit)\b", text):
        return f"streamlit run {file} --server.address 0.0.0.0 --server.port $PORT --server.headless true"
    return ""
