"""Checks take the calls of release 0.2.0, and those of today."""

from types import SimpleNamespace

import pytest

from bootstrap.contracts import test_admin as admin
from bootstrap.topology import config, plan


def test_a_check_judges_the_same_with_either_parameters():
    cluster = config.load("small")
    made, keys = plan.make(cluster), [f"minions/{node.name}" for node in cluster.nodes]
    right, wrong = SimpleNamespace(lines=lambda _: keys), SimpleNamespace(lines=lambda _: keys[1:])
    for args, keywords in (([cluster], {}), ([made], {}), ([], {"cluster": cluster}), ([], {"made": made})):
        admin.test_keys(right, *args, **keywords)
        with pytest.raises(AssertionError, match="differs in"):
            admin.test_keys(wrong, *args, **keywords)
