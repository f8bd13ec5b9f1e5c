"""Draft the Dockerfile of a Go project."""

from __future__ import annotations

import posixpath
import re

from utopia.init.dockerfiles import versions
from utopia.init.dockerfiles.draft import Draft, debian, layers, starting
from utopia.init.dockerfiles.project import NoCommandError, Project, UnclearError, is_plain, search
from utopia.init.dockerfiles.versions import Version

_NEEDS_C = re.compile(r'mattn/go-sqlite3|confluent-kafka-go|^import "C"', re.MULTILINE)
_NO_PROGRAM = re.compile(r"_test\.go$|(^|/)(_|(examples?|tools|scripts|hack|tests?)/)")


def draft(project: Project) -> Draft:
    """Return the draft. Raise UnclearError."""
    module = project.text("go.work", "go.mod")
    code = {name: project.text(name) for name in project.below("*.go", 3) if not _NO_PROGRAM.search(name)}
    version, programs = _version(project), _programs(project, code)
    command = project.command or _main(programs)
    needs_c = any(map(_NEEDS_C.search, [module, *code.values()]))
    before, base = ([], f"golang:{version.tag}") if needs_c or project.program == "go" else debian(project.registry)
    reads_code = project.having("go.work") or re.search(r"=>\s*\.", module)
    lines = [*before, f"FROM golang:{version.tag} AS build", "WORKDIR /app"]
    lines += layers("", None if reads_code else ["go.*"], [] if project.having("vendor") else ["go mod download"])
    build = f"RUN CGO_ENABLED={needs_c:d} go build -tags timetzdata"
    lines += [f"{build} -o {_output(project, programs)} {' '.join(programs.values())}", "", f"FROM {base}"]
    lines += [
        "COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/",
        "RUN useradd --create-home app && install -d -o app -g app /app",
        "USER app",
        "WORKDIR /app",
        "# The whole folder, because programs often read templates from it.",
        "COPY --from=build --chown=app:app /app .",
        "ENV PATH=/app/bin:$PATH",
    ]
    slow = f"`go run` compiles at each start; the image already has bin/{next(iter(programs))}"
    notes = [slow] if project.program == "go" else []
    return Draft(f"Go {version}", [*lines, *starting(command)], notes=notes, command=command)


def _version(project: Project) -> Version:
    """Return the newest Go, unless a version manager pins one.

    The lines `go` and `toolchain` of go.mod are only minimums, and an old compiler gets no security fixes.
    """
    pin = next(versions.pins(project, (".go-version",), "go", "golang"), None)
    return versions.exact(pin, "1") if pin else Version("1")


def _programs(project: Project, code: dict[str, str]) -> dict[str, str]:
    """Return the package of each program, by the name that `go build` gives it."""
    modules = [] if project.having("go.work") else project.below("go.mod", 3)
    foreign = tuple(name.removesuffix("go.mod") for name in modules if "/" in name)
    found: dict[str, str] = {}
    for file, text in code.items():
        is_main = search(r"^(package main)\b", text) and search(r"^(func main)\(", text)
        if is_main and not file.startswith(foreign) and not search(r"^//(?:go:| \+)build (ignore|tools|mage)", text):
            folder = posixpath.dirname(file)
            path = search(r'^[ \t]*module[ \t"]+([\w./~-]+)', project.text(posixpath.join(folder, "go.mod"))) or folder
            found.setdefault(posixpath.basename(re.sub(r"/v[0-9]+$", "", path)), f"./{folder}".rstrip("/"))
    if "" in found:
        raise UnclearError("go.mod has no line `module`", "fix go.mod")
    if not found:
        raise UnclearError("found Go, but no package `main`", "run `utopia init` in the module of a program")
    return found


def _main(programs: dict[str, str]) -> str:
    at_top = [name for name, package in programs.items() if package == "."]
    likely = at_top or [name for name in programs if name in ("server", "web", "api", "app")] or list(programs)
    if likely[1:]:
        raise NoCommandError(f"found several Go programs: {', '.join(programs)}")
    return likely[0]


def _output(project: Project, programs: dict[str, str]) -> str:
    """Return where the programs go: to bin/, unless the command expects them elsewhere."""
    path = project.program
    if "/" not in path or not is_plain(path) or project.text(path).startswith("#!"):
        return "bin/"
    return path if len(programs) == 1 else f"{posixpath.dirname(path)}/"
