"""An environment is never called closed while a part of it cannot be."""

import pytest
from labs.lab import changed_copy

from bootstrap.topology import component_settings, config


@pytest.mark.parametrize(
    ("providers", "settings", "words"),
    [
        ({"marathon": "marathon"}, {"closed": True}, "marathon cannot enforce"),
        ({"ingress": "bamboo"}, {"closed": True}, "bamboo cannot enforce"),
        ({}, {"except": ["agent-01"]}, "would reach every application"),
        ({}, {"closed": False, "except": ["agnet-01"]}, "agnet-01"),
    ],
)
def test_settings_that_cannot_hold_are_errors(tmp_path, providers, settings, words):
    more = {"providers": providers, "settings": {"utopia-links": settings}}
    findings = config.check(changed_copy(tmp_path, "prod", lambda topology: topology.update(more))).findings
    assert any(words in str(each) for each in findings if each.severity == "error")


@pytest.mark.parametrize(
    ("given", "expected"),
    [({"closed": False}, ["agent-01"]), ({"closed": False, "except": []}, []), ({}, [])],
)
def test_an_agent_without_our_filter_needs_no_nftables_unless_the_environment_is_closed(tmp_path, given, expected):
    settings = {"firewall": {"except": ["agent-01"]}, "utopia-links": given}
    cluster = config.load(changed_copy(tmp_path, "prod", lambda topology: topology.update(settings=settings)))
    assert component_settings.of(cluster, "utopia-links")["except"] == expected
