"""Build a signed repository with the layout of fluent-package's publisher, and with keys of its own."""

from __future__ import annotations

import hashlib
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from bootstrap.artifacts.package_key import PackageKey
from bootstrap.topology import component_settings, debian

DEFAULTS = component_settings.defaults("fluent-package")


def publish(root: Path, package: Path, keys: Sequence[PackageKey], signer: PackageKey | None) -> dict[str, Any]:
    """Offer a package for every supported Debian release, and a key in each key file. Return the settings for it."""
    control = subprocess.run(["dpkg-deb", "--field", package], check=True, capture_output=True, text=True).stdout
    place = f"pool/contrib/f/fluent-package/{package.name}"
    digest = hashlib.sha256(package.read_bytes()).hexdigest()
    listed = f"{control}Filename: {place}\nSize: {package.stat().st_size}\nSHA256: {digest}\n".encode()
    for release in debian.RELEASES:
        folder = root / "lts/6/debian" / release.codename
        suite, index = folder / "dists" / release.codename, "contrib/binary-amd64/Packages"
        for file in (folder / place, suite / index):
            file.parent.mkdir(parents=True)
        shutil.copy(package, folder / place)
        (suite / index).write_bytes(listed)
        text = (
            f"Codename: {release.codename}\nDate: Wed, 01 Jan 2025 00:00:00 UTC\nArchitectures: amd64\n"
            f"Components: contrib\nSHA256:\n {hashlib.sha256(listed).hexdigest()} {len(listed)} {index}\n"
        ).encode()
        (suite / "Release").write_bytes(text)
        if signer:
            (suite / "InRelease").write_bytes(signer.clear_sign(text))
    for name, key in zip(DEFAULTS["key_files"], keys, strict=True):
        (root / name).write_bytes(key.public())
    return {**DEFAULTS, "repository": root.as_uri(), "key_fingerprints": [key.fingerprint() for key in keys]}
