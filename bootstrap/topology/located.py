"""Resolve the paths of the role table, which may begin with a setting."""

from __future__ import annotations

from collections.abc import Mapping
from functools import reduce
from operator import getitem
from pathlib import PurePosixPath
from typing import Any


def located(settings: Mapping[str, Any], component: str, path: str) -> str:
    """Return an absolute path as it is. In SETTING/NAME, put in the component's setting, which must exist."""
    setting, _, name = path.partition("/")
    folder: Any = reduce(getitem, setting.split("."), settings[component]) if setting else "/"
    return str(PurePosixPath(folder, name))
