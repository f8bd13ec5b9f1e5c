"""A host with its own kernel loses power at four seeded moments of its setup. It needs only the same command again.

The tests share the host, and run in this order.
"""

from __future__ import annotations

import random

import pytest
from labs import lab
from labs.power_loss import CLUSTER, NAME, SEED, bare_host, complete, interrupt

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

# One cut falls into a phase of each group, so that each run comes further than the one before.
STAGES = (("salt",), ("base", "admin"), ("docker", "mesos-master", "ingress"), ("marathon", "mesos-agent", "console"))


@pytest.fixture(scope="module")
def host(tmp_path_factory):
    with bare_host(tmp_path_factory) as made:
        yield made


@pytest.mark.parametrize("phases", STAGES, ids="/".join)
def test_the_first_run_comes_further(host, phases):
    chance = random.Random(f"{SEED} {phases}")
    interrupt(host, CLUSTER, chance.uniform(5, 25), chance.choice(phases))


def test_the_first_run_ends_verified(host):
    complete(host, CLUSTER)
    assert lab.in_phase("verify", 0, NAME)
