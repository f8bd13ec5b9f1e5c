#!/usr/bin/env python3
"""Pack the locked Python packages of the services, with the script that installs them on a node."""

import argparse
import hashlib
import sys
import tempfile
from pathlib import Path

from bootstrap.artifacts import wheelhouse
from bootstrap.base import paths, tar
from bootstrap.base.errors import OperatorError

FILE = "utopia-service-wheels_1.tar"
LOCK = Path(__file__).with_name("requirements.lock")
INSTALLER = paths.CHECKOUT / "packaging" / "salt" / "install.sh"


def _warn(text: str) -> None:
    print(f"warning: {text}")  # `builders.build` shows such lines


def main() -> int:
    """Print the path of the archive. Return 1 and print a message if the packages are not available."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--output", type=Path, required=True, help="folder for the archive")
    target = parser.parse_args().output / FILE
    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(scratch)
        try:
            wheelhouse.fill(folder, LOCK, hashlib.sha256(LOCK.read_bytes()).hexdigest()[:16], warn=_warn)
        except OperatorError as error:
            print("\n".join([error.what, *error.lines]), file=sys.stderr)
            return 1
        files = {path.name: (path.read_bytes(), 0o644) for path in folder.iterdir()}
    files[INSTALLER.name] = (INSTALLER.read_bytes(), 0o755)
    target.write_bytes(tar.pack(dict(sorted(files.items()))))
    print(target)
    return 0


if __name__ == "__main__":
    sys.exit(main())
