"""Build our own artifacts: the program for each, and the files of the checkout that it uses."""

from __future__ import annotations

import hashlib
import os
import sys
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from bootstrap.artifacts import apt_sources, debian_system, image_sources
from bootstrap.base import engine, paths, tar
from bootstrap.base.errors import ArtifactError, DiskFullError
from bootstrap.base.process import Progress, run
from bootstrap.topology import debian

_BUILD_SECONDS = 1800.0


@dataclass(frozen=True, slots=True)
class Builder:
    """`script` runs with `--output FOLDER`, and `--source FILE` per input. `programs`: those that it calls.

    `parts`: files and folders that it reads; by default the script's own folder.
    """

    script: Path
    programs: Mapping[str, str]
    parts: tuple[Path, ...] = ()

    def inputs(self) -> list[Path]:
        """Return the files that determine the result, without tests, documentation and hidden files."""
        parts = self.parts or (self.script.parent,)
        return sorted(path for part in parts for path in (source_files(part) if part.is_dir() else [part]))


def source_files(folder: Path) -> list[Path]:
    """Return the files below `folder` that a build can use, sorted."""

    def ours(names: list[str]) -> list[str]:
        return [name for name in names if name not in ("__pycache__", "tests") and not name.startswith(".")]

    found: list[Path] = []
    for parent, folders, files in os.walk(folder):
        folders[:] = ours(folders)
        found += [Path(parent, name) for name in ours(files) if not name.endswith(".md")]
    return sorted(filter(Path.is_file, found))


def manual_files(docs: Path) -> list[Path]:
    """Return the developers' part of the manual, which the console serves, and the index."""
    pages = ("utopia", "utopia-yaml", "exit-statuses", "console-api")
    reference = (*(f"{page}.md" for page in pages), "openapi.json")
    patterns = ("index.md", "start/first-application.md", "develop/[!.]*.md", "dashboard*.png")
    return sorted(
        path for each in (*patterns, *(f"reference/{name}" for name in reference)) for path in docs.glob(each)
    )


_IMAGE = paths.CHECKOUT / "packaging" / "image"
_MESOS = paths.CHECKOUT / "packaging" / "mesos"
_OF_AGENTS = (
    "services/agent",
    "utopia_lib/backups/own_backups.py",
    "utopia_lib/base/atomic.py",
    "utopia_lib/base/channels.py",
    "utopia_lib/http/docker.py",
    "utopia_lib/messages/exec_messages.py",
    "utopia_lib/messages/fencing.py",
    "utopia_lib/model/container_files",
    "utopia_lib/model/definition/labels.py",
    "utopia_lib/readers/docker.py",
)
_SERVICES = paths.CHECKOUT / "packaging" / "services"
_DEBIAN = (debian_system.SCRIPT, Path(debian_system.__file__), Path(apt_sources.__file__), Path(debian.__file__))
BUILDERS: Mapping[str, Builder] = {
    "mesos": Builder(
        _MESOS / "build.py", engine.BUILDING_PROGRAMS, (_MESOS, *(paths.CHECKOUT / each for each in _OF_AGENTS))
    ),
    "task-image": Builder(_IMAGE / "task" / "build.py", debian_system.PROGRAMS, (_IMAGE / "task", *_DEBIAN)),
    "base-image": Builder(
        _IMAGE / "debian" / "build.py",
        debian_system.PROGRAMS,
        (_IMAGE / "debian", Path(image_sources.__file__), *_DEBIAN),
    ),
    "open-files": Builder(paths.CHECKOUT / "packaging" / "open-files" / "build.py", engine.C_COMPILER),
    "service-wheels": Builder(
        _SERVICES / "wheels.py",
        {},
        (
            _SERVICES / "wheels.py",
            Path(tar.__file__),
            _SERVICES / "requirements.lock",
            paths.CHECKOUT / "packaging" / "salt" / "install.sh",
            Path(debian.__file__),
        ),
    ),
    "services": Builder(
        _SERVICES / "release.py",
        {},
        (
            _SERVICES / "release.py",
            Path(tar.__file__),
            _SERVICES / "cli_wheel.py",
            _SERVICES / "manual.py",
            *manual_files(paths.CHECKOUT / "docs"),
            paths.CHECKOUT / "services",
            paths.CHECKOUT / "utopia",
            paths.CHECKOUT / "utopia_lib",
            paths.CHECKOUT / "LICENSE",
        ),
    ),
}


def fingerprint(name: str, sources: Mapping[str, str]) -> str:
    """Return a hash of all inputs of a build. `sources`: artifact -> sha256."""
    digest = hashlib.sha256(repr(sorted(sources.items())).encode())
    builder = BUILDERS[name]
    for path in sorted(builder.inputs(), key=paths.as_in_checkout):
        name = os.path.relpath(paths.as_in_checkout(path), builder.script.parent)
        digest.update(f"\0{name}\0".encode() + path.read_bytes())
    return digest.hexdigest()[:16]


def build(name: str, sources: Mapping[str, Path], folder: Path, progress: Progress) -> Path:
    """Run the builder and return the file that it created in `folder`."""
    builder = BUILDERS[name]
    engine.install(builder.programs, progress, why=f"{name} is built with it")
    words = [f"--source={path}" for path in sources.values()]
    command = [sys.executable, str(builder.script), *words, f"--output={folder}"]
    done = run(command, timeout=_BUILD_SECONDS, with_children=True)
    made = sorted(path for path in folder.iterdir() if path.is_file())
    if not done.ok and "No space left on device" in done.err:
        raise DiskFullError(
            f"no space left while building {name}",
            where=str(folder),
            cause="the file system of the cache folder is full",
            next_step="free some space, or move the cache with UTOPIA_CACHE_DIR, then run the same command again",
        )
    if not done.ok and "unable to pick chroot mode" in done.err:
        raise ArtifactError(
            f"{name} could not be built",
            lines=done.tail(5),
            cause="mmdebstrap needs root or user namespaces, and this user has neither, as in a default container",
            next_step="run this as root, or outside the container",
        )
    if not done.ok or len(made) != 1:
        raise ArtifactError(
            f"{name} could not be built",
            where=str(builder.script),
            lines=done.tail(20),
            cause="the lines above are the end of the build's output",
            next_step=f"run {sys.executable} {builder.script} yourself to see the whole output",
        )
    for line in done.out.splitlines():
        if line.startswith("warning: "):
            progress(name, line)
    return made[0]
