#!/usr/bin/env python3
"""Pack services/ as a release: the packages, a program `utopia-NAME` in bin/ for each service, and its hash in parts/.

The programs of NODE_PROGRAMS get the same two files. It also has utopia_lib/.
The console offers the developers' wheel, and its pages use htmx.
A node unpacks it into a new folder. Running services keep the release that they started with.
"""

import argparse
import hashlib
import modulefinder
import sys
import tarfile
from pathlib import Path

import cli_wheel
import manual

from bootstrap.artifacts import builders
from bootstrap.base import paths, tar

FILE = "utopia-services_1.tar"
SCRIPT = "package/dist/htmx.min.js"
# Used by one service, besides its own folder and the library.
MORE = {"backup": ("services/scheduler/",), "console": ("wheels/", "scripts/", "manual/")}
# The name in bin/ -> its module below services/node.
NODE_PROGRAMS = {
    "access-log": "access_log.access_receiver",
    "access-log-sender": "access_log.access_sender",
    "docker-images": "docker_images",
    "elasticsearch-retention": "retention",
    "log-canary": "log_watch.log_canary",
}
PYTHON = "/opt/utopia/services/python/bin/python"
# -P and a path relative to the program: no other Python files can be imported, and `current` may change.
# -u: the journal gets each printed line at once.
LAUNCHER = f"""\
#!{PYTHON} -Pu
import runpy, sys
from pathlib import Path
sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
runpy.run_module("services.{{name}}", run_name="__main__", alter_sys=True)
"""


def main() -> int:
    """Print the path of the archive."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--output", type=Path, required=True, help="folder for the archive")
    parser.add_argument("--source", type=Path, help="the npm package of htmx; without it, pages do not refresh")
    given = parser.parse_args()
    files = release(paths.CHECKOUT, htmx(given.source) if given.source else b"")
    target = given.output / FILE
    target.write_bytes(tar.pack(dict(sorted(files.items()))))
    print(target)
    return 0


def htmx(package: Path) -> bytes:
    """Return the script in the npm package."""
    with tarfile.open(package) as files:
        script = files.extractfile(SCRIPT)
        assert script  # noqa: S101 - a checked artifact
        return script.read()


def release(checkout: Path, script: bytes = b"") -> dict[str, tuple[bytes, int]]:
    """Return path in the archive -> content and mode. `script`: htmx."""
    files = {
        str(path.relative_to(checkout)): (path.read_bytes(), 0o644)
        for folder in ("services", "utopia_lib")
        for path in builders.source_files(checkout / folder)
    }
    wheel, content = cli_wheel.wheel(checkout)
    files[f"wheels/{wheel}"] = (content, 0o644)
    if (docs := checkout / "docs").is_dir():
        files |= {f"manual/{name}": (content, 0o644) for name, content in manual.files(docs).items()}
    if script:
        files[f"scripts/{Path(SCRIPT).name}"] = (script, 0o644)
    for entry in sorted(checkout.glob("services/*/__main__.py")):
        name = entry.parent.name
        if name == "database":  # it runs only in images
            continue
        files[f"bin/utopia-{name}"] = (LAUNCHER.format(name=name).encode(), 0o755)
        files[f"parts/utopia-{name}"] = (f"{part(files, name)}\n".encode(), 0o644)
    for name, module in NODE_PROGRAMS.items():
        launcher = LAUNCHER.format(name=f"node.{module}").encode()
        files[f"bin/{name}"] = (launcher, 0o755)
        version = hashlib.sha256(b"\0".join([launcher, *imported(checkout, f"services.node.{module}")]))
        files[f"parts/{name}"] = (f"{version.hexdigest()}\n".encode(), 0o644)
    return files


def imported(checkout: Path, module: str) -> list[bytes]:
    """Return our modules that a program imports. So a change elsewhere in the library does not restart it."""
    finder = modulefinder.ModuleFinder([str(checkout)])
    finder.import_hook(module)
    finder.modules.pop("utopia_lib", None)  # it has only the number of the release
    sources = (getattr(found, "__file__", None) for _, found in sorted(finder.modules.items()))
    return [Path(source).read_bytes() for source in sources if source]


def part(files: dict[str, tuple[bytes, int]], name: str) -> str:
    """Return a hash of the files that one service uses: its package, its program, and the library."""
    digest = hashlib.sha256()
    for path, (content, _) in sorted(files.items()):
        folders = (f"services/{name}/", "utopia_lib/", *MORE.get(name, ()))
        own = path.startswith(folders) or path == f"bin/utopia-{name}"
        if own or (path.startswith("services/") and path.count("/") == 1):
            digest.update(f"\0{path}\0".encode() + content)
    return digest.hexdigest()


if __name__ == "__main__":
    sys.exit(main())
