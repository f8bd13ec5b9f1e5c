"""Read the sources of `files` from the folder of utopia.yaml."""

from __future__ import annotations

import os
from functools import partial
from pathlib import Path

from utopia.base import reading_files
from utopia.model.definition import Application, files


def attached(app: Application, path: str) -> Application:
    """Return the application of the file at `path` with the content of its files. Raise DefinitionError."""
    return files.attached(app, path, partial(_read, Path(path).absolute().parent.resolve()))


def _read(folder: Path, source: str) -> bytes:
    file = Path(os.path.realpath(folder / source))
    if not file.is_relative_to(folder):
        raise ValueError("it is a link that leads out of the folder")
    try:
        if file.exists() and not file.is_file():
            raise ValueError("it is a folder; name each file" if file.is_dir() else "it is not a regular file")
        return reading_files.start(file, files.MOST_BYTES + 1)
    except OSError as error:
        raise ValueError(error.strerror) from error
