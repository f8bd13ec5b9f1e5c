"""Compile the replacement libraries and the launchers."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from . import stubs
from .errors import BuildError

SOURCES = Path(__file__).resolve().parent.parent / "src"
LIBRARY = "_scheduler.so"

# Program -> (folder below the package's root, how it finds lib/ from there, source files).
PROGRAMS = {
    "mesos-master": ("usr/sbin", "$ORIGIN/../lib/utopia-mesos/lib", ("master.cpp", "program.cpp", "security.cpp")),
    "mesos-agent": (
        "usr/sbin",
        "$ORIGIN/../lib/utopia-mesos/lib",
        ("agent.cpp", "program.cpp", "security.cpp", "setmntent.cpp"),
    ),
    "mesos-containerizer": ("usr/lib/utopia-mesos/libexec", "$ORIGIN/../lib", ("containerizer.cpp", "program.cpp")),
    "mesos-io-switchboard": ("usr/lib/utopia-mesos/libexec", "$ORIGIN/../lib", ("io-switchboard.cpp", "program.cpp")),
}
ALWAYS = "older-libraries.cpp"  # in each program
# Export nothing else: our inline functions must never replace those of the library.
# The newest standard that the compiler of Debian 12 knows, because an admin node builds these programs.
COMPILE = ("-std=c++23", "-O1", "-fPIC", "-fvisibility-inlines-hidden", "-Wall", "-Wextra")
DEBIAN_12 = {"GLIBC": (2, 36), "GLIBCXX": (3, 4, 30), "CXXABI": (1, 3, 13)}
# Functions of libc that a program replaces for the library.
EXPORTS = {"mesos-agent": "setmntent"}
TOOLS = {"g++": "g++", "gcc": "gcc", "nm": "binutils", "dpkg-deb": "dpkg"}


def require_tools() -> None:
    """Fail with the Debian packages to install."""
    missing = sorted({package for tool, package in TOOLS.items() if shutil.which(tool) is None})
    if missing:
        raise BuildError(f"tools are missing: install them with `apt-get install {' '.join(missing)}`")


def build_stubs(library: Path, target: Path, work: Path) -> None:
    """Create the replacements for the libraries that `library` needs and Debian lacks, in `target`."""
    found = stubs.wanted(run(["nm", "--dynamic", "--undefined-only", str(library)], work))
    for stub in stubs.libraries(found):
        compile_stub(stub, target, work)


def compile_stub(stub: stubs.Library, target: Path, work: Path) -> None:
    """Compile one replacement."""
    stem = stub.file.split(".so")[0]
    (work / f"{stem}.c").write_text(stub.source)
    arguments = ["gcc", "-O1", "-w", "-fPIC", "-shared", "-Wl,--build-id=none", f"-Wl,-soname,{stub.file}"]
    if stub.versions:
        (work / f"{stem}.map").write_text(stub.versions)
        arguments.append(f"-Wl,--version-script={stem}.map")
    run([*arguments, "-o", str(target / stub.file), f"{stem}.c", "-ldl"], work)


def build_programs(root: Path, work: Path) -> None:
    """Compile the launchers into the tree at `root`, whose lib folder already has the library."""
    sources = sorted({source for *_, sources in PROGRAMS.values() for source in (ALWAYS, *sources)})
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        list(pool.map(lambda source: run(["g++", *COMPILE, "-c", str(SOURCES / source)], work), sources))
        list(pool.map(lambda name: _link(name, root, work), PROGRAMS))
    build_fork_clients(root / "usr/lib/utopia-mesos/libexec", work)


def _link(name: str, root: Path, work: Path) -> None:
    folder, origin, own = PROGRAMS[name]
    library_folder = root / "usr/lib/utopia-mesos/lib"
    target = root / folder
    target.mkdir(parents=True, exist_ok=True)
    export, exports = EXPORTS.get(name), work / f"{name}.map"
    exports.write_text(f"{{ global: {export}; local: *; }};\n" if export else "{ local: *; };\n")
    run(
        [
            *("g++", "-pie", "-Wl,--build-id=none", f"-Wl,--version-script={exports}"),
            *([f"-Wl,--export-dynamic-symbol={export}"] if export else []),
            *("-o", str(target / name), *(f"{Path(source).stem}.o" for source in (ALWAYS, *own))),
            # The library has no soname: its file name is recorded, not its path.
            *(f"-L{library_folder}", f"-l:{LIBRARY}"),
            *("-Wl,--no-as-needed", "-lpy2stub", "-Wl,--as-needed", "-pthread"),
            # Unlike DT_RUNPATH, DT_RPATH also applies to the library's own needs: the replacements.
            # The library's Debian packages are installed with our package, not on the build machine.
            "-Wl,--allow-shlib-undefined",
            *("-Wl,--disable-new-dtags", f"-Wl,-rpath,{origin}", f"-Wl,-rpath-link,{library_folder}"),
        ],
        work,
    )
    _require_debian_12(target / name, work)


def build_fork_clients(target: Path, work: Path, *options: str) -> None:
    """Compile the programs that the fork server runs for the agent. They do not load the library."""
    executor, source = target / "mesos-docker-executor", SOURCES / "fork-client.c"
    run(["gcc", "-O1", "-Wall", "-Wextra", "-Wl,--build-id=none", *options, "-o", str(executor), str(source)], work)
    _require_debian_12(executor, work)
    shutil.copy(executor, target / "agent-inspect")


def _require_debian_12(program: Path, work: Path) -> None:
    needed = newer(run(["nm", "--dynamic", "--undefined-only", str(program)], work))
    if needed:
        raise BuildError(f"{program.name} would not start on Debian 12: write {', '.join(needed)} in {ALWAYS}")


def newer(undefined: str) -> list[str]:
    """Return the functions in a list of `nm` that the libraries of Debian 12 lack."""
    found = re.findall(r"(\S+)@+(GLIBC|GLIBCXX|CXXABI)_([\d.]+)", undefined)
    return [name for name, library, version in found if tuple(map(int, version.split("."))) > DEBIAN_12[library]]


def run(arguments: Sequence[str], folder: Path) -> str:
    """Run a tool. Its standard error becomes the message of the failure."""
    done = subprocess.run(arguments, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise BuildError(f"`{arguments[0]}` failed with status {done.returncode}:\n{done.stderr.strip()[-4000:]}")
    return done.stdout
