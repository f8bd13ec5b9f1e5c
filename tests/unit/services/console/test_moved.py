"""The module paths of 0.2.0 still import."""

from importlib import import_module

import pytest

from services.console.moved import MOVED


@pytest.mark.parametrize(("old", "new"), MOVED.items())
def test_an_old_path_gives_the_same_module(old, new):
    package, _, name = old.rpartition(".")
    assert import_module(old) is import_module(new) is getattr(import_module(package), name)
    assert import_module(new).__spec__.name == new


def test_functions_that_moved_alone():
    from services.console.api.errors import defect

    from services.console import defects
    from services.console.records import addresses
    from services.console.releases.requests import address

    assert (defect, address) == (defects.defect, addresses.address)
