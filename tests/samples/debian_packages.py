"""Build small Debian packages, and a flat repository of them."""

from __future__ import annotations

import hashlib
import shutil
import subprocess
import tempfile
from collections.abc import Mapping
from pathlib import Path


def build(
    folder: Path, name: str, version: str, files: Mapping[str, str | Path] | None = None, postinst: str = ""
) -> Path:
    """Add a package to the repository in `folder`. Its files below /etc are configuration files.

    `files`: the text of each, or a file to copy with its mode.
    """
    folder.mkdir(parents=True, exist_ok=True)
    package, files = folder / f"{name}_{version}_all.deb", files or {}
    control = f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: Utopia\nDescription: for tests\n"
    conffiles = "".join(f"{path}\n" for path in files if path.startswith("/etc/"))
    own = {"DEBIAN/control": control, "DEBIAN/conffiles": conffiles, "DEBIAN/postinst": f"#!/bin/sh\n{postinst}\n"}
    with tempfile.TemporaryDirectory() as tree:
        for path, text in {**files, **own}.items():
            file = Path(tree, path.lstrip("/"))
            file.parent.mkdir(parents=True, exist_ok=True)
            if isinstance(text, Path):
                shutil.copy(text, file)
            else:
                file.write_text(text)
        for path in (tree, f"{tree}/DEBIAN", f"{tree}/DEBIAN/postinst"):
            Path(path).chmod(0o755)
        subprocess.run(
            ["dpkg-deb", "--root-owner-group", "-Zgzip", "-z1", "-b", tree, package], check=True, capture_output=True
        )
    content = package.read_bytes()
    with (folder / "Packages").open("a") as index:
        index.write(f"{control}Filename: ./{package.name}\nSize: {len(content)}\n")
        index.write(f"SHA256: {hashlib.sha256(content).hexdigest()}\n\n")
    return package
