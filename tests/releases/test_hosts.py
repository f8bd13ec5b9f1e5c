"""What the states must recognize on a host of an older release."""

import runpy
import subprocess

import pytest
from labs.released import COMMITS

from bootstrap.base import paths


@pytest.mark.nightly
@pytest.mark.parametrize("commit", [*COMMITS.values(), "HEAD"])
def test_a_host_of_any_release_counts_as_set_up(commit):
    """Otherwise an upgrade notes our own users as the owner's, and `bootstrap uninstall` leaves them."""
    sign = runpy.run_path(str(paths.CHECKOUT / "salt/_states/originals.py"))["SET_UP"]
    states = subprocess.check_output(["git", "show", f"{commit}:salt/base/config.sls"], cwd=paths.CHECKOUT, text=True)
    assert f"- name: {sign}\n" in states
