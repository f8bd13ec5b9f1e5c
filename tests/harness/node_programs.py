"""Import a program of the self-check, which finds its neighbours by their plain names on a node."""

import importlib
from types import ModuleType

import pytest

from bootstrap.base import paths


def imported(name: str) -> ModuleType:
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(paths.PACKAGE / "operations/updates")
        patch.syspath_prepend(paths.NODE_PROGRAMS / "self_check")
        patch.setattr("sys.dont_write_bytecode", True)  # the folder is served to the nodes
        return importlib.import_module(name)
