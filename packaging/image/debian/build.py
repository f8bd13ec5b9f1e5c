#!/usr/bin/env python3
"""Build the image `base/debian`, from which applications start: Debian with Python 3.

The result is a tar archive with an OCI image layout. The registry's nodes put it into their registry.
"""

import argparse
import gzip
import hashlib
import io
import json
import os
import sys
import tarfile
import tempfile
from pathlib import Path

from bootstrap.artifacts import apt_sources, debian_system, image_sources
from bootstrap.base.errors import ArtifactError

FILE = "utopia-debian_1.tar"
FOLDER = Path(__file__).parent
# mmdebstrap installs usrmerge, which needs all of Perl: a quarter of the image.
_WITHOUT_PERL = """chroot "$1" apt-get --yes purge --autoremove usrmerge perl 'perl-modules-5*' 'libperl5*'"""
_MERGED = "--hook-dir=/usr/share/mmdebstrap/hooks/merged-usr"  # Debian 12 then needs no usrmerge at all
_WITHOUT_SOURCES = '--customize-hook=cd "$1/etc/apt" && rm -f sources.list sources.list.d/* && mkdir -m 755 mirrors'
_LEVEL = 3  # of gzip: a first run waits for this image, and level 6 takes twice as long
_OCI = "application/vnd.oci.image"


def main() -> int:
    """Print the path of the image. Return 1 and print a message if it cannot be built."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--output", type=Path, required=True, help="folder for the image")
    target = parser.parse_args().output / FILE
    try:
        of_apt = _apt_files()
    except ArtifactError as error:
        print(error.what, *error.lines, sep="\n", file=sys.stderr)
        return 1
    with tempfile.TemporaryDirectory() as scratch:
        system, layer = Path(scratch) / "debian.tar", Path(scratch) / "layer"
        option = _MERGED if apt_sources.release().codename == "bookworm" else f"--customize-hook={_WITHOUT_PERL}"
        done = debian_system.write(system, FOLDER / "packages", option, _WITHOUT_SOURCES)
        if not done.ok:
            print(done.err, file=sys.stderr)
            return 1
        for name, content in of_apt.items():
            add(system, f"etc/apt/{name}", content)
        pack(target, layer, compress(system, layer))
    print(target)
    return 0


def _apt_files() -> dict[str, bytes]:
    release = apt_sources.release()
    own = apt_sources.of_release(release)
    is_named = own and apt_sources.FOLDER_VARIABLE in os.environ
    sources = image_sources.files(own, release.codename, {} if is_named else image_sources.public(release.codename))
    return sources | {"apt.conf.d/60-utopia": apt_sources.acquire_options().encode()}


def add(archive: Path, name: str, content: bytes) -> None:
    """Add a file to a tar archive."""
    member = tarfile.TarInfo(name)
    member.size = len(content)
    with tarfile.open(archive, "a") as tar:
        tar.addfile(member, io.BytesIO(content))


def compress(system: Path, layer: Path) -> str:
    """Write the layer. Return the digest of the archive before its compression, which the image names."""
    plain = hashlib.sha256()
    with system.open("rb") as source, layer.open("wb") as target, gzip.GzipFile("", "wb", _LEVEL, target, 0) as packed:
        while piece := source.read(1 << 20):
            plain.update(piece)
            packed.write(piece)
    return f"sha256:{plain.hexdigest()}"


def pack(target: Path, layer: Path, plain: str) -> None:
    """Write the image layout: https://github.com/opencontainers/image-spec/blob/main/image-layout.md"""
    with layer.open("rb") as content:
        digest = hashlib.file_digest(content, "sha256").hexdigest()
    config = _json(
        {
            "architecture": "amd64",
            "os": "linux",
            "config": {
                "Cmd": ["/bin/bash"],
                "Env": [
                    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                    "LANG=C.UTF-8",
                    "PYTHONUNBUFFERED=1",  # log lines appear at once
                ],
            },
            "rootfs": {"type": "layers", "diff_ids": [plain]},
        }
    )
    manifest = _json(
        {
            "schemaVersion": 2,
            "mediaType": f"{_OCI}.manifest.v1+json",
            "config": _descriptor(f"{_OCI}.config.v1+json", config),
            "layers": [
                {
                    "mediaType": f"{_OCI}.layer.v1.tar+gzip",
                    "digest": f"sha256:{digest}",
                    "size": layer.stat().st_size,
                }
            ],
        }
    )
    index = {"schemaVersion": 2, "manifests": [_descriptor(f"{_OCI}.manifest.v1+json", manifest)]}
    with tarfile.open(target, "w") as tar:
        _write(tar, "oci-layout", _json({"imageLayoutVersion": "1.0.0"}))
        _write(tar, "index.json", _json(index))
        for blob in (config, manifest):
            _write(tar, f"blobs/sha256/{hashlib.sha256(blob).hexdigest()}", blob)
        member = tarfile.TarInfo(f"blobs/sha256/{digest}")
        member.size = layer.stat().st_size
        with layer.open("rb") as content:
            tar.addfile(member, content)


def _descriptor(media_type: str, blob: bytes) -> dict[str, object]:
    return {"mediaType": media_type, "digest": f"sha256:{hashlib.sha256(blob).hexdigest()}", "size": len(blob)}


def _json(document: object) -> bytes:
    return json.dumps(document, sort_keys=True).encode()


def _write(tar: tarfile.TarFile, name: str, content: bytes) -> None:
    member = tarfile.TarInfo(name)
    member.size = len(content)
    tar.addfile(member, io.BytesIO(content))


if __name__ == "__main__":
    sys.exit(main())
