"""Ranges of versions, as npm, pip and Poetry read them."""

import pytest

from utopia.init.dockerfiles import versions
from utopia.init.dockerfiles.project import UnclearError

NODE = {"": "24", ">= 18": "24", "22.x": "22", "^20.9.0 || ^22.1": "22", "~20.9.1": "20.9", "v23.5.0": "23.5.0"}
NODE |= {"18 - 22": "22", ">=18 <22": "20", "<=22": "22", ">=26.1": "26"}
PYTHON = {"^3.9": "3.13", "~=3.11": "3.13", "~=3.11.2": "3.11", "~3.11": "3.11", "==3.12.*": "3.12", "3.12": "3.12.0"}
PYTHON |= {">=3.9,<3.13": "3.12", ">=3.9, <=3.12": "3.11", "!=3.13.*": "3.12", ">=3.15.0rc1": "3.15", ">3.13": "3.13"}


def test_ranges():
    assert {each: versions.within(each, "f", ("24", "22", "20")).tag for each in NODE} == NODE
    assert {each: versions.within(each, "f", ("3.13", "3.12", "3.11"), pads=True).tag for each in PYTHON} == PYTHON


@pytest.mark.parametrize("wanted", [">20 <18", "newest", "24\nRUN x", "24 ||"])
def test_a_range_without_a_version(wanted):
    with pytest.raises(UnclearError):
        versions.within(wanted, "f", ("24",))
