"""Refuse a finished image whose layers have a private file of its build. Whoever pulls it can read every layer."""

from __future__ import annotations

import hashlib
import json
import os
import posixpath
from collections import defaultdict
from collections.abc import Iterator, Sequence
from io import BufferedReader
from pathlib import Path
from tarfile import TarFile
from typing import IO, NamedTuple, cast

from utopia.client.machine import build_context, docker, local_files, recipe, secret_files
from utopia.client.machine.recipe import Recipe
from utopia.client.machine.transfer import pushing
from utopia_lib.base import reading_files
from utopia_lib.base.errors import Exit, UtopiaError
from utopia_lib.model.container_files.hidden import printable

_FEWEST_BYTES = 8  # a shorter content, such as `true`, is in other files by chance
_MOST_LINES = 50
_ZSTD = b"\x28\xb5\x2f\xfd"


class Private(NamedTuple):
    """`name`: its path in the context, or its setting. `lines`: its secrets, by which an edited copy is found."""

    name: str
    size: int
    digest: bytes
    lines: frozenset[str] = frozenset()


def refuse(image: str, build: Recipe, registry: str, not_secret: Sequence[str], settings: Path | None = None) -> None:
    """Raise UtopiaError if the image has one. Without a private file in the build, Docker is not called.

    `settings`: a utopia.yaml that has a password.
    """
    file = settings.resolve() if settings else None
    also = [file.relative_to(build.context).as_posix()] if file and file.is_relative_to(build.context) else []
    wanted = [each for each in candidates(build, also) if not build_context.is_named(not_secret, each.name)]
    if not wanted:
        return
    of_bases = {layer for name in build.origins(registry) for layer in _layers(name)}
    found: dict[str, str] = {}
    with pushing.saved(image) as archive:
        for diff_id, layer in pushing.layers(archive):
            # Only a base image brings zstd, which Python cannot read: our builds ask for no such compression.
            if diff_id not in of_bases and layer.read(len(_ZSTD)) != _ZSTD:
                layer.seek(0)
                found |= dict(_copies(layer, wanted))
    if found:
        raise _refusal(build, dict(sorted(found.items())), also)


def candidates(build: Recipe, also: Sequence[str] = ()) -> Iterator[Private]:
    """Yield the private files that the builder gets, and the values of `build.secrets`."""
    for name, content in build.secrets().items():
        if len(content) >= _FEWEST_BYTES:
            yield Private(f"build.secrets.{name}", len(content), hashlib.sha256(content).digest())
    if recipe.is_repository(build.settings.context):
        return
    found = local_files.of(build.context)
    for name in (*found.private, *found.secret, *also):
        path = build.context / name
        # The builder cannot copy a file that this user cannot read.
        if _admitting(build, name) and os.access(path, os.R_OK) and (size := path.stat().st_size) >= _FEWEST_BYTES:
            with path.open("rb") as file:
                digest = hashlib.file_digest(file, "sha256").digest()
            yield Private(name, size, digest, frozenset(local_files.secret_lines(build.context, name)))


def _admitting(build: Recipe, name: str) -> Path | None:
    """Return an ignore file that lets the path in. Each builder reads only one, and they differ in their choice."""
    own, usual = build_context.ignore_file(build.context, build.dockerfile), build.context / ".dockerignore"
    of_podman = filter(Path.is_file, [build.context / ".containerignore"])
    return next((each for each in (*of_podman, own, usual) if not build_context.excludes(each, name)), None)


def _layers(image: str) -> list[str]:
    """Return the ids of its layers. The name of a stage has none."""
    result = docker.attempt(["image", "inspect", image])
    return [] if result.returncode else json.loads(result.stdout)[0].get("RootFS", {}).get("Layers") or []


def _copies(layer: IO[bytes], wanted: Sequence[Private]) -> Iterator[tuple[str, str]]:
    """Yield the name of each private file in the layer, and the path of its copy."""
    by_size, by_name = defaultdict[int, list[Private]](list), defaultdict[str, list[Private]](list)
    for each in wanted:
        by_size[each.size].append(each)
        by_name[posixpath.basename(each.name)] += [each] if each.lines else []
    with TarFile.open(fileobj=layer, mode="r:*") as archive:
        for member in (each for each in archive if each.isreg()):
            same, namesakes = by_size.get(member.size, []), by_name.get(posixpath.basename(member.name), [])
            if same or namesakes:
                file = cast("BufferedReader", archive.extractfile(member))
                lines = secret_files.lines(file.read(reading_files.MOST_BYTES)) if namesakes else set()
                file.seek(0)
                digest = hashlib.file_digest(file, "sha256").digest()
                found = [each for each in same if each.digest == digest]
                found += [each for each in namesakes if each.lines & lines]
                yield from ((each.name, posixpath.normpath(f"/{member.name}")) for each in found)


def _refusal(build: Recipe, found: dict[str, str], also: Sequence[str]) -> UtopiaError:
    steps = [
        f"move the passwords in {name} to `secrets`, or keep it out of the image" for name in also if name in found
    ]
    to_ignore = defaultdict(list)
    for name in found:
        path = _in_context(build, name)
        if path and (file := _admitting(build, path)):
            to_ignore[file].append(build_context.line_for(path))
        else:
            steps.append(f"change the RUN that mounts {name}, so that it leaves no copy")
    for file, lines in to_ignore.items():
        steps += [f"add to the end of {file}:", *(f"  {each}" for each in list(dict.fromkeys(lines))[:_MOST_LINES])]
    kept = json.dumps([build_context.line_for(name) for name in found][:_MOST_LINES], ensure_ascii=False)
    return UtopiaError(
        f"the image has {'private files' if len(found) > 1 else 'a private file'}, so it was not pushed",
        Exit.INVALID,
        lines=[f"{printable(name)} is in a layer, as {printable(path)}" for name, path in found.items()][:_MOST_LINES],
        cause="everyone who can pull an image can read all its layers, also a file that a later step deletes",
        next_steps=[
            *steps,
            "to give the application the variables of a file: utopia secret import FILE",
            "to give it a whole file, such as a key: utopia secret set NAME < FILE",
            f"or, if the image may have this, add to utopia.yaml: `not_secret: {kept}`",
        ],
        more={"private_files": list(found)},
    )


def _in_context(build: Recipe, name: str) -> str:
    """Return the path that COPY has read, or an empty text. A link and a build secret lead to another file."""
    file = build.secret_files().get(name.removeprefix("build.secrets.")) if name.startswith("build.secrets.") else None
    if name.startswith("build.secrets.") and file is None:
        return ""
    real = file or Path(os.path.realpath(build.context / name))
    if not real.is_relative_to(build.context):
        return "" if file else name
    path = real.relative_to(build.context).as_posix()
    return path if file or _admitting(build, path) else name
