"""Validation names what New Relic's agent lacks."""

import pytest
from samples.more_topologies import with_originals

from bootstrap.topology import config


@pytest.mark.parametrize(("given", "wanted"), [("", ["warning"]), ("AB" * 20, [])])
def test_the_fingerprint(tmp_path, given, wanted):
    found = config.check(with_originals(tmp_path, {"newrelic-infra": {"key_fingerprint": given}})).findings
    assert [each.severity for each in found if "key_fingerprint" in each.keys] == wanted
