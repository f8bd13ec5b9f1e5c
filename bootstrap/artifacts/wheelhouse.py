"""Fetch Python packages for the nodes, with hashes from a lock file. No node needs a package index.

A wheelhouse is a folder of packages for every Python that nodes have, whichever the operator has. It also has `STAMP`
(a hash of its inputs) and `SHA256SUMS`, which `packaging/salt/install.sh` checks before an installation.
"""

from __future__ import annotations

import hashlib
import os
import re
import shutil
import sys
import tempfile
import warnings
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path

from bootstrap.base import file_lock, paths
from bootstrap.base.errors import ArtifactError
from bootstrap.base.events import READY
from bootstrap.base.process import Progress, run, stream
from bootstrap.topology import debian

LOCK = paths.CHECKOUT / "packaging" / "salt" / "requirements.lock"
BUILD_CONSTRAINTS = paths.CHECKOUT / "packaging" / "salt" / "build-constraints.txt"
INSTALLER = paths.CHECKOUT / "packaging" / "salt" / "install.sh"
_FETCH_SECONDS = 900.0
# Built without a download first, for which pip would set up the tools of the build a second time.
_SOURCE_ONLY = {"salt"}
# Debian 12 has glibc 2.36. pip knows the platforms that a wheel may name only if they are listed.
_PLATFORMS = (*(f"manylinux_2_{minor}" for minor in range(36, 4, -1)), "manylinux2014", "manylinux2010", "manylinux1")
_NEWER_PLATFORMS = {"3.15": ("manylinux_2_39",)}  # only operators have it, and orjson has no wheel for an older glibc


def key(lock: Path = LOCK, pythons: Iterable[str] = debian.PYTHONS) -> str:
    """Return a hash of the lock file and the Python versions."""
    inputs = " ".join(pythons).encode() + lock.read_bytes() + BUILD_CONSTRAINTS.read_bytes()
    return hashlib.sha256(inputs).hexdigest()[:16]


def place(lock: Path = LOCK, pythons: Iterable[str] = debian.PYTHONS) -> Path:
    """Return the folder for the packages of `lock`, which need not exist."""
    return paths.cache_dir() / "wheelhouse" / key(lock, pythons)


def ensure(progress: Progress, lock: Path = LOCK, pythons: Iterable[str] = debian.PYTHONS, of: str = "Salt") -> Path:
    """Return the folder with the packages of `lock`. `of`: the program that needs them."""
    target = place(lock, pythons)
    with made_once(target) as draft:
        if draft is not None:
            progress(of.lower(), f"fetching {of}'s wheels")
            fill(draft, lock, target.name, pythons, lambda text: progress(of.lower(), text))
            progress(of.lower(), READY)
    return target


def fill(
    folder: Path,
    lock: Path,
    stamp: str,
    pythons: Iterable[str] = debian.PYTHONS,
    warn: Callable[[str], None] = warnings.warn,
) -> None:
    """Write the packages of `lock` into `folder`, with checksums and the stamp. Raise ArtifactError."""
    pythons = tuple(pythons)
    wanted = _copy_shared(_requirements(lock), place(LOCK, pythons), folder)
    for name in _SOURCE_ONLY & wanted.keys():
        _pip_locked("wheel", [wanted.pop(name)], folder)
        _require_universal(name, folder)
    wanted = _fetch_wheels(wanted, folder, pythons, warn)
    for python in pythons if wanted else ():
        _download(wanted, folder, python)
        _build(folder)
        universal = {_project(wheel.name) for wheel in folder.glob("*-none-any.whl")}
        wanted = {name: lines for name, lines in wanted.items() if name not in universal}
    _seal(folder, stamp)


@contextmanager
def made_once(target: Path) -> Iterator[Path | None]:
    """Yield a draft folder that becomes `target` after a success, or None if `target` exists."""
    target.parent.mkdir(parents=True, exist_ok=True)
    with file_lock.exclusive(target.with_name(f"{target.name}.lock")):
        if (target / "STAMP").exists():
            yield None
            return
        draft = Path(tempfile.mkdtemp(prefix=f".{target.name}.", dir=target.parent))
        try:
            yield draft
            for file in filter(Path.is_file, draft.rglob("*")):  # or a power cut could leave STAMP without the rest
                with file.open("rb") as written:
                    os.fsync(written.fileno())
            shutil.rmtree(target, ignore_errors=True)
            draft.chmod(0o755)
            draft.rename(target)
        finally:
            shutil.rmtree(draft, ignore_errors=True)


def _requirements(lock: Path) -> dict[str, str]:
    """Return project -> its lines in the lock file."""
    found = re.finditer(r"(?m)^([\w.-]+)==.*(?:\n[ \t].*)*", lock.read_text(encoding="utf-8"))
    return {_project(match[1]): match[0] for match in found}


def _project(name: str) -> str:
    """Return the normalised name of a project, also from the name of its wheel."""
    return re.sub(r"[-_.]+", "-", re.split(r"-\d", name)[0]).lower()


def _copy_shared(wanted: Mapping[str, str], house: Path, folder: Path) -> dict[str, str]:
    """Copy the projects that another wheelhouse has with locked hashes, and return the remaining ones.

    pip needs seconds to read their pages of the index, for each Python again.
    """
    rest, sums = dict(wanted), house / "SHA256SUMS"
    listed = re.findall(r"(?m)^\w{64}  (\S+)$", sums.read_text("ascii", "replace")) if sums.exists() else []
    if {*listed} != {wheel.name for wheel in house.glob("*.whl")}:
        return rest
    for project, lines in wanted.items():
        wheels = {name: (house / name).read_bytes() for name in listed if _project(name) == project}
        if wheels and all(f"--hash=sha256:{hashlib.sha256(each).hexdigest()}" in lines for each in wheels.values()):
            for name, content in wheels.items():
                (folder / name).write_bytes(content)
            del rest[project]
    return rest


def _fetch_wheels(
    wanted: Mapping[str, str], folder: Path, pythons: Sequence[str], warn: Callable[[str], None]
) -> dict[str, str]:
    """Fetch the wheels that the index lists with their locked hashes, and return the remaining projects."""
    with tempfile.NamedTemporaryFile("w", suffix=".txt", encoding="utf-8") as file:
        file.write("\n".join(wanted.values()))
        file.flush()
        platforms = ",".join(f"{name}_x86_64" for name in _PLATFORMS)
        words = [
            "-m",
            "bootstrap.artifacts.pip_wheels",
            file.name,
            str(folder.absolute()),
            ",".join(pythons),
            platforms,
        ]
        done = run([sys.executable, *words], timeout=_FETCH_SECONDS, cwd=Path(__file__).parents[2])
    if not done.ok:
        warn(f"the quick download failed, so pip fetches the wheels: {' '.join(done.tail(1))}")
    found = set(map(_project, done.out.split()))
    return {name: lines for name, lines in wanted.items() if name not in found}


def _download(wanted: Mapping[str, str], folder: Path, python: str) -> None:
    """Fetch wheels for `python`, and the source of projects without wheels. pip checks every hash."""
    platforms = (f"--platform={name}_x86_64" for name in (*_PLATFORMS, *_NEWER_PLATFORMS.get(python, ())))
    _pip_locked("download", wanted.values(), folder, f"--python-version={python}", *platforms)


def _pip_locked(command: str, requirements: Iterable[str], folder: Path, *options: str) -> None:
    with tempfile.NamedTemporaryFile("w", suffix=".txt", encoding="utf-8") as file:
        file.write("\n".join(requirements))
        file.flush()
        _pip(
            [command, "--require-hashes", f"--requirement={file.name}", *options],
            folder,
            cause="the package index does not answer or lacks a version, or a file is not what its hash says",
            next_step="`pip config list` shows the index; correct it, and run this again",
        )


def build_wheel(source: Path, folder: Path) -> None:
    """Build the wheel of a project, from its archive or its folder, into `folder`. Raise ArtifactError."""
    cause = "its build needs tools from the package index"
    _pip(["wheel", str(source)], folder, cause=cause, next_step="correct the problem above, and run this again")


def _build(folder: Path) -> None:
    """Replace sources by wheels. A compiled wheel would fit only the operator's Python, so it is an error."""
    for source in [*folder.glob("*.tar.gz"), *folder.glob("*.zip")]:
        build_wheel(source, folder)
        source.unlink()
        _require_universal(source.name, folder)


def _require_universal(name: str, folder: Path) -> None:
    if not any(_project(wheel.name) == _project(name) for wheel in folder.glob("*-none-any.whl")):
        raise ArtifactError(
            f"{name} is published as source only, and has to be compiled",
            cause="the nodes may have another Python than this machine",
            next_step="lock a release that has wheels for every Python of the nodes",
        )


def _pip(words: Sequence[str], folder: Path, *, cause: str, next_step: str) -> None:
    """Run pip with the operator's own configuration (index, mirrors, proxies)."""
    command = [sys.executable, "-m", "pip", *words, "--no-deps", "--disable-pip-version-check"]
    command += ["--dest" if words[0] == "download" else "--wheel-dir", str(folder)]
    environment = {**os.environ, "PIP_BUILD_CONSTRAINT": str(BUILD_CONSTRAINTS)}
    done = stream(command, lambda _line: None, timeout=_FETCH_SECONDS, env=environment)
    if not done.ok:
        raise ArtifactError(
            "the wheels could not be fetched", where=str(folder), lines=done.tail(), cause=cause, next_step=next_step
        )


def _seal(folder: Path, stamp: str) -> None:
    wheels = sorted(folder.glob("*.whl"))
    sums = [f"{hashlib.sha256(wheel.read_bytes()).hexdigest()}  {wheel.name}\n" for wheel in wheels]
    (folder / "SHA256SUMS").write_text("".join(sums), encoding="ascii")
    (folder / "STAMP").write_text(f"{stamp}\n", encoding="ascii")
