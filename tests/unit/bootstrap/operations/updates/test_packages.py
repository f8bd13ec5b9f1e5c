"""An update reboots a node only for services that cannot simply restart."""

import pytest

from bootstrap.base import paths
from bootstrap.operations.updates import packages
from bootstrap.topology import config


@pytest.mark.parametrize("component", ["access-log", "log-canary", "node-proof"])
def test_services_that_only_observe_need_no_reboot(component):
    cluster = config.load("small")
    units = [file.stem for file in (paths.CHECKOUT / "salt" / component / "files").glob("*.service")]
    assert units
    found = packages.Found({}, stale=[*units, "docker"])
    assert packages.reboot_reasons(cluster, cluster.with_role("ingress")[0], found) == ["docker uses replaced files"]
